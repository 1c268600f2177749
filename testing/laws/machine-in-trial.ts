import { ENVIRONMENT } from '../../core/converge/frames.ts'
import { engineOn, type Outcome } from './engine.ts'
import { withFailures } from './failing-programs.ts'
import { outsideFrame } from './frame.ts'
import { differences, type Snapshot, takeSnapshot } from './snapshot.ts'
import type { Breach, NewMachine, Trial } from './trial.ts'

/** What all machines of a trial share. */
export type Court = Readonly<{ trial: Trial; newMachine: NewMachine; report: (breach: Breach) => void }>

export type MachineInTrial = Awaited<ReturnType<typeof furnish>>

/** Works on a new machine with the trial's foreign things. The law of the frame judges each run on it. */
export const onNewMachine = async <Result>(court: Court, work: (machine: MachineInTrial) => Promise<Result>) => {
  const transport = await court.newMachine()
  try {
    return await work(await furnish(court, transport))
  } finally {
    await transport.close()
  }
}

const furnish = async ({ trial, report }: Court, transport: Awaited<ReturnType<NewMachine>>) => {
  const shell = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await transport.run(`${ENVIRONMENT}\nset -e\n${script}`, { timeout: 600 })
    if (code !== 0) throw new Error(`a script of the trial failed: ${stderr.trim()} (exit ${code})`)
    return stdout.toString()
  }
  await shell(trial.foreign)
  const furnished = await takeSnapshot(shell, trial)
  const failures = withFailures(transport)
  const engine = engineOn(failures.transport)
  const steps: string[] = []
  /** The things that a run made or last wrote. */
  const ours = new Set<string>()
  let now: Snapshot = furnished

  const breach = (law: Breach['law'], problem: string): void => report({ law, problem, steps: [...steps] })

  /** Takes a snapshot, and notes who wrote what has changed. */
  const look = async (writer: 'run' | 'person') => {
    const before = now
    const wereOurs = new Set(ours)
    now = await takeSnapshot(shell, trial)
    const changed = differences(before, now, trial)
    for (const { thing, property } of changed) {
      if (writer === 'run' && ['exists', 'content', 'kind'].includes(property)) ours.add(thing)
      if (writer === 'person' && property !== 'ending') ours.delete(thing)
    }
    return { changed, isForeign: (thing: string) => !wereOurs.has(thing) }
  }

  const runOnce = async (name: string, title: string): Promise<Outcome & Awaited<ReturnType<typeof look>>> => {
    steps.push(title)
    const outcome = await engine(trial.declarations[name] ?? [])
    return { ...outcome, ...(await look('run')) }
  }

  const runInFrame = async (name: string, title: string): Promise<Outcome> => {
    const { changed, isForeign, ...outcome } = await runOnce(name, title)
    for (const problem of outsideFrame({ outcome, changed, isForeign, trial })) breach('frame', problem)
    return outcome
  }

  return {
    furnished,
    failures,
    breach,
    now: () => now,
    isOurs: (thing: string) => ours.has(thing),
    /** One run, which no law judges. */
    runOnce,
    /** Runs a declaration, and once more if the run asks for that. Returns the last outcome. */
    converge: async (name: string): Promise<Outcome> => {
      const first = await runInFrame(name, name)
      return first.errors.some((error) => /try: .*run again/.test(error)) ? runInFrame(name, `${name} again`) : first
    },
    edit: async (name: string): Promise<void> => {
      steps.push(`(${name})`)
      await shell(`set +e\n(\n${trial.edits?.[name]}\n) >/dev/null 2>&1 || :`)
      await look('person')
    },
  }
}
