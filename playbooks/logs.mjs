#!/usr/bin/env zx
// Prints the logs of a job or a systemd unit from all hosts, in the order of time.
import 'caravan/start'

const { logs } = await import('caravan/commands/logs')

await logs(() => import('caravan/lab'))
