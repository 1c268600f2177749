import type { Play } from '../../core/declare/play.ts'
import { UsageError } from '../../core/errors.ts'
import { homeOf } from '../../core/inventory/source.ts'
import { agesOf } from '../../core/secrets/age.ts'
import { identityPath, makeIdentity, readIdentities, recipientsOf } from '../../core/secrets/identity.ts'
import { TEACH_GIT } from '../../core/secrets/merge.ts'
import { refuseForeign, secretsPath } from '../../core/secrets/path.ts'
import { createUi } from '../../core/terminal/ui.ts'
import { unknownCommand } from '../../core/terminal/unknown-command.ts'
import { pad } from '../../core/text/layout.ts'
import { didYouMean } from '../../core/text/nearest.ts'
import { clusterNameOf } from '../shared/open-inventory.ts'
import { rekey } from '../shared/rekey.ts'
import {
  type BootLab,
  type FindLab,
  findInventory,
  inventoryPaths,
  runCommand,
  withInventory,
} from '../shared/runner.ts'
import { editFile, mergeFiles, openFile, type Paths } from '../shared/secrets-file.ts'
import { importVault } from './import.ts'
import { rotate } from './rotate.ts'

const usage = {
  playbook: 'secrets',
  summary: 'Manages secrets.age, the encrypted file of all secrets of the cluster.',
  positionals: 'init | show [NAME] | rotate [NAMES] | edit | import FILE [VAR=NAME…] | rekey | merge BASE OURS THEIRS',
  examples: [
    'init                          make the age identity that opens the file',
    'show                          the names of all secrets, and how old they are',
    'show nomad-management-token   one of them, in plain text',
    'rotate consul-gossip-key      a new value, while the cluster runs',
    'edit                          all of them, in $EDITOR',
    'import group_vars/all/vault.yml   the values of an Ansible vault',
    'rekey --recipient age1…       add a recipient',
    'rekey --remove age1…          remove this recipient',
    'merge %O %A %B                for git: see docs/secrets.md',
  ],
  common: ['inventory', 'lab', 'yes', 'json', 'diff', 'forks', 'lockWait', 'vars', 'acceptNewHostKeys'],
  flags: {
    all: { type: 'boolean', summary: 'rotate: all secrets that roles use' },
    vaultPasswordFile: { type: 'string', value: 'PATH', summary: 'import: a file with the password of the vault' },
    recipient: {
      type: 'string',
      value: 'AGE1…',
      summary: 'rekey: a recipient to add (several times)',
      repeatable: true,
    },
    remove: {
      type: 'string',
      value: 'AGE1…',
      summary: 'rekey: a recipient to remove (several times)',
      repeatable: true,
    },
  },
} as const

/** Loads the plays and the lab, which only `rotate` and `import` need. */
export type LoadSite = () => Promise<Readonly<{ plays: readonly Play[]; lab: BootLab }>>

/** The playbook `secrets`. Except for `rotate`, it contacts no host and reads only the inventory's cluster name. */
export const secretsCommand = (findLab: FindLab, loadSite: LoadSite): Promise<void> =>
  runCommand({ ...usage, lab: findLab }, async (options) => {
    const [command, ...names] = options.positionals
    if (command === 'rotate') {
      const { plays, lab } = await loadSite()
      const roles = plays.map(({ role }) => role)
      const whole = { ...options, limit: [], roles: [], check: false }
      return withInventory(await findInventory({ lab }, options), whole, roles, (input) =>
        rotate({ names, all: options.all }, plays, input),
      )
    }
    const lab = options.lab ? (await findLab()).labDir() : undefined
    const { inventory } = inventoryPaths(options.inventory)
    // git merges while the inventory may have conflicts too
    const cluster =
      lab === undefined && command !== 'merge' && command !== 'init'
        ? await clusterNameOf(inventory, options.vaultPasswordFile)
        : undefined
    const place = { file: secretsPath(lab ?? homeOf(inventory), cluster), cluster, identity: identityPath(lab) }
    if (options.positionals.join(' ') === 'rekey') return rekeyFile(place, options)
    const [file, ...chosen] = names
    if (command === 'import' && file !== undefined) {
      const roles = (await loadSite()).plays.map(({ role }) => role)
      if (lab !== undefined && (await readIdentities(place.identity)) === undefined) await makeIdentity(place.identity)
      const { vaultPasswordFile: passwordFile, yes } = options
      for (const line of await importVault(place, { file, chosen, passwordFile, yes, roles })) print(line)
      return 0
    }
    await perform(options.positionals, place)
    return 0
  })

const rekeyFile = async (
  place: Paths,
  options: Readonly<{ recipient: readonly string[]; remove: readonly string[]; yes: boolean; json: boolean }>,
): Promise<number> => {
  const ui = createUi({ json: options.json, verbose: false, diff: false })
  try {
    const { recipient: add, remove, yes } = options
    return await rekey(place, await openOwn(place), { add, remove, yes }, ui)
  } finally {
    await ui.close()
  }
}

const perform = (words: readonly string[], place: Paths): Promise<void> => {
  const [command = '', ...rest] = words
  if (command === 'show' && rest.length <= 1) return show(place, rest[0])
  if (command === 'init' && rest.length === 0) return init(place)
  if (command === 'edit' && rest.length === 0) return edit(place)
  if (command === 'merge' && rest.length === 3) return mergeFiles(place.identity, ...(rest as [string, string, string]))
  throw unknownCommand(words, ['init', 'show', 'rotate', 'edit', 'import', 'rekey', 'merge'], usage.positionals)
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)

const init = async ({ identity }: Paths): Promise<void> => {
  const known = await readIdentities(identity)
  const [recipient] = known === undefined ? [await makeIdentity(identity)] : await recipientsOf(known)
  print(`${known === undefined ? 'made' : 'there is'} ${identity}, whose public key is ${recipient}`)
  print('Keep a copy outside of this computer. Without it, secrets.age cannot be opened.')
  print(`In each clone, let git merge secrets.age: ${TEACH_GIT}`)
}

/** Rejects the file of another cluster. `edit` skips this check, so that a cluster can be renamed. */
const openOwn = async (place: Paths): ReturnType<typeof openFile> => {
  const opened = await openFile(place)
  refuseForeign(place.file, opened.store, place.cluster)
  return opened
}

const show = async (place: Paths, name: string | undefined): Promise<void> => {
  const { store } = await openOwn(place)
  const { secrets } = store
  if (name === undefined) {
    const wide = Math.max(0, ...Object.keys(secrets).map(({ length }) => length))
    for (const age of agesOf(store)) print(`${pad(age.name, wide)}  ${age.text}`)
    return
  }
  const value = secrets[name]
  if (value === undefined) throw new UsageError(`no secret "${name}"${didYouMean(name, Object.keys(secrets))}`)
  print(typeof value === 'string' ? value : `${value.certificate}${value.key}`.trimEnd())
}

const edit = async (place: Paths): Promise<void> =>
  print((await editFile(place)) ? `${place.file} is written` : 'nothing was changed')
