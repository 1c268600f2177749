import { createHash } from 'node:crypto'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { caravanRoot, projectRoot } from '../local/project.ts'

/** A project's template overrides Caravan's template with the same name. */
export const templatePath = (name: string): string => {
  const own = join(projectRoot, 'templates', name)
  return existsSync(own) ? own : join(caravanRoot, 'templates', name)
}

export type OwnTemplate = Readonly<{
  /** Such as `consul/consul.hcl.ejs`. */
  name: string
  /** Whether Caravan's template has changed since it was copied. Undefined: the copy does not record its origin. */
  isBehind: boolean | undefined
}>

/** The project's templates that override Caravan's, and whether each is out of date. */
export const ownTemplates = (project = projectRoot, caravan = caravanRoot): readonly OwnTemplate[] =>
  project === caravan
    ? []
    : globSync('**/*.ejs', { cwd: join(project, 'templates') })
        .sort()
        .filter((name) => existsSync(join(caravan, 'templates', name)))
        .map((name) => {
          const madeFrom = MADE_FROM.exec(readFileSync(join(project, 'templates', name), 'utf8'))?.[1]
          const theirs = readFileSync(join(caravan, 'templates', name), 'utf8')
          return { name, isBehind: madeFrom === undefined ? undefined : madeFrom !== digestOf(theirs) }
        })

const MADE_FROM = /^<%# made from that of Caravan, sha256 ([0-9a-f]{16}) -%>\n/

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)

/** A project's copy of a template. Its first line records the original's digest and renders as nothing. */
export const madeFrom = (text: string, original = text): string =>
  `<%# made from that of Caravan, sha256 ${digestOf(original)} -%>\n${text.replace(MADE_FROM, '')}`
