/** The privileges of a MariaDB user. Source: "GRANT" and "SHOW GRANTS" of its manual */
import { declarationError } from '../common/declared.ts'
import { checkName } from './declared.ts'
import { identifier } from './mariadb-client.ts'

/** Privileges by their scope, both as SHOW GRANTS writes them, such as `SELECT` on `` `shop`.* ``. */
export type Grants = Readonly<Record<string, readonly string[]>>

const ALL = 'ALL PRIVILEGES'
const GRANT_OPTION = 'GRANT OPTION'

/** The names that SHOW GRANTS has for others. */
const ALIASES: Readonly<Record<string, string>> = {
  ALL,
  GRANT: GRANT_OPTION,
  'REPLICATION CLIENT': 'BINLOG MONITOR',
  'REPLICATION REPLICA': 'REPLICATION SLAVE',
  'REPLICA MONITOR': 'SLAVE MONITOR',
}

/** @throws DeclarationError */
export const checkGrants = (resource: string, privileges: Grants): Grants =>
  Object.fromEntries(
    Object.entries(privileges).map(([scope, given]) => {
      const [, database, table] = /^(.+)\.([^.]+)$/.exec(scope) ?? []
      const isList = Array.isArray(given) && given.every((name) => /^[a-z]+( [a-z_]+)*$/i.test(name))
      if (database === undefined || table === undefined || !isList)
        throw declarationError(
          resource,
          `its privileges on "${scope}" are not valid`,
          "write them as { 'shop.*': ['SELECT', 'INSERT'] }",
        )
      const parts = [database, table].map((part) => (part === '*' ? part : identifier(checkName(resource, part, 64))))
      const names = given.map((name) => ALIASES[name.toUpperCase()] ?? name.toUpperCase())
      const isNeeded = (name: string) =>
        name !== 'USAGE' && ([ALL, GRANT_OPTION].includes(name) || !names.includes(ALL))
      return [parts.join('.'), names.filter(isNeeded)]
    }),
  )

const GRANT = /^GRANT ((?:[^`]|`[^`]*`)+?) ON ((?:\*|(?:`[^`]*`)+)\.(?:\*|(?:`[^`]*`)+)) TO (.*)/

/** Reads the lines of SHOW GRANTS. Roles, proxies and routines are left out. */
export const parseGrants = (lines: readonly string[]): Grants =>
  Object.fromEntries(
    lines.flatMap((line) => {
      const [, names = '', scope, rest = ''] = GRANT.exec(line) ?? []
      if (scope === undefined) return []
      // a privilege on columns has their list in parentheses
      const listed = names.match(/[A-Z][A-Z_ ]*(\((`[^`]*`|[^)])*\))?/g) ?? []
      const option = / WITH GRANT OPTION( MAX_[A-Z_]+ [\d.-]+)*$/.test(rest) ? [GRANT_OPTION] : []
      return [[scope, [...listed.filter((name) => name !== 'USAGE'), ...option]]]
    }),
  )

/** The statements that turn one user's grants into the wanted ones. A privilege that stays is never revoked. */
export const regrant = (account: string, have: Grants, want: Grants): readonly string[] =>
  Object.keys({ ...have, ...want }).flatMap((scope) => {
    const [present = [], wanted = []] = [have[scope], want[scope]]
    const isCovered = (name: string) => wanted.includes(name) || (wanted.includes(ALL) && name !== GRANT_OPTION)
    return [
      ...present.filter((name) => !isCovered(name)).map((name) => `REVOKE ${name} ON ${scope} FROM ${account};`),
      ...wanted.map((name) => `GRANT ${name} ON ${scope} TO ${account};`),
    ]
  })
