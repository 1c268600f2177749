/** The systems that the lab's machines can have. One recipe makes them all; what differs is here. */
import { join } from 'node:path'
import { caravanRoot } from '../core/local/project.ts'
import { didYouMean } from '../core/text/nearest.ts'
import { LabError } from './errors.ts'

export type AptSource = Readonly<{ url: string; suite: string; components: readonly string[] }>

export type System = Readonly<{
  /** Its first suite, by which it is chosen. */
  name: string
  /** For people. */
  title: string
  /** The publisher's archives, for a computer whose own apt has none for this system. */
  sources: readonly AptSource[]
  /** Where the keys are that sign them, if apt here may not have them. */
  keyring?: string
  /** What its cloud image has besides the packages that all have. */
  packages: readonly string[]
}>

const debian = (name: string, title: string): System => ({
  name,
  title,
  sources: [
    { url: 'http://deb.debian.org/debian', suite: name, components: ['main'] },
    { url: 'http://deb.debian.org/debian', suite: `${name}-updates`, components: ['main'] },
    { url: 'http://deb.debian.org/debian-security', suite: `${name}-security`, components: ['main'] },
  ],
  packages: ['systemd-resolved'],
})

const ubuntu = (name: string, title: string, packages: readonly string[]): System => ({
  name,
  title,
  sources: [name, `${name}-updates`, `${name}-security`].map((suite) => ({
    url: 'http://archive.ubuntu.com/ubuntu',
    suite,
    components: ['main', 'universe'],
  })),
  keyring: join(caravanRoot, 'lab/ubuntu-archive.asc'),
  packages,
})

export const SYSTEMS: readonly System[] = [
  debian('bookworm', 'Debian 12'),
  debian('trixie', 'Debian 13'),
  // there systemd-resolved is part of systemd
  ubuntu('jammy', 'Ubuntu 22.04', []),
  ubuntu('noble', 'Ubuntu 24.04', ['systemd-resolved']),
]

/** What machines have unless somebody says otherwise. */
export const DEFAULT_SYSTEM = 'bookworm'

/** @throws LabError naming the nearest one. */
export const systemNamed = (name: string = DEFAULT_SYSTEM): System => {
  const system = SYSTEMS.find((one) => one.name === name)
  if (system) return system
  const names = SYSTEMS.map((one) => one.name)
  throw new LabError(`lab: --system: no system "${name}"${didYouMean(name, names)}`)
}
