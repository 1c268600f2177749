#!/usr/bin/env zx
// Checks the health of every host, and changes nothing.
import 'caravan/start'

const { status } = await import('caravan')
const { plays } = await import('./plays.mjs')

await status({
  playbook: 'status',
  summary: 'Checks the health of every host, and changes nothing.',
  examples: [
    '                              all checks of all hosts',
    '--roles consul,nomad --limit node-1   some of them',
    '--deep                        also those that start something for it',
  ],
  plays,
  lab: () => import('caravan/lab'),
})
