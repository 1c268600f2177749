#!/usr/bin/env zx
// Lists recorded runs, and shows which run changed a resource.
import 'caravan/start'

const { history } = await import('caravan/commands/history')

await history(() => import('caravan/lab'))
