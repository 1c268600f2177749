import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { service } from '../../../../src/core/resources/systemd/service.ts'
import { systemctlIn } from '../../../stand-ins/systemctl.ts'
import { bringer, note, toyHost, toyRun } from '../../converge/toy.ts'

const STARTED = {
  ActiveState: 'active',
  UnitFileState: 'enabled',
  InvocationID: 'old',
  InactiveExitTimestamp: 'Sun 2020-01-05 20:00:00.5 UTC',
}

for (const [list, starts, isLaterPlay, running] of [
  ['restartOn', true, false],
  ['reloadOn', true, false],
  ['restartOn', true, true],
  ['restartOn', true, true, true],
  ['reloadOn', true, true, true],
  ['restartOn', false, false],
] as const)
  test(`${list} ${starts ? 'reaches a unit that' : 'does not start a unit unless'} a new package starts${isLaterPlay ? ' in an earlier play' : ' it'}${running ? ', and that must run' : ''}`, async (t) => {
    const host = toyHost(t)
    const [path, seen] = [join(host.dir, 'config'), join(host.dir, 'seen')]
    systemctlIn(join(host.dir, 'bin'), { 'toy.service': { [list.slice(0, -2)]: `cp ${path} ${seen}` } })
    const state = Object.entries(starts ? STARTED : {}).map(([name, value]) => [
      join(host.dir, 'bin/systemctl.units/toy.service.d', name),
      `${value}\n`,
    ])
    const install = [bringer(join(host.dir, 'package'), Object.fromEntries(state))]
    const config = note(path, 'ours')
    const configure = [config, service('toy', { [list]: [config], ...(running && { running }) })]
    const roles = isLaterPlay
      ? { install: () => install, configure: () => configure }
      : { both: () => [...install, ...configure] }
    const { exit, errors } = await toyRun([host], roles)
    t.deepEqual([exit, errors], [0, []])
    t.is(existsSync(seen) && readFileSync(seen, 'utf8'), starts && 'ours')
  })
