#!/usr/bin/env zx
// Sends a test alert, and prints whether each receiver accepted it.
import 'caravan/start'

const { alert } = await import('caravan/commands/alert')

await alert(() => import('caravan/lab'))
