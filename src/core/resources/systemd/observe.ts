import type { Purpose, Resource } from '../../declare/resource.ts'
import { inputsOf } from '../../declare/stamps.ts'
import { ProbeError } from '../../errors.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { isLink } from '../common/neighbours.ts'
import { probeFaults, probeHungJobs } from './faults.ts'
import {
  type Files,
  type Inputs,
  judgeInputs,
  type Marker,
  parseMarker,
  type Verb,
  type Watched,
  watchedPaths,
} from './marker.ts'
import type { ServiceWant } from './options.ts'
import { type Neighbours, type Override, overridesOf, parseOverrides, probeOverrides } from './overrides.ts'
import { type Properties, parseShown, parseTimestamp } from './properties.ts'
import { parseStates, probeStates, STATE_PROPERTIES, type States } from './states.ts'

const sh = hostFunctions('resources/systemd/observe.sh')

type Started = Resource<ServiceWant>

export type ServiceHave = Readonly<{
  loaded: string
  active: string
  unitFile: string
  /** The file from which systemd has loaded it. */
  path?: string
  /** The units in its `[Install]` section whose link to this unit is missing. */
  unlinked: readonly string[]
  /** The links that the [Install] section of a unit in /etc names, relative to /etc/systemd/system. */
  links: readonly string[]
  needReload: boolean
  invocation: string
  /** When the unit last began to start, in seconds since the epoch. Undefined: never. */
  startedAt: number | undefined
  /** When its last reload began, if that succeeded. systemd forgets it at a daemon reload. */
  reloadedAt: number | undefined
  marker: Marker | undefined
  restart: Inputs
  reload: Inputs
  /** Foreign drop-ins and masks. */
  overrides: readonly Override[]
  states: States
  /** True: its start waits for other units, and will read the files as they are then. */
  isQueued?: boolean
}>

const properties = `FragmentPath,Job,NeedDaemonReload,InactiveExitTimestamp,ExecReload,DropInPaths,${STATE_PROPERTIES}`

/** The sorted host paths whose content triggers a restart or reload. */
export const pathsOf = (resources: readonly Resource[] = []): readonly string[] =>
  [...new Set(resources.flatMap(inputsOf))].sort()

export const watchedBy = (wants: readonly ServiceWant[]): Watched => ({
  restart: wants.map(({ restartOn }) => pathsOf(restartOn)),
  reload: wants.map(({ reloadOn }) => pathsOf(reloadOn)),
  links: pathsOf(wants.flatMap(({ restartOn = [], reloadOn = [] }) => [...restartOn, ...reloadOn]).filter(isLink)),
})

export const watchedOf = (want: ServiceWant): Watched => want.watched ?? watchedBy([want])

/** The sorted inputs of these units, also those that other roles declare. */
export const allPaths = (services: readonly Pick<Started, 'want'>[]): readonly string[] => {
  const lists = services
    .map(({ want }) => watchedOf(want))
    .flatMap((watched) => [watchedPaths(watched, 'restart'), watchedPaths(watched, 'reload')])
  return [...new Set([...new Set(lists)].flat())].sort()
}

const unitsOf = (services: readonly Started[]): readonly string[] => [...new Set(services.map(({ id }) => id))]

/** A fragment that queries systemd for all units at once, and reads their markers and input files. */
export const probeServices = (all: readonly Started[], purpose?: Purpose): string => {
  const units = unitsOf(all)
  return sequence(
    sh.call('show_units', properties, ...units),
    'echo =states',
    `( ${probeStates()}\n${purpose === 'health' ? probeFaults(all) : probeHungJobs(all)}\n)`,
    'echo =overrides',
    probeOverrides([...new Set(all.flatMap(({ id, want }) => [id, ...(want.needs ?? [])]))]),
    'echo =markers',
    sh.call('print_unit_markers', ...units),
    'echo =inputs',
    sh.call('print_unit_inputs', ...allPaths(all)),
  )
}

/** @throws ProbeError for unexpected output. */
export const parseServices = (output: string, all: readonly Started[]): readonly ServiceHave[] => {
  const [shown = '', afterShown = ''] = split(output, '=states\n')
  const [states = '', afterStates = ''] = split(afterShown, '=overrides\n')
  const [over = '', afterOver = ''] = split(afterStates, '=markers\n')
  const [markers = '', afterMarkers = ''] = split(afterOver, '=inputs\n')
  const [present = '', files = ''] = split(afterMarkers, '=files\n')
  const statesOf = parseStates(states)
  const ids = unitsOf(all)
  const unblocked = new Set(all.flatMap(({ id, want }) => (want.noBlock ? id : [])))
  const units = parseShown(shown).map((unit, index) => {
    const seen = unblocked.has(ids[index] ?? '') ? withQueuedStart(unit) : unit
    return { ...parseProperties(seen), states: statesOf(seen), ...(seen !== unit && { isQueued: true }) }
  })
  const lines = markers.split('\n')
  const paths = allPaths(all)
  const inputs = parseInputs(paths, linesOf(present), linesOf(files))
  if (units.length !== ids.length)
    throw new ProbeError(`systemd answered about ${units.length} units, not ${ids.length}`)
  const overrides = parseOverrides(over)
  return all.map(({ id, want }) => {
    const unit = units[ids.indexOf(id)] as Unit
    const marker = parseMarker(lines[ids.indexOf(id)] ?? '-')
    const evidence = { ...unit, marker: marker?.invocation === unit.invocation ? marker : undefined, files: inputs }
    const judge = (verb: Verb) => {
      const judged = pathsOf(want[`${verb}On`]).filter((path) => !want.leftToLater?.includes(path))
      return judgeInputs(verb, judged, watchedOf(want), evidence)
    }
    return {
      ...unit,
      overrides: overridesOf(overrides, id, withNeeds(unit, want.needs), allPaths([{ want }])),
      marker,
      restart: judge('restart'),
      reload: judge('reload'),
    }
  })
}

/** A start that waits for other units counts as begun. */
const withQueuedStart = (unit: Properties): Properties => {
  const shown = new Map(unit)
  if (shown.get('ActiveState') !== 'inactive' || !shown.get('Job')) return unit
  return unit.map(([key, value]) => [key, key === 'ActiveState' ? 'activating' : value])
}

type Unit = Omit<ServiceHave, 'marker' | 'restart' | 'reload' | 'overrides'> & Neighbours

// before the package is installed, no unit file lists the dependencies
const withNeeds = (unit: Unit, needs: readonly string[] = []): Unit => ({ ...unit, needs: [...unit.needs, ...needs] })

const split = (text: string, at: string): readonly string[] => {
  const index = text.indexOf(at)
  if (index < 0) throw new ProbeError('the probe of service was cut off')
  return [text.slice(0, index), text.slice(index + at.length)]
}

const linesOf = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '')

const parseProperties = (pairs: Properties): Omit<Unit, 'states'> => {
  const known = new Map(pairs)
  // systemd omits an empty list
  const list = (key: string): readonly string[] => (known.get(key) ?? '').split(' ')
  const get = (key: string): string => {
    const value = known.get(key)
    if (value === undefined) throw new ProbeError(`systemd did not report ${key}`)
    return value
  }
  return {
    loaded: get('LoadState'),
    active: get('ActiveState'),
    unitFile: get('UnitFileState'),
    path: known.get('FragmentPath') ?? '',
    unlinked: list('Unlinked').filter((name) => name !== ''),
    links: list('Links').filter((name) => name !== ''),
    needReload: get('NeedDaemonReload') === 'yes',
    invocation: get('InvocationID'),
    startedAt: parseTimestamp(get('InactiveExitTimestamp')),
    reloadedAt: lastReloadOf(pairs.flatMap(([key, value]) => (key === 'ExecReload' ? [value] : []))),
    dropIns: list('DropInPaths'),
    needs: [...list('TriggeredBy'), ...list('Requires')],
  }
}

// Each command is `{ path=… ; start_time=[…] ; stop_time=[…] ; pid=7 ; code=exited ; status=0 }`.
const lastReloadOf = (commands: readonly string[]): number | undefined => {
  const starts = commands.map(
    (command) => /; start_time=\[([^\]]*)\] ;[^;]*;[^;]*; code=exited ; status=0 \}$/.exec(command)?.[1],
  )
  return starts.includes(undefined) ? undefined : parseTimestamp(starts[0] ?? '')
}

const parseInputs = (paths: readonly string[], found: readonly string[], lines: readonly string[]): Files => {
  // a directory, or a link to one, has its time and its sum on its own line
  const links = found.flatMap((line) => (line.includes(' ') ? [line.split(' ')] : []))
  const present = found.filter((line) => !line.includes(' ')).map(Number)
  if (lines.length !== present.length * 2)
    throw new ProbeError('a file that a service depends on vanished while it was read')
  return new Map([
    ...links.map(([index, ctime, hash = '']) => [paths[Number(index)] ?? '', { ctime: Number(ctime), hash }] as const),
    ...present.map((index, position) => {
      // sha256sum puts a backslash before the checksum if it escapes the name
      const hash = (lines[present.length + position] ?? '').replace(/^\\/, '').slice(0, 64)
      return [paths[index] ?? '', { ctime: Number(lines[position]), hash }] as const
    }),
  ])
}
