#!/usr/bin/env zx
// Replaces a lost host with an empty machine, which gets its name, vote and data.
import 'caravan/start'

const { replace } = await import('caravan/commands/replace')
const { awaitReplicas, replaced } = await import('caravan/departure')
const { plays } = await import('./plays.mjs')

await replace({ plays, forget: replaced, whole: awaitReplicas, lab: () => import('caravan/lab') })
