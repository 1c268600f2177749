/** The disks of a converged cluster, saved once. Booting them is faster than converging new machines. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { ExecutionContext } from 'ava'
import { everyNode } from '../../lab/bring-up.ts'
import { labNodes, labPath } from '../../lab/config.ts'
import { rootfsOf } from '../../lab/disk.ts'
import { labReset, labStop, labUp } from '../../lab/index.ts'
import { scrap } from '../../lab/machine.ts'
import { run } from '../../lab/shell.ts'
import { patiently, playbook } from './cluster.ts'
import { converged, inventoryText, NODES, on } from './machines.ts'

/** The disks, and the controller's files that belong to them. */
const PARTS = ['machines', 'secrets.age', 'age-identity.txt', 'versions.lock']
const SAVED = labPath('saved')
const LABEL = `${SAVED}/label`

/** The inventory has the host keys, releases and images. The date keeps certificates from expiring. */
const label = async (): Promise<string> =>
  [new Date().toDateString(), ...(await Promise.all(labNodes(NODES.length).map(rootfsOf))), inventoryText()].join('\n')

const copy = (from: string, to: string) => run(['cp', '-a', '-t', to, ...PARTS.map((part) => `${from}/${part}`)])

const save = async (t: ExecutionContext): Promise<void> => {
  await converged(t)
  for (const name of NODES) await labStop(name)
  rmSync(SAVED, { recursive: true, force: true })
  mkdirSync(SAVED)
  await copy(labPath(), SAVED)
  writeFileSync(LABEL, await label())
}

const load = async (): Promise<void> => {
  await Promise.all(everyNode.map(scrap))
  await copy(SAVED, labPath())
}

/** Replaces the machines with a healthy cluster of three that no test has used. It also replaces the lab's secrets. */
export const newCluster = async (t: ExecutionContext): Promise<void> => {
  await labReset({ nodes: NODES.length, log: t.log })
  await (existsSync(LABEL) && readFileSync(LABEL, 'utf8') === (await label()) ? load() : save(t))
  await labUp({ nodes: NODES.length, log: t.log })
  await patiently(() => playbook('status'), 180)
}

/** For `test.before`: keeps the cluster that runs, because that is faster, or else starts a new one. */
export const anyCluster = async (t: ExecutionContext): Promise<void> => {
  await labUp({ nodes: NODES.length, log: t.log })
  const states = await Promise.all(NODES.map((name) => on(name, 'systemctl is-active nomad || :')))
  if (states.some((state) => state !== 'active')) await newCluster(t)
  await converged(t)
}
