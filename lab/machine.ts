/** Power control and readiness checks for a lab machine. */
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { caravanRoot } from '../core/local/project.ts'
import { CONTROLLER_LINK, labDir, type Node, PREFIX, PRIVATE, PUBLIC, ROUTER } from './config.ts'
import { machinePath, makeDisk, rootfsOf } from './disk.ts'
import { LabError } from './errors.ts'
import { daemonPid, startDaemon, waitFor } from './processes.ts'
import { greets } from './reachable.ts'
import { attempt } from './shell.ts'
import { ssh } from './ssh.ts'

const script = join(caravanRoot, 'lab/machine.sh')
const supervisor = (node: Node) => join('machines', node.name, 'supervisor')

export const isOn = (node: Node): boolean => daemonPid(supervisor(node)) !== undefined

/** Starts a machine without waiting for its boot. @param keys additional public keys for root */
export const turnOn = async (node: Node, rootfs: string, keys: readonly string[] = []): Promise<void> => {
  if (isOn(node)) return
  if (!(await rootfsOf(node))) await makeDisk(node, rootfs, keys)
  const below = await rootfsOf(node)
  if (!existsSync(below)) {
    throw new LabError(`lab: ${node.name}: the base image of its disk is gone: ${below}`, {
      hint: `npx zx playbooks/lab.mjs reset ${node.name}`,
    })
  }
  await startDaemon(supervisor(node), ['sh', script, 'run'], await settings(node))
}

/** Shuts a machine down cleanly. Cuts its power after 30 s. */
export const turnOff = async (node: Node): Promise<void> => {
  const pid = daemonPid(supervisor(node))
  if (pid) {
    process.kill(pid, 'SIGTERM')
    if (await waitFor(() => !isOn(node), 30)) return
  }
  await pullPlug(node)
}

/** Cuts a machine's power, and cleans up after a killed supervisor. */
export const pullPlug = async (node: Node): Promise<void> => {
  const settled = await settings(node)
  await attempt(['env', ...Object.entries(settled).map(([key, value]) => `${key}=${value}`), 'sh', script, 'clean'])
  if (!(await waitFor(() => !isOn(node), 10))) throw failed(node, 'does not stop')
}

/** Cuts the power and deletes the disk. */
export const scrap = async (node: Node): Promise<void> => {
  await pullPlug(node)
  await rm(machinePath(node), { recursive: true, force: true })
}

/** Reboots a machine as Ctrl-Alt-Delete would and waits until it is back. */
export const reboot = async (node: Node): Promise<void> => {
  const pid = daemonPid(supervisor(node))
  if (!pid) {
    throw new LabError(`lab: ${node.name} is off`, { hint: `npx zx playbooks/lab.mjs start ${node.name}` })
  }
  const before = await boots(node)
  process.kill(pid, 'SIGHUP')
  // systemd waits up to 90 s for processes that ignore SIGTERM.
  if (!(await waitFor(async () => (await boots(node)) > before, 120))) {
    throw failed(node, 'did not go down within 120 s')
  }
  await waitUntilReady(node)
}

/** Waits until SSH works and systemd has finished booting. @throws LabError after 60 s */
export const waitUntilReady = async (node: Node): Promise<void> => {
  const answered = await waitFor(async () => !isOn(node) || (await answers(node, 250)), 60)
  if (!answered || !isOn(node)) {
    throw failed(node, isOn(node) ? 'did not answer within 60 s' : 'ended')
  }
  const state = await ssh(node, 'systemctl is-system-running --wait')
  if (!/running|degraded/.test(state.stdout)) {
    throw new LabError(`lab: ${node.name} booted but ssh says: ${state.stderr.trim() || state.stdout.trim()}`)
  }
}

/** Whether sshd responds on the public address. Needs a timeout, because a booting machine drops connections. */
export const answers = (node: Node, milliseconds: number): Promise<boolean> => greets(node.address, 22, milliseconds)

const failed = (node: Node, what: string): LabError => {
  const logs = `${machinePath(node, 'console.log')} and supervisor.log beside it`
  return new LabError(`lab: ${node.name} ${what}`, { hint: `read ${logs}` })
}

const boots = async (node: Node): Promise<number> =>
  (await readFile(machinePath(node, 'boots'), 'utf8').catch(() => '')).length

const settings = async (node: Node): Promise<Record<string, string>> => ({
  PREFIX,
  NAME: node.name,
  DIR: machinePath(node),
  ROOTFS: await rootfsOf(node),
  LAB: labDir(),
  LINK: CONTROLLER_LINK,
  ROUTER,
  GATEWAY: PUBLIC.gateway,
  ADDRESS: node.address,
  PUBLIC_MAC: node.publicMac,
  PRIVATE_GATEWAY: PRIVATE.gateway,
  PRIVATE_IP: node.privateIp,
  PRIVATE_MTU: String(PRIVATE.mtu),
  PRIVATE_MAC: node.privateMac,
})
