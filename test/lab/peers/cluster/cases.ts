/** The cluster. The peers check a part of what Caravan checks. */
import { labPath } from '../../../../lab/config.ts'
import { labInventory } from '../../machines.ts'
import { type Case, installPython, newMachines, onAll } from '../case.ts'
import { statesOf } from './state.ts'

/** No service restarts on it. */
const FILE = '/etc/modules-load.d/caravan-overlay.conf'

const caseOf = (title: string, roles: readonly string[], before: () => Promise<unknown>, proof = ':'): Case => ({
  title,
  open: async (converge, room) => {
    const words = ['dist/playbooks/site.mjs', ...roles.flatMap((role) => ['--roles', role])]
    const files = { inventory: labInventory(), identity: labPath('age-identity.txt'), peers: import.meta.dirname }
    const site = { ...files, words, inStep: false, vars: [] }
    await installPython()
    // Caravan makes the state that the peers are given
    await converge('Caravan', site)
    const vars = await statesOf(roles, room)
    console.error(`${title}: the peers check ${vars.flatMap(Object.values).flat().length} things`)
    return { ...site, vars }
  },
  before: (site) => before().then(() => site),
  prove: () => onAll(`test -s ${FILE}\n${proof}`),
})

export const packages = []

/** Without `roles`, Caravan runs all. */
export const cases = (roles: readonly string[]): Readonly<Record<string, Case>> => ({
  same: caseOf('no change', roles, async () => {}),
  changed: caseOf('one file changed', roles, () => onAll(`: >${FILE}`)),
  // the peers have no modules that form a cluster
  first: caseOf(
    'first run, three roles',
    ['base', 'firewall', 'docker'],
    newMachines,
    'docker info; nft list table inet caravan',
  ),
})
