#!/usr/bin/env zx
// Lists and verifies the releases that the site installs, without connecting to hosts.
import 'caravan/start'

const { versions } = await import('caravan/commands/versions')
const { plays } = await import('./plays.mjs')

await versions({ plays, lab: () => import('caravan/lab') })
