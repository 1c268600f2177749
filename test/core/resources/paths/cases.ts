/** A declaration for each way in which a type writes a path, reads one, or stores a secret. The keys are its source. */

import { volumeDirectory } from '../../../../roles/storage/resource/volume-directory.ts'
import { download } from '../../../../src/ansible/tasks/download.ts'
import { replace } from '../../../../src/ansible/tasks/replace.ts'
import * as c from '../../../../src/core/index.ts'
import { authority as ca } from '../../../../src/testing/authority.ts'
import { CHOSEN } from '../writers.ts'

export type Declare = (path: string) => c.Resource | readonly c.Resource[]

type Cases = Readonly<{
  writes?: readonly Declare[]
  /** A user's plain file at the path is a warning. */
  reads?: readonly Declare[]
  /** The type has a checksum for the file, or does not trust it. */
  readsChecked?: readonly Declare[]
  secrets?: readonly Declare[]
}>

export const PASSWORD = 'hunter2-hunter2'
const secret = c.Secret.of('db', PASSWORD)

/** Nothing listens there. */
const URL = 'http://127.0.0.1:1'
const sha256 = '0'.repeat(64)
const source = import.meta.dirname

const chosen = (name: string): readonly Declare[] => [(path) => CHOSEN[name]?.(path, URL) ?? []]
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

type Edit = (path: string, key: string, value: string | c.Secret) => c.Resource

export const EDITS = {
  ini: (path, key, value) => c.ini(path, { section: key, settings: { [key]: value }, create: true }),
  line: (path, _, line) => c.line(path, { line, match: line === secret ? /^hunter/ : /^plain/, create: true }),
  block: (path, name, content) => c.block(path, { name, content }),
} satisfies Record<string, Edit>

export const secretEdit = (edit: Edit, path: string): c.Resource => edit(path, 'db', secret)

/** Alone, and after each type that creates the file without a secret. */
const edits = (edit: Edit): readonly Declare[] => [
  (path) => secretEdit(edit, path),
  ...Object.values(EDITS).map((first) => (path: string) => [first(path, 'web', 'plain'), secretEdit(edit, path)]),
]

const request = { url: URL, observe: '/', want: {}, apply: { method: 'PUT', path: '/' } } as const

export const CASES: Readonly<Record<string, Cases>> = {
  'src/ansible/tasks/download': { writes: [(path) => download(path, { url: URL, checksum: `sha256:${sha256}` })] },
  'src/ansible/tasks/replace': { writes: [(path) => replace(path, { regexp: 'only', by: 'not' })] },
  'src/core/resources/accounts/user': {
    writes: [(path) => c.user('shop', { home: `${path}-home`, createHome: true })],
  },
  'src/core/resources/accounts/authorized-key': {
    writes: [
      () => c.authorizedKey('ops', 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl'),
    ],
  },
  'src/core/resources/apt/apt-key': {
    writes: [(path) => c.aptKey(`${path}.gpg`, { url: URL, fingerprint: '0'.repeat(40) })],
  },
  'src/core/resources/apt/apt-repository': {
    reads: [(path) => c.aptRepository('x', { uris: [URL], suites: ['./'], key: { path } })],
  },
  'src/core/resources/apt/packages': { readsChecked: [(path) => c.packages([{ name: 'shop', path, sha256 }])] },
  'src/core/resources/artifact/artifact': { writes: chosen('artifact') },
  'src/core/resources/certificate/certificate': {
    writes: chosen('certificate'),
    secrets: [(path) => c.certificate(path, { subject: 'x', names: ['x'], ca })],
  },
  'src/core/resources/containers/compose': {
    writes: [(path) => c.compose(parentOf(path))],
    // the warning needs an observation, and so Docker
    readsChecked: [(path) => c.compose('/srv', { files: [path] }), (path) => c.compose('/srv', { envFiles: [path] })],
  },
  'src/core/resources/cron/cron': {
    secrets: [
      () => [c.cron('x', { at: '@daily', run: ':', file: 'x' }), c.cron.variable('X', { value: secret, file: 'x' })],
    ],
  },
  'src/core/resources/files/absent': { writes: chosen('absent') },
  'src/core/resources/files/block': { writes: chosen('block'), secrets: edits(EDITS.block) },
  'src/core/resources/files/directory': { writes: chosen('directory') },
  'src/core/resources/files/file': {
    writes: chosen('file, given away'),
    readsChecked: [(path) => c.file('/srv/new', { content: '', validate: 'cat "$1" x; false', siblings: [path] })],
    secrets: [
      (path) => c.file(path, { content: secret }),
      (path) => c.file(path, { content: secret, onlyCreate: true }),
      (path) => [c.file(path, { content: secret }), c.file(path, { content: secret, group: 0 })],
    ],
  },
  'src/core/resources/files/ini': { writes: chosen('ini'), secrets: edits(EDITS.ini) },
  'src/core/resources/files/json': {
    writes: chosen('json'),
    secrets: [(path) => [c.json(path, { merge: { port: 1 } }), c.json(path, { merge: { secret } })]],
  },
  'src/core/resources/files/line': { writes: chosen('line'), secrets: edits(EDITS.line) },
  'src/core/resources/files/permissions': { writes: [(path) => c.permissions(path, { owner: 'ops', mode: '0644' })] },
  'src/core/resources/files/symlink': { writes: chosen('symlink') },
  'src/core/resources/http/http': {
    // the warning needs an observation, and so an API
    readsChecked: [(tokenFile) => c.http('x', { ...request, tokenFile }), (ca) => c.http('x', { ...request, ca })],
  },
  'src/core/resources/mount/mount': {
    writes: [
      (path) => c.mount(parentOf(path), { source: 'tmpfs', fsType: 'tmpfs', options: [] }),
      (path) => c.mount('/mnt', { source: `${parentOf(path)}/tree`, fsType: 'none', options: ['bind'] }),
    ],
  },
  'src/core/resources/mount/swap': { writes: [(path) => c.swap(`${path}-swap`, { size: '1M' }).slice(0, 1)] },
  'src/core/resources/python/venv': {
    writes: [(path) => c.venv(`${path}-venv`)],
    reads: [
      (requirements) => c.venv('/opt/venv', { requirements }),
      (path) => c.venv('/opt/venv', { packages: [`-c ${path}`] }),
    ],
  },
  'src/core/resources/run/leftovers': { writes: [(path) => c.leftovers('of x', { marker: path })] },
  'src/core/resources/systemd/timer-name': {
    secrets: [() => c.timer('x', { at: 'daily', run: secret }).filter(({ type }) => /file|directory/.test(type.name))],
  },
  'src/core/resources/trees/archive': {
    writes: [(path) => c.archive(parentOf(path), { path: '/srv/a.tar' })],
    readsChecked: [(path) => c.archive('/srv/unpacked', { path, sha256 })],
  },
  'src/core/resources/trees/git': {
    writes: [(path) => c.git(`${path}-checkout`, { repo: '/srv/repo' })],
    reads: [(key) => c.git('/srv/checkout', { repo: '/srv/repo', key })],
    readsChecked: [(repo) => c.git('/srv/checkout', { repo })],
  },
  'src/core/resources/trees/tree': { writes: [(path) => c.tree(parentOf(path), { source })] },
  'roles/haproxy/resource/haproxy-config': { writes: chosen('haproxyConfig') },
  'roles/storage/resource/volume-directory': {
    writes: [(path) => volumeDirectory(`${parentOf(path)}/tree`, {}, { owner: 'ops', group: 'ops', mode: '0777' })],
  },
}

/** The sources of all other types, as patterns, by the reason why they have no case. */
export const WITHOUT_CASE: Readonly<Record<string, readonly string[]>> = {
  'it runs a script of the role': [
    'src/core/resources/run/{command,own-type,precondition,ready}',
    'src/core/converge/observe/{questions,server-health}',
    'src/ansible/tasks/inquiry',
    'roles/storage/resource/data-check',
  ],
  'its paths are fixed': [
    'src/ansible/tasks/{apt,edited-file}',
    'src/core/resources/kernel/{hostname,kernel-module,nft-table,sysctl}',
    'src/core/resources/network/netplan',
    'src/core/resources/region/{locale,timezone}',
    'src/hashicorp/agent/{agent,named,repair}',
    'src/hashicorp/nomad/network',
    'roles/haproxy/resource/certificates',
    'roles/people/resource/{accounts,login-keys,logins,tokens}',
  ],
  'it removes the things of another type, with the paths and scripts of that type': [
    'src/core/resources/apt/{keyring-things,package-type}',
    'src/core/resources/cron/cron-type',
    'src/core/resources/files/{json-things,parts,removal}',
    'src/core/resources/systemd/removal',
  ],
  'it only hashes the paths of other resources': ['src/core/resources/systemd/service'],
  'a program or an API stores its state': [
    'src/ansible/tasks/only-groups',
    'src/core/resources/accounts/group',
    'src/core/resources/apt/{debconf,security-updates}',
    'src/core/resources/databases/{mariadb-database,mariadb-user,postgres-database,postgres-grant,postgres-user}',
    'src/hashicorp/nomad/{nomad-deployment,nomad-job}',
    'src/hetzner/{deleted-server,firewall,network,placement-group,server-runs,server,volume}',
    'roles/crate/resource/{copies-elsewhere,crate-user,emptied-nodes,no-exclusion}',
    'roles/jobs/resource/{deploy-steps,has-run,inventory-job,orphans,release,variables}',
  ],
  'it has no state of its own on a host': [
    'src/ansible/tasks/{one-line,stop}',
    'src/core/converge/observe/input-links',
    'src/core/converge/removal/{look,packaged,relinked}',
    'src/core/resources/unmanaged',
    'src/commands/shared/opposite',
    'src/commands/site/recipients',
  ],
}
