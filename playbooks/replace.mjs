#!/usr/bin/env zx
// Replaces a lost host with an empty machine, which gets its name, vote and data.
import 'caravan/start'

const { replace } = await import('caravan/commands/replace')
const { replaced, whole } = await import('caravan/departure')
const { plays } = await import('./plays.mjs')

await replace({ plays, forget: replaced, whole, lab: () => import('caravan/lab') })
