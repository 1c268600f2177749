import { BlockList } from 'node:net'
import { CONTROLLER_LINK, PUBLIC } from './config.ts'
import { LabError } from './errors.ts'
import { run } from './shell.ts'

type Route = Readonly<{ dst: string; dev?: string }>

/** Only the public range is routed on this computer itself. @throws LabError when something else uses it */
export const checkClashes = async (): Promise<void> => {
  const routes: Route[] = JSON.parse(await run(['ip', '-json', '-4', 'route', 'show', 'table', 'all']))
  const clash = routes.find((route) => route.dev !== CONTROLLER_LINK && overlaps(route.dst, PUBLIC.network))
  if (clash) {
    const where = `${clash.dst}${clash.dev ? ` dev ${clash.dev}` : ''}`
    throw new LabError(`lab: ${PUBLIC.network} is already routed here (${where})`, {
      hint: 'change PUBLIC in lab/config.ts',
    })
  }
}

/** Whether two IPv4 ranges overlap. A default route never counts as an overlap. */
export const overlaps = (a: string, b: string): boolean => {
  if (!/^[0-9]/.test(a) || a === '0.0.0.0/0') return false
  return holds(a, b) || holds(b, a)
}

const holds = (range: string, other: string): boolean => {
  const [address = '', bits = '32'] = range.split('/')
  const block = new BlockList()
  block.addSubnet(address, Number(bits))
  return block.check(other.replace(/\/.*/, ''))
}
