import { type Resource, Unknown } from '../../declare/resource.ts'
import { ApplyError, asCaravanError, ChangedSincePlanError } from '../../errors.ts'
import { consecutive } from '../../local/consecutive.ts'
import { sequence } from '../../local/host-script.ts'
import { leaseLost } from '../../remote/lease.ts'
import type { Transport } from '../../remote/transport.ts'
import type { Entry } from '../observe/compile.ts'
import { onlyRoot } from '../paths/root-alone.ts'
import { isChange, type Planned } from '../plan/plan.ts'
import { noteCreatedScript } from '../removal/noting.ts'
import { arm, confirmed, deadManOf, isSameSwitch } from '../script/dead-man.ts'
import { frameReader, newNonce, prelude } from '../script/frames.ts'
import type { Guarded } from '../undo/guarded.ts'
import { detailsOf, failure } from './apply-failure.ts'
import {
  applyScript,
  CHANGED_SINCE,
  type Fragment,
  isShown,
  NOT_FLUSHED,
  NOT_MARKED,
  shownFragment,
  UNCHANGED,
} from './apply-script.ts'
import { stampScript } from './stamping.ts'
import { uploadContent, uploadStream } from './upload.ts'

/** One step of an apply script: a planned change or a wait. */
export type Work = Guarded

/** Called when a resource begins and when it ends. */
export type Progress = (work: Work, state: 'begin' | 'done' | 'unchanged' | 'failed', seconds: number) => void

/** A play's changes on one host, plus every wait that follows a change: the change may have stopped a service. */
export const workOf = (play: number, entries: readonly Entry[], planned: readonly Planned[]): readonly Work[] => {
  const byIdentity = new Map(planned.filter((work) => work.play === play).map((work) => [work.identity, work]))
  const works: Work[] = []
  for (const entry of entries.filter((candidate) => candidate.play === play)) {
    const work = byIdentity.get(entry.identity)
    if (work !== undefined) works.push(work)
    else if (entry.resource.type.waits && works.length > 0)
      works.push({ ...entry, kind: 'wait', changes: [], have: new Unknown('something before it changes') })
  }
  return works
}

/**
 * Applies changes on one host in one round trip; a dead-man switch needs two more. Before the first change, the host
 * checks that the `approved` works still fit the plan. @throws ApplyError; WaitError
 */
export const apply = async (
  run: string,
  works: readonly Work[],
  transport: Transport,
  progress: Progress,
  approved = works,
): Promise<void> => {
  for (const [index, segment] of consecutive(works, isSameSwitch).entries()) {
    const [deadMan] = segment.filter(isChange).map(deadManOf)
    // Only the first segment is checked against the plan: it may change the resources of later segments.
    const checked = index === 0 ? (consecutive(approved, isSameSwitch)[0] ?? []) : []
    if (deadMan === undefined) await applySegment(run, segment, transport, progress, checked)
    else
      await confirmed(deadMan, transport, (signal) =>
        applySegment(run, segment, transport, progress, checked, { armed: arm(deadMan), signal }),
      )
  }
}

const applySegment = async (
  run: string,
  works: readonly Work[],
  transport: Transport,
  progress: Progress,
  checked: readonly Work[],
  guard?: Readonly<{ armed: string; signal: AbortSignal }>,
): Promise<void> => {
  const nonce = newNonce()
  const plain = await buildFragments(works, transport)
  const fragments = plain.map((fragment, index) =>
    guard && index === 0 ? prependArming(fragment, guard.armed) : fragment,
  )
  const reader = frameReader(nonce, fragments.length, progressReporter(fragments, progress))
  const result = await transport
    .run(applyScript(nonce, run, fragments, checked), {
      timeout: 3600,
      shown: () => applyScript(nonce, run, fragments.map(shownFragment), checked.filter(isShown)),
      onOutput: (piece) => reader.push(piece),
      ...(guard === undefined ? {} : { signal: guard.signal }),
    })
    .catch((error) => {
      const open = fragments.find(
        (_, index) => reader.frames().has(index) && reader.frames().get(index)?.code === undefined,
      )
      throw open === undefined ? error : asCaravanError(error).with(detailsOf(open.works))
    })
  if (result.code === 76) throw leaseLost()
  if (result.code === 75)
    throw new ApplyError('another run is still applying changes', { hint: 'wait for it to end, then run again' })
  if (result.code === NOT_MARKED)
    throw new ApplyError(`cannot record the first change on this host: ${result.stderr.trim().slice(-500)}`, {
      hint: 'df -h and df -i on the host show which file system is full',
    })
  const frames = reader.frames()
  const changed = [...frames.values()].find(({ code }) => code === CHANGED_SINCE)
  if (changed !== undefined) {
    const position = Number(changed.output) || 0
    throw new ChangedSincePlanError('it changed after the plan, so nothing was applied', {
      ...detailsOf(checked.slice(position, position + 1)),
      hint: 'run again: the next plan will show it',
    })
  }
  for (const [index, fragment] of fragments.entries()) {
    const frame = frames.get(index)
    if (stateOf(frame?.code) !== 'failed') continue
    const output = frame?.output ?? result.stderr
    const explanation = await explainFailedWait(fragment, output, transport).catch(() => undefined)
    throw failure(fragment.works, frame?.code, explanation ?? output)
  }
  if (result.code === NOT_FLUSHED)
    throw new ApplyError(`the changes could not be written to disk: ${result.stderr.trim().slice(-500)}`, {
      hint: 'dmesg and df -h on the host show the failed or full disk',
    })
}

/** Probes a failed wait again, so that its type can explain the failure. */
const explainFailedWait = async (
  { works }: Fragment,
  output: string,
  transport: Transport,
): Promise<string | undefined> => {
  const resource = works[0]?.resource
  if (resource?.type.waits?.explain === undefined) return undefined
  const nonce = newNonce()
  const reader = frameReader(nonce, 1)
  const script = [prelude(nonce), 'frame 0 begin', `(\n${resource.type.probe([resource])}\n) </dev/null`]
  await transport.run(script.join('\n'), { onOutput: reader.push })
  const [have] = resource.type.parse(reader.frames().get(0)?.output ?? '', [resource])
  return Unknown.is(have) ? undefined : resource.type.waits.explain(resource.want, have, output)
}

const prependArming = ({ text, works }: Fragment, armed: string): Fragment => ({
  works,
  text: `(\n${armed}\n)\n${text}`,
})

const stateOf = (code: number | undefined) => (code === 0 ? 'done' : code === UNCHANGED ? 'unchanged' : 'failed')

const progressReporter = (fragments: readonly Fragment[], progress: Progress) => {
  const started = new Map<number, number>()
  return (index: number, code: number | undefined): void => {
    const fragment = fragments[index]
    if (code === undefined) started.set(index, Date.now())
    const seconds = (Date.now() - (started.get(index) ?? Date.now())) / 1000
    const state = code === undefined ? 'begin' : stateOf(code)
    for (const work of fragment?.works ?? []) progress(work, state, seconds / (fragment?.works.length ?? 1))
  }
}

/** For each work, the resources up to the next one of its type. */
const findGaps = (works: readonly Work[]): ReadonlyMap<Work, () => readonly Resource[]> => {
  const gaps = new Map<Work, () => readonly Resource[]>()
  const lastOf = new Map<Resource['type'], number>()
  for (const [index, { resource }] of works.entries()) {
    const last = lastOf.get(resource.type)
    if (last !== undefined) gaps.set(works[last] as Work, () => works.slice(last + 1, index).map((one) => one.resource))
    lastOf.set(resource.type, index)
  }
  return gaps
}

/** Joins consecutive works into one fragment if their type has `applyAll`. */
const buildFragments = async (works: readonly Work[], transport: Transport): Promise<readonly Fragment[]> => {
  const untilNext = findGaps(works)
  const inputOf = (work: Work) => {
    const blame = (error: unknown): never => {
      throw asCaravanError(error).with(detailsOf([work]))
    }
    const upload = (content: Uint8Array) => uploadContent(transport, content).catch(blame)
    const stream = (content: AsyncIterable<Uint8Array>) => uploadStream(transport, content).catch(blame)
    const { resource, have, changes, givesUp, isImported } = work
    return {
      id: resource.id,
      want: resource.want,
      have,
      changes,
      givesUp,
      isImported,
      untilNext: untilNext.get(work),
      upload,
      uploadStream: stream,
    }
  }
  const fragments: Fragment[] = []
  for (const group of consecutive(works, sharesBatch)) {
    const { type } = group[0].resource
    try {
      const made =
        (await (group.length > 1 ? type.batches?.applyAll?.(group.map(inputOf)) : type.apply(inputOf(group[0])))) ?? ''
      let done = 0
      for (const { count, text } of typeof made === 'string' ? [{ count: group.length, text: made }] : made) {
        const batched = group.slice(done, done + count)
        done += count
        const resources = batched.map(({ resource }) => resource)
        const wrappers = new Set(resources.flatMap((resource) => resource.wrappers ?? []))
        const whole = [...wrappers].reduce((inner, wrap) => wrap(inner), text)
        const before = [noteCreatedScript(batched), stampScript(batched)]
        fragments.push({ works: batched, text: sequence(...resources.map(onlyRoot), ...before, whole) })
      }
    } catch (error) {
      throw asCaravanError(error).with(detailsOf(group))
    }
  }
  return fragments
}

const sharesBatch = ({ resource: { type } }: Work, next: Work): boolean =>
  type === next.resource.type && type.batches?.applyAll !== undefined
