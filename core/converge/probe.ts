import type { Host } from '../declare/host.ts'
import { identityOf, type Observed, type Resource, type ResourceType } from '../declare/resource.ts'
import type { Vitals } from '../declare/role.ts'
import { ProbeError } from '../errors.ts'
import type { Transport } from '../remote/transport.ts'
import { waitForDeadMen } from './dead-man.ts'
import { factsFragment, type ObservedFacts, parseFacts, vitalsOf } from './facts.ts'
import { type Frame, frameReader, newNonce, prelude } from './frames.ts'
import { type Place, parsePlaces, probePlaces } from './obstacles.ts'
import { parseDirectories, probeDirectories } from './root-alone.ts'

export type Haves = ReadonlyMap<string, unknown>

const placesIdentity = (identity: string): string => `places of ${identity}`

/** The places that a resource writes, as they were when it was observed. */
export const placesIn = (haves: Haves, identity: string): readonly Place[] =>
  (haves.get(placesIdentity(identity)) as readonly Place[] | undefined) ?? []

export type Probe = Readonly<{ observed: ObservedFacts; vitals: Vitals; haves: Haves }>

type Batch = Readonly<{ type: ResourceType<unknown, unknown>; resources: readonly Resource[] }>

const batchesOf = (resources: readonly Resource[]): readonly Batch[] => {
  const byType = Map.groupBy(resources, ({ type }) => type)
  return [...byType].map(([type, batch]) => ({ type: type as ResourceType<unknown, unknown>, resources: batch }))
}

/** An apply that outlived its controller holds the lock: what is observed before it ends would be stale. `patience`: seconds. */
const waitForApply = `
if [ -e /run/caravan/lock ]; then
  exec 9</run/caravan/lock
  flock -s -w "\${patience:-300}" 9 || { echo 'another run is still applying changes' >&2; exit 75; }
  exec 9<&-
fi`

/** One read-only script that prints the facts and observes all resources. */
export const probeScript = (nonce: string, batches: readonly Batch[]): string => {
  const all = batches.flatMap(({ resources }) => resources)
  const observing = batches.map(({ type, resources }) => type.probe(resources))
  const fragments = [factsFragment, ...observing, probeDirectories(all), probePlaces(all)]
  const framed = fragments.map(
    (fragment, index) => `frame ${index} begin\n(\n${fragment}\n) </dev/null\nframe ${index} end $?`,
  )
  return [prelude(nonce), waitForApply, waitForDeadMen, ...framed].join('\n')
}

/** Observes resources of a host in one round trip. @throws ProbeError; ConnectError */
export const probe = async (host: Host, transport: Transport, resources: readonly Resource[]): Promise<Probe> => {
  const nonce = newNonce()
  const batches = batchesOf(resources)
  let arrived: number | undefined
  const reader = frameReader(nonce, batches.length + 3)
  const script = probeScript(nonce, batches)
  const silence = watchSilence()
  const sent = Date.now() / 1000
  const result = await transport
    .run(script, {
      timeout: 1800,
      signal: silence.signal,
      onOutput: (piece) => {
        arrived ??= Date.now() / 1000
        silence.heard()
        reader.push(piece)
      },
    })
    .catch((error) => {
      throw silence.signal.aborted ? hung(reader.frames(), batches) : error
    })
    .finally(silence.end)
  const frames = reader.frames()
  if (result.code === 75)
    throw new ProbeError(result.stderr.slice(-4000).trim(), {
      host: host.name,
      hint: 'wait for it to end, then run again',
    })
  const observed = parseFacts(completed(frames.get(0), 'facts', result.stderr), host)
  const directories = completed(frames.get(batches.length + 1), 'directories', result.stderr)
  // in the order in which the script asked
  const asked = batches.flatMap(({ resources: batch }) => batch)
  const refused = parseDirectories(directories, asked)
  const placesOf = parsePlaces(completed(frames.get(batches.length + 2), 'paths', result.stderr), asked)
  const haves = new Map<string, unknown>()
  for (const [index, { type, resources: batch }] of batches.entries()) {
    const output = completed(frames.get(index + 1), type.name, result.stderr)
    const found = understand(type, output, batch)
    for (const [position, resource] of batch.entries()) {
      haves.set(identityOf(resource), refused(resource) ?? found[position])
      haves.set(placesIdentity(identityOf(resource)), placesOf(resource))
    }
  }
  return { observed, vitals: vitalsOf(observed, sent, arrived ?? sent), haves }
}

/** Seconds without a word after which a probe hangs, once it has begun; before that an apply may be at work, or a switch. */
const SILENCE = { before: 420, after: 120 }

const watchSilence = () => {
  const silence = new AbortController()
  const arm = (seconds: number) => setTimeout(() => silence.abort(), seconds * 1000)
  let timer = arm(SILENCE.before)
  const heard = (): void => {
    clearTimeout(timer)
    timer = arm(SILENCE.after)
  }
  return { signal: silence.signal, heard, end: () => clearTimeout(timer) }
}

const hung = (frames: ReadonlyMap<number, Frame>, batches: readonly Batch[]): ProbeError => {
  const open = [...frames.values()].find(({ code }) => code === undefined)
  if (open === undefined)
    return new ProbeError('the host was silent for too long', {
      hint: 'is another run still applying changes there?',
    })
  const what = open.index === 0 ? 'facts' : (batches[open.index - 1]?.type.name ?? 'directories')
  return new ProbeError(`the probe of ${what} hangs`, { hint: 'a disk or a network file system that does not answer?' })
}

const completed = (frame: Frame | undefined, what: string, stderr: string): string => {
  const detail = stderr.slice(-4000).trim().split('\n').slice(-5).join('\n') || undefined
  if (frame === undefined)
    throw new ProbeError(`unexpected output from the host: nothing about ${what} came back`, {
      detail,
      hint: 'does a start-up file of the shell there, such as ~/.bashrc, read stdin?',
    })
  if (frame.code === undefined) throw new ProbeError(`the probe of ${what} did not end`, { detail })
  if (frame.code !== 0) throw new ProbeError(`the probe of ${what} failed (exit ${frame.code})`, { detail })
  return frame.output
}

const understand = (
  type: ResourceType<unknown, unknown>,
  output: string,
  batch: readonly Resource[],
): Observed<unknown> => {
  try {
    const found = type.parse(output, batch)
    if (found.length !== batch.length) throw new TypeError(`${found.length} answers about ${batch.length} things`)
    return found
  } catch (error) {
    if (error instanceof ProbeError) throw error
    throw new ProbeError(
      `the probe of ${type.name} was not understood: ${error instanceof Error ? error.message : error}`,
    )
  }
}
