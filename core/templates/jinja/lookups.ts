/** The lookups that only read this computer. Source: Ansible's plugins/lookup/{env,file,template}.py */
import { isUtf8 } from 'node:buffer'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { CaravanError } from '../../errors.ts'
import { projectRoot } from '../../local/project.ts'
import { Secret } from '../../secrets/secret.ts'
import { HIDDEN_REASON, readTemplateText, type TemplateText } from '../template-path.ts'
import { stripped } from './methods.ts'
import { asDict, asText, isTrue, plain } from './python.ts'
import { entryOf, passing, type Table } from './signature.ts'
import { shortName } from './tests.ts'
import type { Source } from './tree.ts'
import {
  type Callable,
  fail,
  Hidden,
  hide,
  JinjaError,
  Missing,
  mapScalars,
  orFailed,
  type Scope,
  type Value,
  withSecrets,
} from './values.ts'

/** `role`: the directory of the role whose template is rendered. */
type Caller = Readonly<{ scope: Scope; role: string | undefined; render: (source: Source, scope: Scope) => Value }>

const PUBLIC_VARIABLES = ['HOME', 'USER', 'LOGNAME', 'PWD']
const PUBLIC_FILE = /\.(pub|crt)$/
/** Such text stays a secret even with `public=true`. */
const SECRET_TEXT = /PRIVATE KEY|AGE-SECRET-KEY-|:\/\/[^\s/:@]*:[^\s/@]+@/

const asSecret = (name: string, value: Value): Value =>
  mapScalars(value, (scalar) => {
    const [content, parts] = scalar instanceof Hidden ? [scalar.value, scalar.secrets] : [scalar, []]
    return content instanceof Object || content === ''
      ? scalar
      : hide(content, [Secret.of(name, String(content)), ...parts])
  })

/** The only error that `errors='ignore'` hides, because Ansible may succeed where Caravan refuses. */
class NoSuchFile extends JinjaError {}

const basesOf = ({ scope, role }: Caller): readonly string[] =>
  [role, scope('role_path'), projectRoot, join(projectRoot, 'playbooks')].filter((base) => typeof base === 'string')

const pathOf = (term: Value, folder: string, caller: Caller): string => {
  if (typeof term !== 'string')
    return fail('the name of a file must be plain text, so a lookup in it needs public=true')
  const name = term.replace(/^~(?=\/)/, homedir)
  const path = basesOf(caller)
    .flatMap((base) => [resolve(base, folder, name), resolve(base, name)])
    .find(existsSync)
  if (path === undefined) throw new NoSuchFile(`the file ${term} is neither in the role nor in the project`)
  return path
}

const textAt = (path: string): TemplateText => {
  try {
    return readTemplateText(path, (content) => (isUtf8(content) ? content.toString() : fail('it is not UTF-8')))
  } catch (error) {
    if (error instanceof CaravanError) throw error
    return fail(`${path} is not a readable text in UTF-8`)
  }
}

const rendered = (path: string, vars: Value, caller: Caller): Value => {
  let hasVault = false
  const read = (file: string): string => {
    const { text, isEncrypted } = textAt(file)
    hasVault ||= isEncrypted
    return text
  }
  const directories = [dirname(path), ...basesOf(caller).flatMap((base) => [join(base, 'templates'), base])]
  const source: Source = {
    text: read(path),
    placeOf: (line) => `${path}:${line}`,
    files: { directories, read, role: caller.role },
  }
  const added = new Map([...asDict(vars)].map(([name, value]) => [plain(name), value]))
  const result = orFailed(() =>
    caller.render(source, (name) => (added.has(name) ? added.get(name) : caller.scope(name))),
  )
  if (!hasVault) return result
  return result instanceof Missing && result.error instanceof JinjaError
    ? fail(`${path}: ${HIDDEN_REASON}`)
    : asSecret(path, result)
}

const pluginsFor = (caller: Caller): Table => ({
  env: passing('term default? public?', (term, otherwise = '', isPublic = false) => {
    const [name = ''] = asText(term).trim().split(/\s/)
    if (!Object.hasOwn(process.env, name)) return otherwise
    const value = process.env[name] ?? ''
    const isShown = isTrue(isPublic) || PUBLIC_VARIABLES.includes(name)
    return !isShown || SECRET_TEXT.test(value) ? asSecret('of the environment', value) : value
  }),
  file: passing('term lstrip? rstrip? public?', (term, isLeft = false, isRight = true, isPublic = false) => {
    const path = pathOf(term, 'files', caller)
    const { text, isEncrypted } = textAt(path)
    const content = stripped(text, isTrue(isLeft), isTrue(isRight))
    const isShown = isTrue(isPublic) || PUBLIC_FILE.test(path)
    return !isShown || isEncrypted || SECRET_TEXT.test(text) ? asSecret(path, content) : content
  }),
  // Ansible 2.19 ignores convert_data
  template: passing('term template_vars? convert_data?', (term, vars = new Map()) =>
    rendered(pathOf(term, 'templates', caller), vars, caller),
  ),
})

const asOne = (results: Value[]): Value => {
  if (results.length === 1) return results[0] as Value
  const areTexts = results.length > 0 && results.every((result) => typeof plain(result) === 'string')
  return areTexts ? withSecrets(results, (texts) => texts.join(',')) : results
}

const lookup =
  (caller: Caller, isQuery: boolean): Callable =>
  ([name, ...terms], named) => {
    if (typeof name !== 'string') return fail('the name of a lookup must be plain text')
    const plugin =
      entryOf(pluginsFor(caller), shortName(name)) ??
      fail(`the lookup ${name} is not supported: only env, file and template are`)
    const missing = terms.find((term) => term instanceof Missing)
    if (missing !== undefined) return missing
    const { wantlist = false, errors = 'strict', ...options } = Object.fromEntries(named)
    const isList = isQuery || isTrue(wantlist)
    try {
      const results = terms.map((term) => plugin([term], new Map(Object.entries(options))))
      return isList ? results : asOne(results)
    } catch (error) {
      if (error instanceof NoSuchFile && (errors === 'ignore' || errors === 'warn')) return isList ? [] : null
      throw error
    }
  }

export const lookupNamed = (name: string, caller: Caller): Callable | undefined =>
  ['lookup', 'query', 'q'].includes(name) ? lookup(caller, name !== 'lookup') : undefined
