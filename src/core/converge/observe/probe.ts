import type { Host } from '../../declare/host.ts'
import { identityOf, type Observed, type Purpose, type Resource, type ResourceType } from '../../declare/resource.ts'
import type { Vitals } from '../../declare/role.ts'
import { ProbeError } from '../../errors.ts'
import { sequence } from '../../local/host-script.ts'
import { orSlow, stretched } from '../../local/slow.ts'
import type { ScriptResult, Transport } from '../../remote/transport.ts'
import { type Place, parsePlaces } from '../paths/obstacles.ts'
import { parseDirectories } from '../paths/root-alone.ts'
import { type Frame, frameReader, newNonce } from '../script/frames.ts'
import { parseRecords } from '../script/held-secrets.ts'
import { printRecords, type Records, recordsIn } from '../script/records.ts'
import { parseUndoRecords, type UndoRecords } from '../script/undos.ts'
import { factsFragmentOf, type ObservedFacts, parseFacts, vitalsOf } from './facts.ts'
import { placesIdentity, secretIdentity } from './identities.ts'
import { withLinkProbes } from './input-links.ts'
import { observeApart } from './local-limits.ts'
import { parseLoad, type Strain } from './overload.ts'
import { type Batch, batchesOf, frameNames, parseTimes, probeScript, shownProbe } from './probe-script.ts'

export type Haves = ReadonlyMap<string, unknown>

export const placesIn = (haves: Haves, identity: string): readonly Place[] =>
  (haves.get(placesIdentity(identity)) as readonly Place[] | undefined) ?? []

export const heldSecretIn = (haves: Haves, identity: string): boolean => haves.has(secretIdentity(identity))

const UNDO = 'undo records'

export const undoRecordsOf = (haves: Haves): UndoRecords =>
  (haves.get(UNDO) as UndoRecords | undefined) ?? parseUndoRecords('')

export type Probe = Readonly<{
  observed: ObservedFacts
  records: Records
  vitals: Vitals
  strain: Strain
  haves: Haves
  /** Seconds on the host, by resource type. */
  parts: Readonly<Record<string, number>>
}>

/** Observes facts and resources of a host in one round trip. @throws ProbeError; ConnectError */
export const probe = async (
  host: Host,
  transport: Transport,
  resources: readonly Resource[],
  purpose?: Purpose,
): Promise<Probe> => {
  const { together, apart } = await splitByLocalLimits(host, transport, resources)
  const batches = batchesOf(withLinkProbes(together), purpose)
  const facts = sequence(factsFragmentOf(host), printRecords())
  const { frames, result, parts, load, sent, arrived } = await runProbeScript(host, transport, facts, batches)
  const output = requireOutput(frames.get(0), 'facts', result.stderr)
  const observed = parseFacts(output, host)
  const strain = { load, cpus: observed.facts.cpus, seconds: Date.now() / 1000 - sent }
  const haves = new Map([...parseHaves(frames, batches, result), ...apart])
  return { observed, records: recordsIn(output), vitals: vitalsOf(observed, sent, arrived), strain, parts, haves }
}

/** Like `probe`, without the facts. A run reads those only at its start. */
export const probeAgain = async (
  host: Host,
  transport: Transport,
  resources: readonly Resource[],
): Promise<Pick<Probe, 'haves' | 'parts'>> => {
  const { together, apart } = await splitByLocalLimits(host, transport, resources)
  const { parts, haves } = await probeTogether(host, transport, withLinkProbes(together))
  return { parts, haves: new Map([...haves, ...apart]) }
}

const probeTogether = async (host: Host, transport: Transport, resources: readonly Resource[]) => {
  const batches = batchesOf(resources)
  const { frames, result, parts } = await runProbeScript(host, transport, ':', batches)
  return { parts, haves: parseHaves(frames, batches, result) }
}

/** A local host may lack root or systemd. `apart` has the states that its one script therefore cannot observe. */
const splitByLocalLimits = async (host: Host, transport: Transport, resources: readonly Resource[]) => {
  if (!host.ssh.local) return { together: resources, apart: [] }
  const observe = async (some: readonly Resource[]) => (await probeTogether(host, transport, some)).haves
  const apart = await observeApart(resources, transport.lacksRoot?.() === true, observe)
  return { together: resources.filter((resource) => !apart.has(identityOf(resource))), apart }
}

const runProbeScript = async (host: Host, transport: Transport, facts: string, batches: readonly Batch[]) => {
  const nonce = newNonce()
  let arrived: number | undefined
  const names = frameNames(batches)
  const reader = frameReader(nonce, names.length + 1)
  const script = probeScript(nonce, facts, batches)
  const silence = watchSilence()
  const sent = Date.now() / 1000
  const result = await transport
    .run(script, {
      timeout: 1800,
      shown: () => shownProbe(nonce, facts, batches),
      signal: silence.signal,
      onOutput: (piece) => {
        arrived ??= Date.now() / 1000
        silence.heard()
        reader.push(piece)
      },
    })
    .catch((error) => {
      throw silence.signal.aborted ? silenceError(reader.frames(), names) : error
    })
    .finally(silence.end)
  const frames = reader.frames()
  if (result.code === 75)
    throw new ProbeError(result.stderr.slice(-4000).trim(), {
      host: host.name,
      hint: 'wait for it to end, then run again',
    })
  const measured = frames.get(names.length)?.output ?? ''
  return {
    frames,
    result,
    parts: parseTimes(measured, names),
    load: parseLoad(measured),
    sent,
    arrived: arrived ?? sent,
  }
}

const parseHaves = (frames: ReadonlyMap<number, Frame>, batches: readonly Batch[], result: ScriptResult): Haves => {
  const directories = requireOutput(frames.get(batches.length + 1), 'directories', result.stderr)
  // Same order as in the script.
  const probed = batches.flatMap(({ resources: batch }) => batch)
  const instead = parseDirectories(directories, probed)
  const [records = '', ...places] = requireOutput(frames.get(batches.length + 2), 'paths', result.stderr).split('\n')
  const heldSecret = parseRecords(records)
  const placesOf = parsePlaces(places.join('\n'), probed)
  const haves = new Map<string, unknown>()
  for (const [index, { type, resources: batch }] of batches.entries()) {
    const output = requireOutput(frames.get(index + 1), type.name, result.stderr)
    const found = parseBatch(type, output, batch)
    for (const [position, resource] of batch.entries()) {
      haves.set(identityOf(resource), instead(resource, found[position]) ?? found[position])
      haves.set(placesIdentity(identityOf(resource)), placesOf(resource))
      if (heldSecret(resource) || placesOf(resource).some(({ isClosed }) => isClosed))
        haves.set(secretIdentity(identityOf(resource)), true)
    }
  }
  const undo = parseUndoRecords(records)
  return undo.left.length + undo.undone.length + undo.passed.size === 0 ? haves : haves.set(UNDO, undo)
}

/** Timeouts in seconds without output. Before its first output, a probe may wait for an apply or a dead-man switch. */
const SILENCE = { before: 420, after: 120 }

const watchSilence = () => {
  const silence = new AbortController()
  const arm = (seconds: number) => setTimeout(() => silence.abort(), stretched(seconds) * 1000)
  let timer = arm(SILENCE.before)
  const heard = (): void => {
    clearTimeout(timer)
    timer = arm(SILENCE.after)
  }
  return { signal: silence.signal, heard, end: () => clearTimeout(timer) }
}

const silenceError = (frames: ReadonlyMap<number, Frame>, names: readonly string[]): ProbeError => {
  const open = [...frames.values()].find(({ index, code }) => code === undefined && index < names.length)
  if (open === undefined)
    return new ProbeError('the host did not respond in time', {
      hint: 'is another run still applying changes there?',
    })
  return new ProbeError(`the probe of ${names[open.index]} hangs`, {
    hint: orSlow('a disk or a network file system that does not answer?'),
  })
}

const requireOutput = (frame: Frame | undefined, what: string, stderr: string): string => {
  const detail = stderr.slice(-4000).trim().split('\n').slice(-5).join('\n') || undefined
  if (frame === undefined)
    throw new ProbeError(`unexpected output from the host: nothing about ${what} came back`, {
      detail,
      hint: 'does a start-up file of the shell there, such as ~/.bashrc, read stdin?',
    })
  if (frame.code === undefined) throw new ProbeError(`the probe of ${what} did not end`, { detail })
  if (frame.code === 124) throw new ProbeError(`the probe of ${what} timed out`, { detail, hint: orSlow() })
  if (frame.code !== 0) throw new ProbeError(`the probe of ${what} failed (exit ${frame.code})`, { detail })
  return frame.output
}

const parseBatch = (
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
