/** The law of history: any sequence of declarations and foreign edits ends as the last one does on a new machine. */
import { type Court, type MachineInTrial, onNewMachine } from './machine-in-trial.ts'
import { differences, matches, type Snapshot } from './snapshot.ts'

export type Step = Readonly<{ declaration: string } | { edit: string }>

/** What a declaration makes of a new machine, and the things that it changes there. */
type Reference = Readonly<{ snapshot: Snapshot; touched: ReadonlySet<string> }>

/** Returns a function that tries one sequence on a new machine, and compares after each declaration. */
export const historyLaw = (court: Court) => {
  const references = new Map<string, Reference | undefined>()
  const takeReference = async (machine: MachineInTrial, declaration: string): Promise<void> =>
    void references.set(declaration, await firstRun(court, machine, declaration))

  return async (steps: readonly Step[]): Promise<void> => {
    const [first] = steps
    const opening = first !== undefined && 'declaration' in first ? first.declaration : undefined
    for (const step of steps)
      if ('declaration' in step && step.declaration !== opening && !references.has(step.declaration))
        await onNewMachine(court, (machine) => takeReference(machine, step.declaration))
    await onNewMachine(court, async (machine) => {
      for (const step of steps) {
        if ('edit' in step) await machine.edit(step.edit)
        else if (step === first) await takeReference(machine, step.declaration)
        else if (await converges(machine, step.declaration)) compare(court, machine, references.get(step.declaration))
      }
    })
  }
}

/** A plan may reject a declaration. An apply must not fail, because no program does. */
const converges = async (machine: MachineInTrial, declaration: string): Promise<boolean> => {
  const { errors, began } = await machine.converge(declaration)
  if (errors.length > 0 && began) machine.breach('history', `the run fails after its plan passed: ${errors[0]}`)
  return errors.length === 0
}

const firstRun = async (
  { trial }: Court,
  machine: MachineInTrial,
  declaration: string,
): Promise<Reference | undefined> => {
  const { errors, began } = await machine.converge(declaration)
  if (errors.length === 0) {
    const touched = differences(machine.furnished, machine.now(), trial).map(({ thing }) => thing)
    return { snapshot: machine.now(), touched: new Set(touched) }
  }
  if (began || !trial.refusable?.includes(declaration))
    machine.breach('history', `the run fails on a new machine: ${errors[0]}`)
  return undefined
}

/** Compares what the declaration changes on a new machine, and what earlier runs made. The frame guards the rest. */
const compare = ({ trial }: Court, machine: MachineInTrial, reference: Reference | undefined): void => {
  if (reference === undefined) return
  for (const difference of differences(reference.snapshot, machine.now(), trial)) {
    const { thing, property, from, to } = difference
    const isOfEarlierRun = machine.isOurs(thing) && !machine.furnished.has(thing)
    if ((reference.touched.has(thing) || isOfEarlierRun) && !matches(trial.leftovers, difference))
      machine.breach('history', `${thing}: ${property} is ${to}, and ${from} on a new machine`)
  }
}
