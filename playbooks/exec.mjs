#!/usr/bin/env zx
// Runs a command on hosts as root, without a plan or a lease.
import 'caravan/start'

const { exec } = await import('caravan/commands/exec')

await exec(() => import('caravan/lab'))
