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
  copiesIn(project, caravan)
    .filter(({ original }) => existsSync(original))
    .map(({ name, original, digest }) => ({
      name,
      isBehind: digest === undefined ? undefined : digest !== digestOf(readFileSync(original, 'utf8')),
    }))

/** The project's copies of templates that were removed from Caravan. Runs ignore them. */
export const unusedTemplates = (project = projectRoot, caravan = caravanRoot): readonly string[] =>
  copiesIn(project, caravan)
    .filter(({ original, digest }) => digest !== undefined && !existsSync(original))
    .map(({ name }) => name)

const copiesIn = (project: string, caravan: string) =>
  (project === caravan ? [] : globSync('**/*.ejs', { cwd: join(project, 'templates') })).sort().map((name) => ({
    name,
    original: join(caravan, 'templates', name),
    digest: MADE_FROM.exec(readFileSync(join(project, 'templates', name), 'utf8'))?.[1],
  }))

const MADE_FROM = /^<%# made from that of Caravan, sha256 ([0-9a-f]{16}) -%>\n/

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)

/** A project's copy of a template. Its first line records the original's digest and renders as nothing. */
export const madeFrom = (text: string, original = text): string =>
  `<%# made from that of Caravan, sha256 ${digestOf(original)} -%>\n${text.replace(MADE_FROM, '')}`
