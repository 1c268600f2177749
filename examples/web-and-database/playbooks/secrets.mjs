#!/usr/bin/env zx
import 'caravan/start'

const { secretsCommand } = await import('caravan/commands/secrets')
const lab = () => import('caravan/lab')
await secretsCommand(lab, async () => ({ ...(await import('./plays.mjs')), lab }))
