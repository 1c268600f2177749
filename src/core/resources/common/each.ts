import { type Purpose, type Resource, type ResourceType, Unknown } from '../../declare/resource.ts'
import { compose, hoistFunctions, hostFunctions, sequence } from '../../local/host-script.ts'
import { quote, unseenShell } from '../../remote/shell.ts'
import { stretching } from '../../remote/time-limits.ts'
import { unexpectedOutput } from './observe.ts'

const sh = hostFunctions('resources/common/each.sh')

const TAKE_FUNCTIONS = 'eval "$caravan_functions"; unset caravan_functions'

/** `known`: its output while a condition of the shell holds. The script then does not run. */
type Script = Readonly<{ text: string; known?: Readonly<{ condition: string; output: string }> }>

const unlessKnown = ({ known }: Script, observing: string): string => {
  if (known === undefined) return observing
  const line = `${Buffer.from(`${known.output}  0`).toString('base64')} `
  return compose`if ${known.condition}; then echo ${quote(line)}; else ${observing}\nfi`
}

/** Each script has its own shell, so the functions are sent once and passed on in the environment. */
const observeEach = (scripts: readonly Script[]): string => {
  const observe = (script: Script, text = script.text) =>
    unlessKnown(script, `${sh.call('observe_with')} ${unseenShell(stretching() + text)}`)
  const { functions, bodies } = hoistFunctions(scripts.map(({ text }) => text))
  if (functions === '' || scripts.length === 1) return sequence(...scripts.map((script) => observe(script)))
  return sequence(
    `export caravan_functions=${quote(functions)}`,
    ...scripts.map((script, index) => observe(script, `${TAKE_FUNCTIONS}\n${bodies[index]}`)),
  )
}

const observeInSubshells = (scripts: readonly string[]): string =>
  sequence(
    ...scripts.flatMap((script) => [
      compose`caravan_probe() {\n${script}\n}`,
      sh.call('observe_function', 'caravan_probe'),
    ]),
  )

const probeWith =
  <Given>(observe: (scripts: readonly Given[]) => string) =>
  <Want, Have>(
    type: string,
    scriptOf: (id: string, want: Want, purpose?: Purpose) => Given,
    haveOf: (output: string, resource: Resource<Want>) => Have | Unknown,
  ): Pick<ResourceType<Want, Have>, 'probe' | 'parse'> => ({
    probe: (all, purpose) => observe(all.map(({ id, want }) => scriptOf(id, want, purpose))),
    parse: (output, all) => {
      const lines = output.split('\n')
      if (lines.length !== all.length + 1) unexpectedOutput(type, output)
      return all.map((resource, index) => {
        const line = lines[index] ?? ''
        const [, ...parts] = /^([\w+/=]+) ([\w+/=]*)$/.exec(line) ?? unexpectedOutput(type, line)
        const [text = '', complaint] = parts.map((part) => Buffer.from(part, 'base64').toString())
        const status = / *\d+$/.test(text.slice(-3))
          ? Number(text.slice(-3))
          : unexpectedOutput(type, 'too much output')
        if (status === 0) return haveOf(text.slice(0, -3), resource)
        return new Unknown(status === 124 ? 'its probe took over 60 s' : complaint || `its probe exited with ${status}`)
      })
    },
  })

/**
 * The probe for a type that observes each resource with a script of its own, for at most 60 s. A script that fails
 * makes the state unknown, with its last line on stderr as the reason.
 */
export const eachProbe = probeWith((scripts: readonly (string | Script)[]) =>
  observeEach(scripts.map((script) => (typeof script === 'string' ? { text: script } : script))),
)

/** Like `eachProbe`, for scripts that only read a regular file. They need no shell and no time limit of their own. */
export const fileProbe = probeWith(observeInSubshells)

type Probe<Want, Have> = Pick<ResourceType<Want, Have>, 'probe' | 'parse'>

/**
 * Observes the resources with the same key together. `ofGroups` gets each group as a resource whose id is that key and
 * whose want lists the members. It returns their states in that order.
 */
export const groupProbe = <Want, Have>(
  keyOf: (id: string, want: Want) => string,
  ofGroups: Probe<readonly Resource<Want>[], readonly (Have | Unknown)[]>,
): Probe<Want, Have> => {
  const groupsOf = (all: readonly Resource<Want>[]) =>
    [...Map.groupBy(all, ({ id, want }) => keyOf(id, want))].map(
      ([id, want]) => ({ id, want }) as unknown as Resource<readonly Resource<Want>[]>,
    )
  return {
    probe: (all) => ofGroups.probe(groupsOf(all)),
    parse: (output, all) => {
      const groups = groupsOf(all)
      const found = ofGroups.parse(output, groups)
      const haves = new Map(
        groups.flatMap(({ want: members }, index) => {
          const states = found[index] as readonly (Have | Unknown)[] | Unknown
          return members.map((member, at) => [member, Unknown.is(states) ? states : states[at]] as const)
        }),
      )
      return all.map((resource) => haves.get(resource) as Have | Unknown)
    },
  }
}
