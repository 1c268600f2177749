#!/usr/bin/env zx
// Manages secrets.age, the encrypted file of all secrets of the cluster.
import 'caravan/start'

const { secretsCommand } = await import('caravan/commands/secrets')

await secretsCommand(
  () => import('caravan/lab'),
  async () => ({ ...(await import('./plays.mjs')), lab: () => import('caravan/lab') }),
)
