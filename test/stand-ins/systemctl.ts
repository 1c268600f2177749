import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The path of the stand-in. */
export const SYSTEMCTL = join(import.meta.dirname, 'systemctl')

/** `file` is the text of the unit file. A verb such as `reload` is the unit's command for it. All else is a property. */
type Unit = Readonly<Record<string, string>>

/** Puts the stand-in into a directory for PATH, and adds these units by their full names. */
export const systemctlIn = (directory: string, units: Readonly<Record<string, Unit>> = {}) => {
  const state = join(directory, 'systemctl.units')
  mkdirSync(state, { recursive: true })
  if (!existsSync(join(directory, 'systemctl'))) copyFileSync(SYSTEMCTL, join(directory, 'systemctl'))
  for (const [name, { file = '[Unit]\n', ...properties }] of Object.entries(units)) {
    writeFileSync(join(state, name), file)
    mkdirSync(join(state, `${name}.d`), { recursive: true })
    for (const [property, value] of Object.entries(properties))
      writeFileSync(join(state, `${name}.d`, property), `${value}\n`)
  }
  const log = join(state, 'changes')
  /** The commands that changed a unit, such as `reload haproxy.service`. */
  const changes = (): readonly string[] => (existsSync(log) ? readFileSync(log, 'utf8').trimEnd().split('\n') : [])
  return { changes }
}
