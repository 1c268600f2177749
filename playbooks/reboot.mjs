#!/usr/bin/env zx
// Reboots hosts one at a time, each when the cluster can lose it.
import 'caravan/start'

const { reboot } = await import('caravan/commands/reboot')
const { plays } = await import('./plays.mjs')

await reboot({ plays, lab: () => import('caravan/lab') })
