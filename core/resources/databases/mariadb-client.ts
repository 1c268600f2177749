/** SQL for MariaDB. Source: mariadb(1), "Identifier Names" and "String Literals" of its manual */
import { heredoc } from '../../remote/shell.ts'

export const identifier = (name: string): string => `\`${name.replaceAll('`', '``')}\``

export const literal = (text: string): string => `'${text.replaceAll(/['\\]/g, '$&$&')}'`

// The mode decides how text and names are quoted. Root logs in through the socket, or with ~/.my.cnf.
const SESSION = "SET SESSION sql_mode = 'NO_AUTO_CREATE_USER', sql_quote_show_create = 1;"

/** A command for root, which prints rows with tabs and stops at the first error. */
export const mariadb = (sql: string): string =>
  `HOME=/root mariadb --batch --raw --skip-column-names --binary-mode --default-character-set=utf8mb4 ${heredoc(`${SESSION}\n${sql}`)}`
