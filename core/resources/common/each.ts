import { type Resource, type ResourceType, Unknown } from '../../declare/resource.ts'
import { unseenShell } from '../../remote/shell.ts'
import { unexpectedOutput } from './observe.ts'

// One line a script: its output with its status, and its last complaint.
const OBSERVE = `
observe() {
  { complaint=$({ { timeout -k 1 60 "$@"; printf '%3d' $?; } | head -c 12000000 | base64 -w 0 >&4; } 2>&1); } 4>&1
  printf ' %s\\n' "\${complaint:+$(printf %s "$complaint" | tail -n 1 | head -c 1000 | base64 -w 0)}"
}`

/**
 * The probe for a type that observes each resource with a script of its own, for at most 60 s. A script that fails
 * makes the state unknown, with its last line on stderr as the reason.
 */
export const eachProbe = <Want, Have>(
  type: string,
  scriptOf: (id: string, want: Want) => string,
  haveOf: (output: string, resource: Resource<Want>) => Have | Unknown,
): Pick<ResourceType<Want, Have>, 'probe' | 'parse'> => ({
  probe: (all) => `${OBSERVE}\n${all.map(({ id, want }) => `observe ${unseenShell(scriptOf(id, want))}`).join('')}`,
  parse: (output, all) => {
    const lines = output.split('\n')
    if (lines.length !== all.length + 1) unexpectedOutput(type, output)
    return all.map((resource, index) => {
      const line = lines[index] ?? ''
      const [, ...parts] = /^([\w+/=]+) ([\w+/=]*)$/.exec(line) ?? unexpectedOutput(type, line)
      const [text = '', complaint] = parts.map((part) => Buffer.from(part, 'base64').toString())
      const status = / *\d+$/.test(text.slice(-3)) ? Number(text.slice(-3)) : unexpectedOutput(type, 'too much output')
      if (status === 0) return haveOf(text.slice(0, -3), resource)
      return new Unknown(status === 124 ? 'its probe took over 60 s' : complaint || `its probe exited with ${status}`)
    })
  },
})
