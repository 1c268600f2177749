import type { ExecutionContext } from 'ava'
import { quote, type Resource } from '../../core/index.ts'
import { privateHost } from '../resources/private-host.ts'
import { sh } from '../resources/sh.ts'
import { textOf } from './fixtures.ts'

/** A host for the files of the role `backup`. `run` returns a script's output, or `failed:` and its error. */
export const volumeHost = async (t: ExecutionContext) => {
  const { options } = await privateHost(t)
  const run = async (script: string) => {
    const { code, stdout, stderr } = await sh(`set -e; PATH=/usr/local/lib/caravan:$PATH\n${script}`, options)
    return code === 0 ? stdout.trim() : `failed: ${stderr.trim()}`
  }
  const install = async (resources: readonly Resource[]) => {
    for (const { type, id } of resources) {
      if (type.name === 'directory') await run(`mkdir -p ${id}`)
      if (type.name === 'file') await run(`printf %s ${quote(textOf(resources, id))} >${id}; chmod 700 ${id}`)
    }
  }
  await run('mkdir /mnt/backups')
  return { run, install }
}
