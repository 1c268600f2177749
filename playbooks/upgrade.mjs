#!/usr/bin/env zx
// Installs newer releases on one host at a time, in the steps that their publishers require.
import 'caravan/start'

const { upgrade } = await import('caravan/commands/upgrade')
const { plays } = await import('./plays.mjs')

await upgrade({ plays, lab: () => import('caravan/lab') })
