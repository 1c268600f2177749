#!/usr/bin/env zx
// Deploys one job of the inventory, shows its status, or takes back its last release.
import 'caravan/start'

const { job } = await import('caravan/commands/job')
const { default: role, jobsByName } = await import('caravan/roles/jobs')

await job({ role, jobsByName, lab: () => import('caravan/lab') })
