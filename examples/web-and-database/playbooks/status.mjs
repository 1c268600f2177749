#!/usr/bin/env zx
import 'caravan/start'

const { status } = await import('caravan')
const { plays } = await import('./plays.mjs')

await status({ playbook: 'status', summary: 'Checks that the site works.', plays, lab: () => import('caravan/lab') })
