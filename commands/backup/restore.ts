import { beforeLoss } from '../../core/converge/losses.ts'
import { asCaravanError, CaravanError, UsageError } from '../../core/errors.ts'
import { commandOf, type Options } from '../../core/terminal/cli.ts'
import { count, duration } from '../../core/text/layout.ts'
import { type BootLab, type PlaybookInput, runPlaybook } from '../runner.ts'
import { type Archive, fetchArchive } from './archive.ts'
import { common, findKeeper, type Keeper, restartAll } from './program.ts'

const usage = {
  playbook: 'restore',
  summary: 'Puts a backup into a cluster: keys of Consul, jobs of Nomad, tables of CrateDB, and all tokens.',
  positionals: '[NAME]',
  examples: [
    '                               the newest one, into a cluster that `site` has just made',
    'prod-20261217-061700           another one; `backup.mjs list` names them',
    'prod-20261217-061700 --tables  only the CrateDB tables of that backup',
  ],
  common,
  flags: {
    tables: { type: 'boolean', summary: 'only the tables of CrateDB' },
    over: {
      type: 'string',
      value: 'CLUSTER',
      summary: 'replace the data of this cluster; without it you are asked to type its name',
    },
    withoutBackup: {
      type: 'boolean',
      summary: 'replace the current data even if its backup fails, which loses that data',
    },
  },
} as const

export type Input = PlaybookInput<Options<typeof usage.flags, (typeof common)[number]>>

export const restore = (lab: BootLab): Promise<void> =>
  runPlaybook({ ...usage, lab }, [], async (input) => {
    const [wanted, ...more] = input.options.positionals
    if (more.length > 0) throw new UsageError('one backup can be restored at a time')
    await putBack(input, await findKeeper(input), wanted)
    return 0
  })

/** Restores the named backup, else an interrupted one, else the newest. @throws CaravanError */
export const putBack = async (input: Input, { host, call }: Keeper, wanted?: string): Promise<void> => {
  const { ui, options } = input
  const began = performance.now()
  const seconds = () => duration((performance.now() - began) / 1000)
  await call('try')
  const [unfinished = '', phase] = (await call('restoring')).toString().trim().split(' ')
  if (unfinished !== '' && wanted === undefined) ui.print(`resumes the restore of ${unfinished}, which has not ended`)
  const archive = await fetchArchive(input, { host, call }, wanted ?? (unfinished || undefined))
  refuseOther(archive, input)
  const held = dataIn((await call('state')).toString())
  const prove = async () => {
    await call('verify', archive.content)
    ui.print(`${archive.name} can be restored (${seconds()})`)
  }
  if (held.length === 0) await prove()
  else {
    // an interrupted restore has already backed up the previous data
    const keep = phase !== 'replacing' ? [() => keepPresent(input, call, archive.name)] : []
    const agreed = () => agree(held, input).then(() => true)
    await beforeLoss({ losses: held.map((what) => ({ what })), agree: agreed, safety: [prove, ...keep] }, ui.emit)
  }
  await call(`begin ${archive.name}`, archive.content)
  if (!options.tables) {
    const unit = (await call('restore', archive.content)).toString().trim()
    ui.print(`keys and jobs are back (${seconds()}); now ${unit} starts again on each host`)
    await restartAll(unit, input, () => call('settle'))
  }
  await call('tables', archive.content)
  await call('accept')
  const there = dataIn((await call('state')).toString())
  ui.print(`restored in ${seconds()}: ${there.join(', ') || 'it was empty'}`)
  ui.print(`${commandOf('site', options)} gives hosts what changed since that backup, such as new tokens`)
}

/** Backs up the cluster's current data. A failure stops the restore, unless `--without-backup` is set. */
const keepPresent = async ({ options, ui }: Input, call: Keeper['call'], spared: string): Promise<void> => {
  const name = await call(`now ${spared}`).catch((thrown) => {
    const error = asCaravanError(thrown)
    if (!options.withoutBackup)
      throw new CaravanError(`the current data cannot be backed up: ${error.message}`, {
        ...error.details,
        hint: 'solve that first, or add --without-backup if the current data may be lost',
      })
    ui.print(`the current data is lost: ${error.message}`)
  })
  if (name !== undefined) ui.print(`${name.toString().trim()} holds the previous data`)
}

const refuseOther = ({ name, about }: Archive, { inventory: { cluster } }: Input): void => {
  if (about.cluster !== cluster.name)
    throw new CaravanError(`${name} is a backup of the cluster ${about.cluster}, and this is ${cluster.name}`, {
      hint: 'its tokens and names would not fit: restore it into a cluster of that name',
    })
  if (about.datacenter !== cluster.datacenter)
    throw new CaravanError(`${name} is of the datacenter ${about.datacenter}, and this is ${cluster.datacenter}`, {
      hint: 'set the same datacenter in the inventory',
    })
}

const WORDS: Readonly<Record<string, readonly [thing: string, where: string]>> = {
  consul: ['key', 'in Consul'],
  nomad: ['job', 'in Nomad besides CrateDB'],
  crate: ['table', 'in CrateDB'],
  variables: ['variable', 'in Nomad'],
}

/** `consul 3` → `3 keys in Consul`. Omits zero counts. */
const dataIn = (state: string): readonly string[] =>
  state.split('\n').flatMap((line) => {
    const [what = '', many] = line.split(' ')
    const [thing, where] = WORDS[what] ?? []
    if (thing === undefined || many === '0') return []
    return [many === '?' ? `${thing}s ${where} that cannot be counted` : `${count(Number(many), thing)} ${where}`]
  })

/** @throws UsageError unless the user typed the cluster name. */
const agree = async (held: readonly string[], { options, ui, inventory }: Input): Promise<void> => {
  const { name } = inventory.cluster
  const what = `the cluster ${name} has data that would be replaced: ${held.join(', ')}`
  const typed =
    options.over ?? (ui.canAsk ? await ui.ask(`${what}. Type its name`, { hint: `add --over ${name}` }) : '')
  if (typed === name) return
  throw new UsageError(typed === '' ? what : `${what}, and ${typed} is not its name`, {
    hint: `add --over ${name}, if that is what you want`,
  })
}
