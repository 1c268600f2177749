import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { insideTask } from '../../../hashicorp/nomad/container.ts'
import { sandbox } from '../../resources/law.ts'
import { fragment } from '../../resources/sh.ts'

const [ONE, TWO] = ['aaaaaaaa-0000-0000-0000-000000000000', 'bbbbbbbb-0000-0000-0000-000000000000']
const found: [title: string, names: readonly string[], before: string, pid: string][] = [
  ['any allocation', ['other', `crate-${ONE}`], '', `pid of /crate-${ONE}`],
  ['not what only begins or ends so', [`crate-${ONE}-x`, `x-crate-${ONE}`, 'crate-1'], '', ''],
  ['one of those that are named', [`crate-${ONE}`, `crate-${TWO}`], `allocations='x|${TWO}'`, `pid of /crate-${TWO}`],
  ['none where none is named', [`crate-${ONE}`], 'allocations=', ''],
]
for (const [title, names, before, pid] of found)
  test(`finds a task's container: ${title}`, async (t) => {
    const bin = sandbox(t)
    const list = names.map((name) => `'/${name}'`).join(' ')
    const docker = `case $1 in ps) printf '%s\\n' ${list} | grep -E "\${4#name=}" ;; inspect) echo "pid of $4" ;; esac`
    writeFileSync(join(bin, 'docker'), `#!/bin/sh\n${docker}\n`)
    chmodSync(join(bin, 'docker'), 0o755)
    const { stdout } = await fragment(`${before}\n${insideTask('crate')}\necho "$task_pid"`, {
      env: { PATH: `${bin}:${process.env.PATH}` },
    })
    t.is(stdout, `${pid}\n`)
  })

test('finds no container when Docker is missing', async (t) => {
  const { stdout } = await fragment(`${insideTask('crate')}\ninside true || echo "no: $?"`, {
    env: { PATH: '/nonexistent' },
  })
  t.is(stdout, 'no: 3\n')
})
