import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { caravanRoot } from '../../core/local/project.ts'
import { needs } from '../programs/needs.ts'

needs('shellcheck')('the scripts of core pass shellcheck', (t) => {
  const { status, stdout } = spawnSync('shellcheck', globSync('core/**/*.sh', { cwd: caravanRoot }), {
    cwd: caravanRoot,
    encoding: 'utf8',
  })
  t.is(status, 0, stdout)
})
