/** Which observations of a host the run's own changes may have outdated. */
import { basename } from 'node:path/posix'
import { isOfFiles, Unknown } from '../../declare/resource.ts'
import { upwards } from '../../text/paths.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import type { Entry } from './compile.ts'

/** The facts or the programs of any probe read these. */
const READ_BY_ALL = [
  ...['/bin', '/sbin', '/lib', '/usr', '/etc/alternatives', '/etc/ld.so.preload', '/etc/environment'],
  ...['/etc/passwd', '/etc/group', '/etc/shadow', '/etc/nsswitch.conf'],
  ...['/etc/hostname', '/etc/hosts', '/etc/resolv.conf', '/etc/os-release', '/etc/debian_version'],
  ...['/etc/cloud', '/etc/ssh', '/var/lib/cloud'],
]

/** Undefined: any path. */
const observedBy = ({ resource: { type, id, want } }: Entry, have: unknown): readonly string[] | undefined =>
  Unknown.is(have) ? undefined : type.observes?.(id, want, have)

/** Returns a test for a path that is one of these, above or below one, or perhaps the same through a linked directory. */
const touching = (changed: readonly string[]) => {
  const paths = new Set(changed)
  const above = new Set(['/', ...changed.flatMap(upwards)])
  const names = new Set(changed.map((path) => basename(path)))
  return (path: string): boolean =>
    above.has(path) || names.has(basename(path)) || paths.has('/') || upwards(path).some((one) => paths.has(one))
}

const changesOnlyFiles = (entry: Entry): boolean => isOfFiles(entry.resource) && entry.resource.deadMan === undefined

/** Undefined: the changes on this host may have affected anything. */
const changedPaths = ({ made, stale, linkedInputs = [] }: HostRun) => {
  const paths = made.map((work) => (changesOnlyFiles(work) ? observedBy(work, work.have) : undefined))
  if (stale || made.length === 0 || paths.includes(undefined)) return undefined
  const isTouched = touching(paths.flatMap((some) => some ?? []))
  return [...READ_BY_ALL, ...linkedInputs].some(isTouched) ? undefined : isTouched
}

/**
 * After a change of files alone, these are the planned work, what may read those files, and all files, because a link
 * or a mount may join two paths. Otherwise they are all.
 */
export const outdatedAmong = (entries: readonly Entry[], hostRun: HostRun): readonly Entry[] => {
  const isTouched = changedPaths(hostRun)
  if (isTouched === undefined) return entries
  const { approved, haves } = hostRun
  return entries.filter(
    (entry) =>
      approved.has(entry.identity) ||
      !haves.has(entry.identity) ||
      entry.resource.one ||
      isOfFiles(entry.resource) ||
      (observedBy(entry, haves.get(entry.identity))?.some(isTouched) ?? true),
  )
}

/** The question of a role may read any file, and its answer is a fact. */
export const keepsFacts = (hostRun: HostRun, { plays }: RunInput): boolean =>
  changedPaths(hostRun) !== undefined && plays.every(({ role }) => Object.keys(role.questions ?? {}).length === 0)
