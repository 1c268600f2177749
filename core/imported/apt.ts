/** Source: Ansible's modules/apt.py and apt_repository.py */
import type { Resource } from '../declare/resource.ts'
import { type PackageOptions, packages } from '../resources/apt/packages.ts'
import { line } from '../resources/files/line.ts'
import { unsupported } from './stop.ts'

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

/** A line such as `deb URL SUITE main`, in the file in which `apt_repository` keeps it. */
export const aptSource = (repo: string, options: Readonly<{ filename?: string; absent?: boolean }> = {}): Resource => {
  const source = repo.trim().split(/\s+/).join(' ')
  if (!/^deb(-src)? /.test(source))
    unsupported('only Launchpad has the key of a PPA', 'declare aptRepository() with its URL and key')
  const { filename = fileNameOf(source), absent = false } = options
  return line(`/etc/apt/sources.list.d/${filename}.list`, { line: source, absent, create: !absent })
}
