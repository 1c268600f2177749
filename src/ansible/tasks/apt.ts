/** Source: Ansible's modules/apt.py and apt_repository.py */
import { resolve } from 'node:path/posix'
import type { Resource } from '../../core/declare/resource.ts'
import { creation, declare, type ResourceType, stamped } from '../../core/declare/resource.ts'
import { followsWriteIn } from '../../core/declare/stamps.ts'
import { hostFunctions } from '../../core/local/host-script.ts'
import { type PackageOptions, packages } from '../../core/resources/apt/packages.ts'
import { eachProbe } from '../../core/resources/common/each.ts'
import { fromScripts } from '../../core/resources/run/own-type.ts'
import { unsupported } from './stop.ts'

const sh = hostFunctions('tasks/apt.sh', 'ansible')

type Options = Pick<PackageOptions, 'latest' | 'minimal' | 'release'> & Readonly<{ absent?: boolean }>

/** Like `packages`, for names such as `nginx=1.22.*`, and with the same options for all. */
export const aptPackages = (names: readonly string[], { absent, ...options }: Options = {}): readonly Resource[] =>
  names.flatMap((given) => {
    const [name = '', version] = given.split('=')
    if (/[*?<>]/.test(name)) unsupported('the name of a package is a pattern', 'list the packages')
    if (absent) return packages.absent([name])
    return packages([
      version === undefined ? { name, ...options } : { name, version, minimal: options.minimal ?? false },
    ])
  })

/** The name that Ansible gives to the file of a source. */
const fileNameOf = (source: string): string => {
  const [, address = ''] = source.replace(/\[[^\]]+\]/, '').split(/ +/)
  return (address.replace(/^\w+:\/\/(.*@)?/, '').match(/[a-z\d]+/gi) ?? []).join('_')
}

type Source = Readonly<{ file: string; absent: boolean }>

const sourceType: ResourceType<Source, readonly string[]> = {
  ...fromScripts<Source, readonly string[]>({
    name: 'aptSource',
    probe: (source) => sh.call('find_source', source),
    parse: (output) => output.match(/.+/g) ?? [],
    diff: ({ file, absent }, found) => {
      const files = found.map((row) => row.replace(/^\w+ /, '')).join(', ')
      if (absent) return found.length === 0 ? [] : [{ property: 'state', from: `in ${files}`, to: 'absent' }]
      if (found.some((row) => row.startsWith('on '))) return []
      return [files === '' ? creation(`in ${file}`) : { property: 'state', from: `a comment in ${files}`, to: 'on' }]
    },
    apply: (source, { file, absent }) =>
      absent ? sh.call('rewrite_source', source, 'remove') : sh.call('add_source', source, file),
  }),
  owners: { merge: (first, second) => (first.absent === second.absent ? first : undefined) },
  paths: { writes: (_, { file }) => [{ path: file, becomes: 'a file', edits: true }] },
  prominent: true,
}

/** A line such as `deb URL SUITE main` in any list of apt. A new one gets the file that `apt_repository` would use. */
export const aptSource = (repo: string, options: Readonly<{ filename?: string; absent?: boolean }> = {}): Resource => {
  const source = repo.trim().split(/\s+/).join(' ')
  if (!/^deb(-src)? /.test(source))
    unsupported('only Launchpad has the key of a PPA', 'declare aptRepository() with its URL and key')
  const { filename = fileNameOf(source), absent = false } = options
  return declare(sourceType, source, { file: resolve('/etc/apt/sources.list.d', `${filename}.list`), absent })
}

type Upgrade = Readonly<{ words: readonly string[] }>

const upgradeType: ResourceType<Upgrade, string> = {
  name: 'aptUpgrade',
  effect: 'code',
  ...eachProbe<Upgrade, string>(
    'aptUpgrade',
    (_, { words }) => sh.call('print_upgrades', ...words),
    (output) => output,
  ),
  diff: (_, simulation) => {
    const namesAfter = (verb: string) => simulation.match(new RegExp(`(?<=^${verb} )\\S+`, 'gm'))?.join(' ')
    const newer = /^unknown$/m.test(simulation) ? '(the lists cannot be fetched yet)' : namesAfter('Inst')
    return Object.entries({ upgraded: newer, removed: namesAfter('Remv') }).flatMap(([to, from]) =>
      from === undefined ? [] : { property: 'packages', from, to, was: 'recurring' as const },
    )
  },
  apply: ({ want }) => sh.call('upgrade_packages', ...want.words),
  restarts: { inputs: stamped, reasons: ['packages'] },
  order: {
    asksProgram: true,
    installs: () => 'package',
    isOutdated: (_, follows) => followsWriteIn(['/etc/apt/'], follows),
  },
}

/** Upgrades all packages whenever apt has newer ones, which is not drift. With `dist`, apt may also remove packages. */
export const aptUpgrade = (name: string, { dist = false } = {}): Resource =>
  declare(upgradeType, name, { words: dist ? ['dist-upgrade'] : ['upgrade', '--with-new-pkgs'] })
