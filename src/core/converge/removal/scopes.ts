/** A host's record has one list of things for each playbook, inventory and name of the host. */
import { hostname } from 'node:os'
import { digestOf, isSameProject, type Origin } from '../checkout.ts'
import type { DeclaredThings } from '../host-record.ts'
import type { HostRun, Removing } from '../host-run.ts'

export type Scope = Omit<DeclaredThings, 'things'>

const projectsOn = ({ records: { record } }: HostRun) => (typeof record === 'string' ? [] : record.projects)

/** The lists of all projects. */
export const allScopes = (hostRun: HostRun): readonly DeclaredThings[] =>
  projectsOn(hostRun).flatMap(({ declared }) => declared)

const hasNames = (scope: DeclaredThings, { host }: HostRun, { playbook, call, inventory }: Removing): boolean =>
  scope.playbook === playbook && scope.call === call && scope.inventory === inventory && scope.host === host.name

/** The lists that may be this run's. Telling which needs git, and a run without changes does not start that. */
export const likelyScopes = (hostRun: HostRun, removing: Removing): readonly DeclaredThings[] =>
  allScopes(hostRun).filter((scope) => hasNames(scope, hostRun, removing))

const homeOf = ({ root }: Origin): string => digestOf(`${hostname()} ${root}`)

/** Without git, only its place shows that a project is the same. */
const isOfProject = ({ home }: DeclaredThings, origin: Origin): boolean =>
  home === undefined ? origin.checkout !== undefined : home === homeOf(origin)

export const newScope = ({ host }: HostRun, { playbook, call, inventory }: Removing, origin: Origin): Scope => ({
  playbook,
  ...(call !== undefined && { call }),
  inventory,
  host: host.name,
  ...(origin.checkout === undefined && { home: homeOf(origin) }),
})

/** This run's list, and the others. `former` are those of playbooks, inventories and names that the project has lost. */
export const scopesOf = (hostRun: HostRun, removing: Removing, origin: Origin) => {
  const ofProject = projectsOn(hostRun)
    .filter((project) => isSameProject(project, origin.project))
    .flatMap(({ declared }) => declared.filter((scope) => isOfProject(scope, origin)))
  const own = ofProject.findLast((scope) => hasNames(scope, hostRun, removing))
  const former = ofProject.filter((scope) => scope !== own && !removing.exists(scope))
  const all = allScopes(hostRun)
  return { own, former, others: all.filter((scope) => scope !== own && !former.includes(scope)) }
}
