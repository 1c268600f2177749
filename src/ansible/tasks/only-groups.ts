import { declare, type Resource, type ResourceType } from '../../core/declare/resource.ts'
import { named } from '../../core/declare/search-keys.ts'
import { resourcesIn } from '../../core/resources/common/neighbours.ts'
import { fromScripts } from '../../core/resources/run/own-type.ts'
import { sh } from './scripts.ts'

type Want = Readonly<{ groups: readonly string[] }>

const othersIn = ({ groups }: Want, have: readonly string[]) => have.filter((group) => !groups.includes(group))

const onlyGroupsType: ResourceType<Want, readonly string[]> = {
  ...fromScripts<Want, readonly string[]>({
    name: 'onlyGroups',
    probe: (name) => sh`id -Gn -- ${name}`,
    // the primary group is the first
    parse: (output) => output.trim().split(' ').slice(1),
    diff: (want, have) =>
      othersIn(want, have).map((group) => ({ property: 'groups', from: `in ${group}`, to: `not in ${group}` })),
    apply: (name, want, have = []) =>
      [':', ...othersIn(want, have).map((group) => sh`gpasswd -d ${name} ${group}`)].join('\n'),
  }),
  paths: {
    among: ({ id }, resources) => ({
      groups: resourcesIn(resources)
        .filter([named('user', id)])
        .flatMap(({ want }) => want.groups),
    }),
  },
}

/** Takes a user out of each group that no `user` of the host declares. */
export const onlyGroups = (name: string): Resource => declare(onlyGroupsType, name, { groups: [] })
