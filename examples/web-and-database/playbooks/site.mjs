#!/usr/bin/env zx
import 'caravan/start'

const { site } = await import('caravan')
await site({ playbook: 'site', summary: 'Two web servers and a database.', ...(await import('./plays.mjs')) })
