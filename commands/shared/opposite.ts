import { markPath } from '../../core/declare/mark.ts'
import { declare, identityOf, pathIdentity, type Resource, writtenBy } from '../../core/declare/resource.ts'
import { quote } from '../../core/remote/shell.ts'
import { artifactNameOf } from '../../core/resources/artifact/artifact.ts'
import { STAMPS } from '../../core/resources/artifact/script.ts'
import { absent } from '../../core/resources/files/absent.ts'
import { blockType } from '../../core/resources/files/block.ts'
import type { DirectoryWant } from '../../core/resources/files/directory.ts'
import { json } from '../../core/resources/files/json.ts'
import { NFT } from '../../core/resources/kernel/nft-table.ts'
import { netplan } from '../../core/resources/network/netplan.ts'
import { command } from '../../core/resources/run/command.ts'
import { type ServiceOptions, service } from '../../core/resources/systemd/service.ts'
import { FILES_OF_STAMP } from './orphans.ts'

/** Undoes a role's resources, except packages, accounts, mounts and API resources. */
export const oppositesOf = (resources: readonly Resource[], purge: boolean): readonly Resource[] => {
  const gone = new Map(resources.toReversed().map((one) => [one, oppositeOf(one, resources, purge)]))
  return [
    ...[...gone.values()].flat(),
    ...resources.flatMap((resource) => restartsAfterRemoval(resource, resources, gone)),
  ]
}

/** Stops the same services as `oppositesOf`. Runs before their data and ownership files are deleted. */
export const endedServices = (resources: readonly Resource[]): readonly Resource[] =>
  resources.toReversed().flatMap((one) => (one.type.name === 'service' ? oppositeOf(one, resources, false) : []))

/** Recursively deletes the directories that roles declare as cluster data. */
export const withoutData = (resources: readonly Resource[]): readonly Resource[] =>
  directoriesIn(resources).flatMap(({ id, at, want }) =>
    want.purge ? [{ ...absent(id, { recursive: true }), at }] : [],
  )

/** Removes directories that are empty. */
export const withoutDirectories = (resources: readonly Resource[]): readonly Resource[] =>
  directoriesIn(resources).map(({ id, at }) => ({ ...absent(id, { unlessFull: true }), at }))

const directoriesIn = (resources: readonly Resource[]): readonly Resource<DirectoryWant>[] =>
  resources.toReversed().filter(({ type }) => type.name === 'directory')

const oppositeOf = (resource: Resource, all: readonly Resource[], purge: boolean): readonly Resource[] =>
  (OPPOSITES[resource.type.name] ?? (() => []))(resource, all, purge).map((one) => ({ ...one, at: resource.at }))

/** A file that was only created stays, because its content is not the role's. */
const withoutFiles = (resource: Resource): readonly Resource[] =>
  writtenBy(resource).flatMap(({ path, becomes, edits }) => (becomes === 'a file' && !edits ? [absent(path)] : []))

/** Indexed by resource type. Other types are not undone. */
const OPPOSITES: Readonly<
  Record<string, (resource: Resource, all: readonly Resource[], purge: boolean) => readonly Resource[]>
> = {
  aptKey: withoutFiles,
  aptRepository: withoutFiles,
  certificate: withoutFiles,
  directory: ({ id, want: { secret } }) => (secret ? [absent(id, { recursive: true })] : []),
  file: withoutFiles,
  haproxyConfig: withoutFiles,
  kernelModule: withoutFiles,
  symlink: withoutFiles,
  sysctl: withoutFiles,
  // ownership is checked here too. Purging the data also removes the cluster mark.
  agent: (resource, _, purge) => (purge ? [resource, absent(markPath(resource.id))] : [resource]),
  artifact: ({ id }) => [withoutArtifact(artifactNameOf(id))],
  block: ({ id, want: { marker } }) => [declare(blockType, id, { marker, content: undefined })],
  json: ({ id, want: { stamp, owner, group, mode } }) =>
    stamp === undefined ? [] : [json(id, { merge: {}, stamp, owner, group, mode })],
  netplan: ({ id }) => [netplan(id, { nameservers: [] })],
  nftTable: ({ id }) => [
    command(`the table ${id} is gone`, {
      after: [],
      unless: `! ${NFT} list table ${id}`,
      run: `${NFT} delete table ${id}`,
    }),
  ],
  package: ({ id, want: { hold } }) =>
    hold
      ? [
          command(`${id} is not held`, {
            unless: `! apt-mark showhold ${id} | grep -q .`,
            run: `apt-mark unhold ${id}`,
            after: [],
          }),
        ]
      : [],
  service: (resource, all) => (ends(resource, all) ? [service(resource.id, { enabled: false, running: false })] : []),
}

const inputsOf = ({ restartOn = [], reloadOn = [] }: ServiceOptions): readonly Resource[] => [...restartOn, ...reloadOn]

/** Stops services with their own unit, and HAProxy. Other services keep running with their package defaults. */
const ends = (resource: Resource, all: readonly Resource[]): boolean =>
  hasOwnUnit(resource, all) || inputsOf(resource.want).some(({ type }) => type.name === 'haproxyConfig')

const unitFile = (id: string): string => `/etc/systemd/system/${id}`

const hasOwnUnit = ({ id }: Resource, all: readonly Resource[]): boolean =>
  all.some((one) => identityOf(one) === pathIdentity(unitFile(id)))

/** Agents exit with an error, and systemd keeps a failed unit after its file is deleted. Source: systemctl(1) */
const forgotten = (id: string): Resource =>
  command(`systemd has forgotten ${id}`, {
    unless: `[ ! -e ${quote(unitFile(id))} ] && [ "$(systemctl show -p NeedDaemonReload --value ${quote(id)})" != yes ]`,
    run: `systemctl daemon-reload && { systemctl reset-failed ${quote(id)} 2>/dev/null || :; }`,
    after: [],
  })

const restartsAfterRemoval = (
  resource: Resource,
  all: readonly Resource[],
  gone: ReadonlyMap<Resource, readonly Resource[]>,
): readonly Resource[] => {
  if (resource.type.name !== 'service') return []
  if (ends(resource, all)) return hasOwnUnit(resource, all) ? [forgotten(resource.id)] : []
  const restartOn = inputsOf(resource.want).flatMap((one) =>
    (gone.get(one) ?? []).filter(({ type }) => type.restarts?.inputs),
  )
  return restartOn.length === 0 ? [] : [service(resource.id, { keep: resource.want.keep, restartOn })]
}

/** Removes all files listed in the artifact's stamp, and a prefetch that was never installed. */
const withoutArtifact = (name: string): Resource => {
  const [stamp, prefetched] = [`"${STAMPS}/${name}"`, `"${STAMPS}/.${name}.work"`]
  return command(`${name} is gone`, {
    unless: `[ ! -e ${stamp} ] && [ ! -e ${prefetched} ]`,
    run: `[ ! -e ${stamp} ] || ${FILES_OF_STAMP} ${stamp} | while IFS= read -r path; do rm -f -- "$path"; done
rm -rf ${stamp} ${prefetched}`,
    after: [],
  })
}
