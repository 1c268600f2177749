import { CaravanError } from '../../core/errors.ts'
import type { Options } from '../../core/terminal/cli.ts'
import { unknownCommand } from '../../core/terminal/unknown-command.ts'
import { duration } from '../../core/text/layout.ts'
import { type BootLab, type PlaybookInput, runPlaybook } from '../runner.ts'
import { fetchArchive, namesAt } from './archive.ts'
import { keepFiles } from './files.ts'
import { common, findKeeper, type Keeper } from './program.ts'

const usage = {
  playbook: 'backup',
  summary: 'Takes a backup of the cluster, lists them, or proves that one can be restored.',
  positionals: 'now | list | verify [NAME]',
  examples: [
    'now      takes a backup in addition to the scheduled ones',
    'verify   restores the newest backup into isolated agents',
  ],
  common,
  flags: {
    accept: {
      type: 'boolean',
      summary: 'with now: back up the cluster even if it is new or a restore has not ended',
    },
  },
} as const

type Input = PlaybookInput<Options<typeof usage.flags, (typeof common)[number]>>

export const backup = (lab: BootLab): Promise<void> =>
  runPlaybook({ ...usage, lab }, [], async (input) => {
    const [command, name, ...more] = input.options.positionals
    const work = { now, list, verify }[command ?? '']
    if (work === undefined || more.length > 0 || (name !== undefined && command !== 'verify'))
      throw unknownCommand(input.options.positionals, ['now', 'list', 'verify'], usage.positionals)
    await work(input, await findKeeper(input), name)
    return 0
  })

const now = async (input: Input, keeper: Keeper): Promise<void> => {
  const { ui, options } = input
  const { call } = keeper
  const began = performance.now()
  if (options.accept) await call('accept')
  const name = (await call('now')).toString().trim()
  ui.print(`${name} is written and verified, in ${duration((performance.now() - began) / 1000)}`)
  const files = await keepFiles(input, keeper)
  if (files.length > 0) ui.print(`${files.join(', ')} are kept beside it`)
}

const list = async ({ ui, inventory }: Input, keeper: Keeper): Promise<void> => {
  const names = await namesAt(keeper)
  if (names.length === 0) throw new CaravanError(`there is no backup of the cluster ${inventory.cluster.name}`)
  ui.print(...names)
}

const verify = async (input: Input, keeper: Keeper, wanted?: string): Promise<void> => {
  const { name, content } = await fetchArchive(input, keeper, wanted)
  const reported = (await keeper.call(`verify tables ${name}`, content)).toString().trim()
  input.ui.print(`${name} can be restored`, ...reported.split('\n').map((line) => `  ${line}`))
}
