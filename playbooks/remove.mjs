#!/usr/bin/env zx
// Takes a host out of the cluster and out of the inventory, and updates the other hosts.
import 'caravan/start'

const { remove } = await import('caravan/commands/remove')
const { removed } = await import('caravan/departure')
const { plays } = await import('./plays.mjs')

await remove({ plays, leave: removed, lab: () => import('caravan/lab') })
