#!/usr/bin/env zx
// Prints the Nomad and Consul tokens of a person of the inventory.
import 'caravan/start'

const { tokens } = await import('caravan/commands/tokens')

await tokens(() => import('caravan/lab'))
