/** Asks a host's checks once. */
import { setTimeout as sleep } from 'node:timers/promises'
import { declaredIn, type Play } from '../../declare/play.ts'
import { noProviders } from '../../declare/providers.ts'
import { asCaravanError, type CaravanError } from '../../errors.ts'
import { examine, examining, type Health, type Question } from '../health/examine.ts'
import { asHealth, type Found, findingsOf } from '../health/findings.ts'
import { questionsFor } from '../health/questions.ts'
import { verdictsOf } from '../health/verdicts.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import { type Entry, originOf } from '../observe/compile.ts'
import { type Haves, probeAgain } from '../observe/probe.ts'
import { ENVIRONMENT } from '../script/frames.ts'
import type { Asked } from './policy.ts'

/** `finding` is set for the check that a resource brings. */
export type Verdict = Health & Readonly<{ finding?: Found }>

export const keyOf = ({ resource, role, check }: Health): string => `${resource ?? role} ${check.name}`

export type Checks = Readonly<{
  questions: readonly Question[]
  entries: readonly Entry[]
  /** The resources of the run's final probe, if it can share their round trip. */
  final?: readonly Entry[] | undefined
}>

/** The roles for which a run has warned already. */
const unasked = new WeakMap<HostRun, Set<string>>()

/** Release 1.1.0 did not call `health` in a run, so an error in it must not fail one. */
const questionsOf = (play: Play, hostRun: HostRun, input: RunInput): readonly Question[] => {
  const { plays, inventory, providers = noProviders, emit } = input
  try {
    return questionsFor([play], inventory, hostRun.host, providers, declaredIn(plays, inventory))
  } catch (error) {
    const warned = unasked.get(hostRun) ?? new Set()
    const message = `the health checks of ${play.role.name} could not be asked: ${asCaravanError(error).message}`
    if (!warned.has(play.role.name)) emit({ event: 'warning', host: hostRun.host.name, message })
    unasked.set(hostRun, warned.add(play.role.name))
    return []
  }
}

/** A check that another host can fail, or that only warns, says nothing about this change. */
export const checksOf = ({ plays, entries }: Asked, hostRun: HostRun, input: RunInput): Checks => {
  const names = new Set(plays.map((index) => input.plays[index]?.role.name))
  const all = input.plays
    .filter(({ role }, index) => names.has(role.name) && input.selected.has(index))
    .flatMap((play) => questionsOf(play, hostRun, input))
  input.conceal?.(all.map(({ check }) => check.ask))
  return {
    entries,
    questions: all.filter(({ check }) => !check.deep && !check.ofOthers && !check.warns && !check.lags),
  }
}

const verdicts = async (answers: readonly Health[], { inventory, plays, cache }: RunInput) =>
  verdictsOf(answers, { inventory, plays, factsOf: cache.get, silent: [] })

const ofResources = ({ host }: HostRun, entries: readonly Entry[], haves: Haves): readonly Verdict[] =>
  findingsOf(entries, haves).map((finding) => ({
    ...asHealth(host.name, { ...finding, ...originOf(finding.entry) }),
    finding,
  }))

/** Takes the resources as they were last observed, so only health checks cost a round trip. */
export const lastSeen = async (hostRun: HostRun, { questions, entries }: Checks, input: RunInput) => {
  const { host, transport, haves } = hostRun
  const answers = questions.length === 0 ? [] : await examine(host.name, transport, questions, ENVIRONMENT)
  return [...(await verdicts(answers, input)), ...ofResources(hostRun, entries, haves)] as readonly Verdict[]
}

/** One round trip, unless there is nothing to ask. */
export const look = async (hostRun: HostRun, { questions, entries, final }: Checks, input: RunInput) => {
  if (questions.length + entries.length === 0) return []
  const { host, transport } = hostRun
  const answers: Health[] = []
  const asking =
    questions.length === 0 ? transport : examining(host.name, transport, questions, (all) => answers.push(...all))
  const resources = new Map([...entries, ...(final ?? [])].map(({ identity, resource }) => [identity, resource]))
  const { haves } = await probeAgain(host, asking, [...resources.values()])
  const found: readonly Verdict[] = [...(await verdicts(answers, input)), ...ofResources(hostRun, entries, haves)]
  hostRun.finalLook = final !== undefined && found.every(({ well }) => well) ? haves : undefined
  return found
}

const LOGIN_TIMEOUT = 20

/** Returns the error of a new login. The open connection outlives a change that locks everybody out. */
export const tryLogin = ({ transport }: HostRun): Promise<CaravanError | undefined> =>
  transport.run(':', { fresh: true, isTrial: true, timeout: LOGIN_TIMEOUT }).then(() => undefined, asCaravanError)

/** Seconds before the second try. A firewall may refuse new connections for 30 s. Source: ufw(8), "limit" */
const LOGIN_PAUSE = { usual: 3, unconnected: 31 }

const LOGIN = 'a new login'

export const isLogin = ({ check }: Verdict): boolean => check.name === LOGIN

/** Tries only twice, because more failures can get this computer banned. */
export const askLogin = async (hostRun: HostRun, role: string): Promise<Verdict> => {
  let error = await tryLogin(hostRun)
  if (error !== undefined) {
    const isUnconnected = error.details.unanswered !== undefined || error.message.includes('refuses connections')
    await sleep(LOGIN_PAUSE[isUnconnected ? 'unconnected' : 'usual'] * 1000)
    error = await tryLogin(hostRun)
  }
  const well = error === undefined
  const problem = `a new login fails: ${error?.message}`
  const check = { name: LOGIN, ask: '', expect: 'a login', problem, judge: () => well }
  return { host: hostRun.host.name, role, check, answer: '', well, status: well ? 0 : 1 }
}
