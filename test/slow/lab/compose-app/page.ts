// Runs the commands of docs/compose-app.md, in a project outside this repository that installs the packed package.
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import { projectRoot } from '../../../../src/core/local/project.ts'
import { KEY } from '../backups.ts'

const PAGE = readFileSync('docs/compose-app.md', 'utf8')

/** The first block of this language below a heading. */
export const blockOf = (heading: string, language: string): string => {
  const block = new RegExp(`^## ${heading}\n.*?^\`{3}${language}\n(.*?)^\`{3}$`, 'ms').exec(PAGE)?.[1]
  if (block === undefined) throw new Error(`the page has no ${language} below "${heading}"`)
  return block
}

/** Runs a script in `room/project`. Returns its output, if it exits with this status. */
export const inProject = async (room: string, script: string, status = 0): Promise<string> => {
  const env = {
    ...process.env,
    NODE_OPTIONS: '',
    CARAVAN_AGE_IDENTITY: join(room, 'identity'),
  }
  const ran = promisify(execFile)('sh', ['-ec', script], { cwd: join(room, 'project'), env, maxBuffer: 1e8 })
  const { code = 0, stdout, stderr } = await ran.catch((error) => error)
  if (code !== status) throw new Error(`${script}\nexits with ${code}:\n${stdout.slice(-4000)}${stderr}`)
  return stdout
}

/** Runs the commands of a section, and answers yes. */
export const follow = (room: string, heading: string): Promise<string> =>
  inProject(
    room,
    blockOf(heading, 'sh')
      .replaceAll('caravan site', '$& --yes')
      .replace('npx caravan secrets set', `printf %s ${KEY} | $&`)
      .replace(/^(.*?) +# stops .*/m, 'if $1; then exit 1; fi')
      .replace('git+file:///path/to/caravan', '../caravan-*.tgz'),
  )

export const beginProject = async (room: string): Promise<void> => {
  const unpacked = ['node_modules', '.git', '.caravan', 'dist', 'test', 'src/website']
  mkdirSync(join(room, 'project'), { recursive: true })
  cpSync(projectRoot, join(room, 'clone'), {
    recursive: true,
    filter: (path) => !unpacked.includes(relative(projectRoot, path)),
  })
  symlinkSync(join(projectRoot, 'node_modules'), join(room, 'clone/node_modules'))
  await inProject(room, 'cd ../clone; npm pack --silent --pack-destination ..')
  await follow(room, 'Begin the project')
}
