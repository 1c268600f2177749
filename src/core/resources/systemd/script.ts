import { type OptionsOf, required } from '../../declare/options.ts'
import { NOT_NEEDED } from '../../declare/resource.ts'
import { isDirectoryInput, STAMPS } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { type Inputs, recordKey, type Verb, type Watched, watchedKeys, watchedPaths } from './marker.ts'

const sh = hostFunctions('resources/systemd/service.sh')

const RELOAD_FIRST = {
  /** A command that succeeds once the reload took effect. */
  check: required('text'),
  /** The timeout for `check`, such as `10s`. */
  within: required('seconds'),
  /** A command that succeeds if the reload has nothing to protect. The unit then restarts at once. */
  needless: required('text'),
}

/** Reloads first, and restarts only after the reload took effect. */
export type ReloadFirst = OptionsOf<typeof RELOAD_FIRST>

export type ServiceWork = Readonly<{
  unit: string
  /** The properties that the plan changes: `definition`, `masked`, `enabled`, `running`, `parts`, `restart`, `reload`, `state`. */
  changes: ReadonlySet<string>
  watched: Watched
  /** The inputs at plan time. A unit that is only reloaded keeps running with these restart inputs. */
  observed: Readonly<Record<Verb, Inputs>> | undefined
  /** The unit's parts that do not run. */
  parts: readonly string[]
  /** The links that its [Install] section named at plan time. */
  formerLinks?: readonly string[]
  /** True: a later step repeats a failed start. */
  mayFail: boolean
  /** True: the change of another unit follows, and systemd reloads once for both. */
  isFollowed: boolean
  noBlock: boolean
  reloadFirst: ReloadFirst | undefined
  /** A command that fails if the unit would not start. */
  validate: string | undefined
  /** The systemctl timeout in seconds. */
  within: number
  want: Readonly<{
    enabled?: boolean
    running?: boolean
    masked?: boolean
    mayEnd?: true
  }>
}>

/** A fragment that applies the planned changes, and writes the unit's marker from the files on disk. */
export const serviceScript = (work: ServiceWork): string => {
  const { unit, changes, want, within } = work
  const starts = ['running', 'restart', 'reload'].some((property) => changes.has(property))
  const reschedules =
    unit.endsWith('.timer') && starts && want.running !== false && work.watched.restart.flat().length > 0
  const steps = [reschedules ? sh.call('forget_last_run', unit, within) : '', sh.call('load_definition', unit)]
  if (want.masked === false) steps.push(sh.call('unmask_unit', unit))
  if (changes.has('enabled'))
    steps.push(want.enabled ? sh.call('enable_unit', unit, work.isFollowed) : sh.call('disable_unit', unit))
  // also without that change: a unit file that this run has replaced may name further links
  else if (want.enabled) steps.push(sh.call('add_missing_links', unit))
  if (want.enabled && work.formerLinks?.length) steps.push(sh.call('remove_former_links', unit, ...work.formerLinks))
  if (!work.isFollowed) steps.push(sh.call('load_links'))
  const stop = want.running === false ? sh.call('stop_unit', unit, within) : ''
  // a mask drops the unit's ExecStop, and a socket may start it again until the mask is there
  if (want.masked) return sequence(...steps, stop, sh.call('mask_unit', unit), stop)
  if (want.running === false) return sequence(...steps, stop)
  // a restart starts them too
  if (changes.has('parts') && !changes.has('restart'))
    steps.push(...work.parts.map((part) => sh.call('start_part', part, within)))
  if (work.mayFail) return sequence(...steps, compose`set +e\n(set -e\n${activateAndMark('restart', work)}\n)\nexit 0`)
  // always restart: a package may have started the unit since the probe, with files that have changed since
  if (changes.has('restart') || changes.has('running')) return sequence(...steps, activateAndMark('restart', work))
  return sequence(
    ...steps,
    ifDirectoryChanged('restart', work),
    changes.has('reload') ? activateAndMark('reload', work) : ifDirectoryChanged('reload', work),
    changes.has('state') ? `echo ${quote(NOT_NEEDED)}` : '',
  )
}

/** Precedes such fragments. */
export const declaringUnits = cachedFor(
  (units: ReadonlySet<string>) => `caravan_declared=${quote([...units].join(' '))}`,
)

const readInputs = (verb: Verb, paths: readonly string[]): string =>
  sh.call('read_inputs', STAMPS, ...paths.map((path) => `${recordKey(verb, path)}=${path}`))

/** A plan cannot list what a package or command writes to a directory, so the host compares it with the probe. */
const ifDirectoryChanged = (verb: Verb, work: ServiceWork): string => {
  const directories = watchedPaths(work.watched, verb).filter(isDirectoryInput)
  if (directories.length === 0 || work.observed === undefined) return ''
  const hasChanged = `[ "$input_digest" != ${work.observed[verb].directoriesDigest} ]`
  const wasRead = `${sh.call('unit_has_read', work.unit)} "$input_records"`
  return sequence(
    readInputs(verb, directories),
    compose`if ${hasChanged} && ! ${wasRead}; then\n${activateAndMark(verb, work)}\nexit 0\nfi`,
  )
}

const activateAndMark = (verb: Verb, work: ServiceWork): string => {
  const { unit, want, validate, watched } = work
  return sequence(
    sh.define('print_unit_records', 'write_unit_marker'),
    want.running === undefined ? `${sh.call('unit_is_running', unit)} || exit 0` : '',
    // hash before the start, so that the next run detects any change in between
    ...(['restart', 'reload'] as const).flatMap((list) => [
      readInputs(list, watchedPaths(watched, list)),
      `${list}=$input_digest ${list}_records=$input_records`,
    ]),
    `records="${recordsAfter(verb, work)}"`,
    validate === undefined ? '' : sh.call('validate_unit', unit, validate),
    verb === 'restart' ? restart(work) : reload(work),
    `write_unit_marker ${quote(unit)} "$restart" "$reload" "$records"`,
    want.running || verb === 'restart' ? sh.call('refuse_failed_parts', unit) : '',
  )
}

/** The records of other playbooks stay. After a reload, so does a restart that another role's inputs still require. */
const recordsAfter = (verb: Verb, { unit, watched, observed }: ServiceWork): string => {
  const [restarted, reloaded] = (['restart', 'reload'] as const).map(
    (list) => ` ${list}=${watchedKeys(watched, list).join()}$${list}_records`,
  )
  const existing = `$(print_unit_records ${quote(unit)})`
  const owed = (observed?.restart.outdated ?? []).map((path) => ` ${recordKey('restart', path)}=outdated`)
  return (verb === 'restart' ? [restarted, reloaded, existing] : [reloaded, existing, ...owed, restarted]).join('')
}

const restart = ({ unit, within, noBlock, reloadFirst: first, want }: ServiceWork): string =>
  sequence(
    first ? sh.call('reload_before_restart', unit, first.within.slice(0, -1), first.check, first.needless) : '',
    sh.call('activate_unit', unit, want.mayEnd === true, within, 'restart', ...(noBlock ? ['--no-block'] : [])),
  )

const reload = ({ unit, within }: ServiceWork): string => sh.call('activate_unit', unit, false, within, 'reload')

/** Marks the unit's inputs as unread. A reload is enough, unless only a restart reads any. */
export const markingUnread = (unit: string, watched: Watched): string => {
  const verb = watchedKeys(watched, 'reload').length > 0 ? 'reload' : 'restart'
  const outdated = watchedKeys(watched, verb).map((key) => ` ${key}=outdated`)
  return sequence(
    sh.define('print_unit_records', 'write_unit_marker'),
    `write_unit_marker ${quote(unit)} rejected rejected "${outdated.join('')}$(print_unit_records ${quote(unit)})"`,
  )
}

export const rehearsal = (staged: string, validate: string): string =>
  `${staged}\n${sh.call('validate_planned_files', validate)}`
