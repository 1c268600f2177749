import test from 'ava'
import { z } from 'zod'
import { NO_SYSTEMD } from '../../../src/core/converge/observe/local-limits.ts'
import { defineBuiltInRole } from '../../../src/core/declare/built-in.ts'
import { play } from '../../../src/core/declare/play.ts'
import { declare } from '../../../src/core/declare/resource.ts'
import { note, noteType, toyHost, toyRun } from './toy.ts'

const unitType: typeof noteType = { ...noteType, name: 'unit', parse: (_, all) => all.map(() => NO_SYSTEMD) }

for (const [isOff, exit] of [
  [true, 0],
  [false, 1],
] as const)
  test(`exits with ${exit} without systemd, for the unit of a role that is ${isOff ? 'off' : 'on'}`, async (t) => {
    const toy = toyHost(t)
    const unit = declare(unitType, `${toy.dir}/unit`, { text: undefined })
    const plays = [
      play(defineBuiltInRole('firewall', z.strictObject({}), () => [unit], { isOff: () => isOff })),
      play(defineBuiltInRole('motd', z.strictObject({}), () => [note(`${toy.dir}/motd`, 'hello')])),
    ]
    const result = await toyRun([toy], {}, { plays, selected: new Set(plays.keys()) })
    t.is(result.exit, exit, result.errors.join())
  })
