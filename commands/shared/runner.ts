import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { CONTROLLER } from '../../core/declare/host.ts'
import { hostsMatching, namesInPatterns } from '../../core/declare/patterns.ts'
import type { Role } from '../../core/declare/role.ts'
import { InventoryError, UsageError } from '../../core/errors.ts'
import { clusterNameIn, namesIn } from '../../core/inventory/cluster-name.ts'
import { type Inventory, readInventory } from '../../core/inventory/read.ts'
import { caravanRoot, playbookAt, projectRoot } from '../../core/local/project.ts'
import { type Fleet, sshFleet } from '../../core/remote/ssh.ts'
import {
  type CommonFlag,
  type CommonOptions,
  commonFlagsOf,
  type Options,
  parseCommandLine,
  type Usage,
} from '../../core/terminal/cli.ts'
import { surviveClosedPipe } from '../../core/terminal/closed-pipe.ts'
import { completions } from '../../core/terminal/completion.ts'
import { printError } from '../../core/terminal/errors.ts'
import type { Flags, NoFlags } from '../../core/terminal/flags.ts'
import { helpText } from '../../core/terminal/help.ts'
import { createUi, type Ui } from '../../core/terminal/ui.ts'
import { didYouMean } from '../../core/text/nearest.ts'
import { claimDir, clusterDir } from './cluster-dir.ts'
import { hostsAtHetzner } from './hetzner-hosts.ts'

export type InventoryPaths = Readonly<{ inventory: string; dir: string }>

/** Loads the function that returns the lab's directory. */
export type FindLab = () => Promise<{ labDir: () => string }>

/** Loads the function that boots the lab. */
export type BootLab = () => Promise<{
  labUp: (options: {
    log: (line: string) => void
    inventory: string | undefined
    leaveOff?: boolean | undefined
  }) => Promise<InventoryPaths>
}>

export type Playbook<Own extends Flags = Flags, Common extends CommonFlag = CommonFlag> = Usage<Own, Common> &
  Readonly<{
    lab?: BootLab
    /** True: `--lab` does not start a machine that was stopped. */
    leaveOff?: boolean
  }>

/** The parsed command line and inventory of a playbook. */
export type PlaybookInput<Given = CommonOptions> = Readonly<{
  options: Given
  inventory: Inventory
  hosts: Inventory['hosts']
  /** The directory for Caravan's state about these hosts. */
  dir: string
  fleet: Fleet
  ui: Ui
}>

type Work<Given> = (given: Given) => Promise<number | undefined> | Promise<void>

// Common flags that this command does not support get their defaults.
const start = async <const Own extends Flags = NoFlags>(usage: Usage<Own>, work: Work<Options<Own>>): Promise<void> => {
  surviveClosedPipe(process.stdout, process.stderr)
  const argv = ownArguments()
  if (argv[0] === COMPLETE) return printCompletions(usage, argv.slice(1))
  try {
    const options = parseCommandLine(argv, usage)
    if (options.help) process.stdout.write(helpText(usage))
    else if (options.version) process.stdout.write(versionLine())
    else process.exitCode = (await work(options)) ?? 0
  } catch (error) {
    const json = 'json' in commonFlagsOf(usage) && argv.includes('--json')
    printError(error, { json, verbose: argv.includes('--verbose') })
    process.exitCode = 1
  }
}

/** Runs a command from the process's command line. It prints errors, sets the exit status and never throws. */
export const runCommand: <const Own extends Flags = NoFlags, Common extends CommonFlag = CommonFlag>(
  usage: Usage<Own, Common>,
  work: Work<Options<Own, Common>>,
) => Promise<void> = start

/** Like `runCommand`, but also reads the inventory, with the vars of these roles. */
export const runPlaybook = <const Own extends Flags = NoFlags, Common extends CommonFlag = CommonFlag>(
  playbook: Playbook<Own, Common>,
  roles: readonly Role[],
  work: (input: PlaybookInput<Options<Own, Common>>) => Promise<number>,
): Promise<void> =>
  start(playbook, async (options) => withInventory(await findInventory(playbook, options), options, roles, work))

// zx may precede the playbook in argv
const ownArguments = (): readonly string[] =>
  process.argv.slice(Math.max(playbookAt(process.argv.slice(1), process.cwd()), 0) + 2)

/** The first argument when a shell requests completions. */
export const COMPLETE = '--complete'

const printCompletions = async (usage: Usage, words: readonly string[]): Promise<void> => {
  const { hosts, groups } = namesIn(join(projectRoot, 'inventory.yaml'))
  const names = { limit: () => [...hosts, ...groups], roles: roleNames, HOST: () => hosts, ...usage.names }
  const next = await completions(usage, words, names).catch(() => [])
  process.stdout.write(next.map((one) => `${one}\n`).join(''))
}

export const version = (): string => JSON.parse(readFileSync(join(caravanRoot, 'package.json'), 'utf8')).version

export const versionLine = (): string => `caravan ${version()}\n`

/** The paths for an inventory. Default: the project's inventory.yaml. */
export const inventoryPaths = (inventory = join(projectRoot, 'inventory.yaml')): InventoryPaths => ({
  dir: clusterDir(join(projectRoot, '.caravan'), clusterNameIn(inventory)),
  inventory,
})

/** Finds the inventory for the command line. `--lab` boots the lab and uses its machines as hosts. */
export const findInventory = async (
  { lab, leaveOff }: Pick<Playbook, 'lab' | 'leaveOff'>,
  options: Pick<CommonOptions, 'lab' | 'inventory'>,
): Promise<InventoryPaths> => {
  if (lab !== undefined && options.lab)
    return (await lab()).labUp({
      log: (line) => process.stderr.write(`${line}\n`),
      inventory: options.inventory,
      leaveOff,
    })
  return inventoryPaths(options.inventory)
}

type InventoryOptions = Pick<CommonOptions, 'limit' | 'vars' | 'acceptNewHostKeys' | 'json' | 'verbose' | 'diff'>

/** @throws InventoryError, or the errors of `work` */
export const withInventory = async <Given extends InventoryOptions>(
  { dir, inventory: file }: InventoryPaths,
  options: Given,
  roles: readonly Role[],
  work: (input: PlaybookInput<Given>) => Promise<number>,
): Promise<number> => {
  const atHetzner = await hostsAtHetzner(file, dir)
  const inventory = readInventory(file, {
    roles,
    roleNames: [...roleNames(), ...roles.map(({ name }) => name)],
    overrides: options.vars,
    found: atHetzner.hosts,
  })
  refuseExample(inventory)
  claimDir(dir, inventory.cluster.name)
  const hosts = selectHosts(inventory, options.limit)
  const ui = createUi({ ...options, recordDir: join(dir, 'runs') })
  if (atHetzner.warning !== undefined) ui.emit({ event: 'warning', message: atHetzner.warning })
  const { acceptNewHostKeys } = options
  const fleet = sshFleet(inventory.hosts, { dir, acceptNewHostKeys, person: ui.canAsk ? ui : undefined })
  try {
    return await work({ options, inventory, hosts, dir, fleet, ui })
  } finally {
    await ui.close()
    await fleet.close()
  }
}

/** The roles of Caravan and of the project. */
export const roleNames = (): readonly string[] =>
  [...new Set([caravanRoot, projectRoot])].flatMap((cwd) =>
    globSync('roles/*/', { cwd, exclude: cwd === caravanRoot ? ['roles/shared'] : [] }).map((path) => basename(path)),
  )

const refuseExample = ({ file, hosts }: Inventory): void => {
  if (!hosts.some(({ address }) => address === 'example.com' || address.endsWith('.example.com'))) return
  throw new InventoryError(`${file} is still the unedited example: its hosts do not exist`, {
    hint: 'npx zx playbooks/setup.mjs to make it yours, or --lab for three machines on this computer',
  })
}

/** The hosts that `--limit` selects. @throws UsageError for an unknown name, with the closest valid name. */
export const selectHosts = (inventory: Inventory, limit: readonly string[]): Inventory['hosts'] => {
  const { hosts, groups } = inventory
  if (limit.length === 0) return hosts
  const known = [...hosts.map(({ name }) => name), ...Object.keys(groups), CONTROLLER, 'all']
  // an empty pattern must not mean "all", as it would in --limit "$ONE:$OTHER"
  if (!/[^\s,:]/.test(limit.join())) throw new UsageError('--limit names no host')
  for (const name of namesInPatterns(limit)) {
    if (!known.includes(name)) throw new UsageError(`unknown host or group "${name}"${didYouMean(name, known)}`)
  }
  return hostsMatching(limit, inventory)
}
