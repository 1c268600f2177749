import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import test from 'ava'
import { caravanRoot } from '../../core/local/project.ts'
import { directoryWith } from '../inventory/ansible/files.ts'

const PLAYBOOK = `
import { runCommand } from '${caravanRoot}commands/shared/runner.ts'
import { clusterNameOf } from '${caravanRoot}commands/shared/open-inventory.ts'
import { defaultInventory } from '${caravanRoot}core/inventory/source.ts'
import { sourcePath } from '${caravanRoot}core/local/project.ts'
import { permissions } from '${caravanRoot}core/resources/files/permissions.ts'
import { template } from '${caravanRoot}core/templates/template.ts'
const usage = { playbook: 'steps', summary: 'Steps.' }
console.log(permissions('/srv/a', { owner: 'a', recursive: true }).want.entersMounts ? 'enters' : 'skips')
console.log(sourcePath('file').includes('elsewhere') ? 'working directory' : 'project')
try { console.log(template('go.j2')) } catch { console.log('rejected') }
process.env.ANSIBLE_INVENTORY = 'other'
try { console.log(defaultInventory().split('/').at(-1)) } catch { console.log('rejected') }
console.log(await clusterNameOf('a,b').catch(() => 'rejected'))
try { console.log(permissions('/srv/a', { owner: 'a', stray: 1 }).id) } catch { console.log('rejected') }
await runCommand(usage, async () => { throw new Error('failed') })
await runCommand(usage, async () => console.log('cleaned up'))`

for (const [shell, expected] of [
  ['sh', 'enters\nworking directory\n{{ .Name }}\ninventory.yaml\ncaravan\n/srv/a\ncleaned up\n'],
  ['strict', 'skips\nproject\nrejected\nrejected\nrejected\nrejected\n'],
] as const)
  test(`keeps the behaviour of its release when the project's shell is ${shell}`, (t) => {
    const project = directoryWith(t, {
      ...{ 'package.json': JSON.stringify({ caravan: { shell } }), 'steps.mjs': PLAYBOOK },
      ...{ 'inventory.yaml': 'hosts: {}', file: '', 'elsewhere/file': '', 'templates/go.j2': '{{ .Name }}' },
    })
    const options = { cwd: join(project, 'elsewhere'), encoding: 'utf8', timeout: 60_000 } as const
    t.like(spawnSync(process.execPath, ['../steps.mjs'], options), { status: 1, stdout: expected })
  })
