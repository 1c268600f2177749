#!/usr/bin/env zx
// Runs the CLI nomad on a server, with your token, terminal and files.
import 'caravan/start'

const { cli } = await import('caravan/commands/cli')

await cli('nomad', () => import('caravan/lab'))
