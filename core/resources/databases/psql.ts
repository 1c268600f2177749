/** SQL for PostgreSQL. Source: psql(1), "Lexical Structure" of PostgreSQL's manual */
import { type OptionsOf, optional } from '../../declare/options.ts'
import { heredoc } from '../../remote/shell.ts'
import { declarationError } from '../common/declared.ts'

export const POSTGRES_SERVER = {
  /** The port of the server's socket. Default: that of the host's default cluster. */
  port: optional('number'),
}

/** Which server of the host is meant. */
export type PostgresServer = OptionsOf<typeof POSTGRES_SERVER>

export const identifier = (name: string): string => `"${name.replaceAll('"', '""')}"`

export const literal = (text: string): string => `E'${text.replaceAll(/['\\]/g, '$&$&')}'`

/** A command for the user `postgres`. It stops at the first error. */
export const psql = ({ port }: PostgresServer, sql: string): string =>
  `PGCLIENTENCODING=UTF8 psql -XAtqw -v ON_ERROR_STOP=1 -v VERBOSITY=terse${port === undefined ? '' : ` -p ${port}`} ${heredoc(sql)}`

/** The line that makes the statements after it run in a database. */
export const connect = (database: string): string =>
  `\\connect -reuse-previous=on ${identifier(`dbname='${database.replaceAll(/['\\]/g, '\\$&')}'`)}`

/** The name of a resource, with its port if it has one. @throws DeclarationError */
export const idOn = (resource: string, name: string, { port }: PostgresServer): string => {
  if (port === undefined) return name
  if (Number.isInteger(port) && port > 0 && port < 65_536) return `${name} on port ${port}`
  throw declarationError(resource, 'its port must be a whole number from 1 to 65535')
}
