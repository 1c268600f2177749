import { checkOptions } from '../../declare/options.ts'
import { ANY_USER, declare, pathIdentity, type Resource, type ResourceType } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { printBytes, quote } from '../../remote/shell.ts'
import { hidden, isSecret, Secret } from '../../secrets/secret.ts'
import { asActor } from '../common/actor.ts'
import { checkFilePath, checkText, declarationError } from '../common/declared.ts'
import { ANY, type PathState } from '../common/observe.ts'
import { pathProbe } from '../common/path-probe.ts'
import { beginEdit, endEdit, failWith } from '../common/replace.ts'

/** Options of `block`. */
export type BlockOptions = Readonly<{
  /** Identifies the block within the file. Letters, digits, `.`, `_` and `-`. */
  name: string
  /** The lines between the markers. A secret is never shown, but the file's own mode decides who can read it. */
  content: string | Secret
}>

export type BlockWant = Readonly<{ content: string | Secret }>

/** `body`: the bytes between the markers, as latin1. Undefined: the block is missing. */
export type BlockHave =
  | Readonly<{ kind: 'absent' }>
  | Readonly<{ kind: 'file'; body: string | undefined }>
  | Readonly<{ kind: 'unfit'; problem: string; hint: string }>

// Size limit of the whole file in bytes.
const LIMIT = 1024 * 1024
const HALF_A_BLOCK = 'its markers are not one BEGIN followed by one END'

// An id is PATH#NAME. Names contain no #.
export const pathOf = (id: string): string => id.slice(0, id.lastIndexOf('#'))
export const markers = (id: string): Readonly<{ begin: string; end: string }> => {
  const name = id.slice(id.lastIndexOf('#') + 1)
  return { begin: `# BEGIN caravan ${name}`, end: `# END caravan ${name}` }
}

export const blockType: ResourceType<BlockWant, BlockHave> = {
  name: 'block',
  ...pathProbe(
    'block',
    LIMIT,
    ({ id }) => ({ path: pathOf(id), wanted: ANY }),
    (state, { id }) => haveOf(id, state),
  ),
  diff: (want, have) => {
    if (have.kind === 'unfit') throw new ProbeError(have.problem, { hint: have.hint })
    const from = have.kind === 'absent' ? undefined : have.body
    const to = textOf(want)
    if (from === Buffer.from(to).toString('latin1')) return []
    const before = Buffer.from(from ?? '', 'latin1').toString()
    const show = isSecret(want.content) ? hidden : lines
    const change = { property: 'block', from: from === undefined ? 'absent' : show(before), to: show(to) }
    return [isSecret(want.content) ? change : { ...change, diff: { from: before, to } }]
  },
  apply: ({ id, want }) => asActor(pathOf(id), applyBlock(id, want)),
  sensitive: ({ content }) => isSecret(content),
  owners: { partOf: (id) => pathIdentity(pathOf(id)) },
  paths: { writes: (id) => [{ path: pathOf(id), becomes: 'a file', user: ANY_USER }] },
  restarts: { nonDisruptive: () => true, inputs: (id) => [pathOf(id)] },
}

/** Marked lines in a foreign file, such as /etc/hosts. The rest of the file stays. @throws DeclarationError */
export const block = (path: string, options: BlockOptions): Resource<BlockWant> => {
  checkOptions(`block ${path}`, options, { name: 'text!', content: 'content!' })
  const { name, content: given } = options
  checkFilePath('block', path)
  const resource = `block ${path}#${name}`
  if (!/^[A-Za-z0-9._-]+$/.test(name))
    throw declarationError(resource, 'its name must be letters, digits, ".", "_" and "-"')
  const content = checkText(resource, 'content', textOf({ content: given }))
  if (/^# (BEGIN|END) caravan /m.test(content))
    throw declarationError(resource, 'its content holds a line that looks like a marker')
  const whole = /(^|\n)$/.test(content) ? content : `${content}\n`
  return declare(blockType, `${path}#${name}`, {
    content: isSecret(given) ? Secret.of(resource, whole, [given]) : whole,
  })
}

const textOf = ({ content }: BlockWant): string => (isSecret(content) ? content.reveal() : content)

const haveOf = (id: string, state: PathState): BlockHave => {
  if (state.kind === 'absent') return state
  if (state.kind !== 'file') return unfit(`it is a ${state.kind}, not a file`, 'put the block where the file really is')
  if (state.size > LIMIT) return unfit('the file is over 1 MiB', 'put the block into a file of its own')
  if (state.content === undefined) return unfit('the file changed while it was read', 'run again')
  return bodyIn(state.content.toString('latin1').split('\n'), markers(id))
}

const unfit = (problem: string, hint: string): BlockHave => ({ kind: 'unfit', problem, hint })

const bodyIn = (all: readonly string[], { begin, end }: ReturnType<typeof markers>): BlockHave => {
  const first = all.indexOf(begin)
  const last = all.indexOf(end)
  if (first < 0 && last < 0) return { kind: 'file', body: undefined }
  const once = first === all.lastIndexOf(begin) && last === all.lastIndexOf(end)
  if (!once || first < 0 || last < first) return unfit(HALF_A_BLOCK, `fix the lines "${begin}" and "${end}" by hand`)
  return {
    kind: 'file',
    body: all
      .slice(first + 1, last)
      .map((line) => `${line}\n`)
      .join(''),
  }
}

const lines = (text: string): string => {
  const count = text.split('\n').length - 1
  return count === 1 ? '1 line' : `${count} lines`
}

// Locates the block on the host at apply time, because other blocks in the file may have changed since the probe.
const applyBlock = (id: string, want: BlockWant): string => {
  const { begin, end } = markers(id)
  return `
${beginEdit(pathOf(id))}
block() {
${printBytes(Buffer.from(`${begin}\n${textOf(want)}${end}\n`))}}
number() { LC_ALL=C grep -anxF -e "$1" -- "$path" | cut -d: -f1; }
if [ -z "$there" ]; then
  block >"$tmp"
  chmod ${isSecret(want.content) ? '0600' : '0644'} -- "$tmp"
else
  first=$(number ${quote(begin)}) last=$(number ${quote(end)})
  case "$first/$last" in
    /) { cat -- "$path"; [ ! -s "$path" ] || [ "$(tail -c 1 -- "$path" | wc -l)" -eq 1 ] || echo; block; } >"$tmp" ;;
    /* | */ | *[!0-9/]*) ${failWith(HALF_A_BLOCK)} ;;
    *)
      [ "$first" -lt "$last" ] || ${failWith(HALF_A_BLOCK)}
      { head -n $((first - 1)) -- "$path"; block; tail -n +$((last + 1)) -- "$path"; } >"$tmp"
      ;;
  esac
fi
${endEdit(pathOf(id))}`
}
