import { labReset } from '../../../lab/index.ts'
import { NODES, on } from '../machines.ts'
import type { Site, TOOLS } from './tools.ts'

export type Name = keyof typeof TOOLS
/** Runs a tool without timing it, and returns what it changed. */
export type Converge = (tool: Name, site: Site) => Promise<readonly string[]>

/** A row of the benchmark. */
export type Case = Readonly<{
  title: string
  /** Brings the machines to the end state, once for the row. */
  open: (converge: Converge, room: string) => Promise<Site>
  /** Prepares each timed run. */
  before: (site: Site) => Promise<Site>
  /** Rejects if the run has not reached the end state. */
  prove: (converge: Converge, tool: Name, changed: readonly string[]) => Promise<unknown>
}>

export const onAll = (script: string) => Promise.all(NODES.map((name) => on(name, script)))

/** Ansible needs it on the hosts. Its installation is not timed. */
export const installPython = () =>
  onAll('python3 -c "import apt" || { apt-get update && apt-get install -y --no-install-recommends python3-apt; }')

export const newMachines = () => labReset({ nodes: NODES.length, log: () => {} }).then(installPython)
