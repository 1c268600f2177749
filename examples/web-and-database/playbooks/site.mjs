#!/usr/bin/env zx
import 'caravan/start'

const { site } = await import('caravan')
const { plays } = await import('./plays.mjs')

await site({ playbook: 'site', summary: 'Two web servers and a database.', plays, lab: () => import('caravan/lab') })
