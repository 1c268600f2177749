/** The code of an earlier commit, from git's history. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { caravanRoot } from '../../../src/core/local/project.ts'

export const LAST_RELEASE = '6a19753d'

/** Unpacks a commit into a new directory. It uses today's libraries, so that no network is needed. */
export const checkOut = (t: Readonly<{ teardown: (undo: () => void) => void }>, commit: string): string => {
  const code = mkdtempSync(join(tmpdir(), 'caravan-code-'))
  t.teardown(() => rmSync(code, { recursive: true }))
  const archive = execFileSync('git', ['archive', commit], { cwd: caravanRoot, maxBuffer: 2 ** 30 })
  execFileSync('tar', ['-x', '-C', code], { input: archive })
  symlinkSync(join(caravanRoot, 'node_modules'), join(code, 'node_modules'))
  return code
}

/** The file of an export, such as `program`, in the Caravan that a project links to. Its path differs between releases. */
export const exportedTo = (project: string, name: string): string => {
  const code = join(project, 'node_modules/caravan')
  return join(code, JSON.parse(readFileSync(join(code, 'package.json'), 'utf8')).exports[`./${name}`])
}
