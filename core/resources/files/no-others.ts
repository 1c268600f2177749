import { z } from 'zod'
import type { Resource } from '../../declare/resource.ts'
import { quote } from '../../remote/shell.ts'
import { checkPath } from '../common/declared.ts'
import { type PreconditionOptions, precondition } from '../run/precondition.ts'

/** The var `keep` of a role: what others wrote for its program, and what is right all the same. */
export const keptFiles = z
  .array(z.string().regex(/^[A-Za-z0-9_.@+-]+$/, 'must be the name of a file, without its directory'))
  .default([])
  .meta({
    description: 'Foreign files to keep in its configuration directory or unit drop-ins, such as override.conf',
  })

/** Who reads a directory, and whose files may stand in it. */
export type NoOthersOptions = Readonly<{
  /** The role of the program; its var `keep` lets files stay. */
  role: string
  /** How the names of the files end that the program reads, such as `['.hcl', '.json']`. */
  endings: readonly string[]
  /** Paths of the files that roles put there, and of those that stay. */
  except: readonly string[]
}>

/** Rejects foreign files in a directory that a program reads as a whole: they may override ours. */
export const noOthersIn = (
  directory: string,
  { role, endings, except }: NoOthersOptions,
): Resource<PreconditionOptions> => {
  checkPath('precondition', directory)
  const read = endings.map((ending) => `-name ${quote(`*${ending}`)}`).join(' -o ')
  const known = except.map((path) => `! -path ${quote(path)}`).join(' ')
  return precondition(`no files of others in ${directory}`, {
    check: `found=$(find ${quote(directory)} -maxdepth 1 ! -type d \\( ${read} \\) ${known} 2>/dev/null | sort)
[ -z "$found" ] || { printf '%s\\n' "$found" | sed 's/$/ is not of Caravan, and ${role} reads it too/'; exit 1; }`,
    hint: `move it away, or keep it: vars: { ${role}: { keep: [NAME] } }`,
  })
}
