/** The record of each slow file's last whole pass, and why a file is due. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RELEASES } from '../releases/entry.ts'

/** `after` is the last release, and `hash` covers the file and its part of the product. */
export type Code = Readonly<{ after: string; hash: string }>
export type Pass = Code & Readonly<{ commit: string; seconds: number }>

const RECORD = join(import.meta.dirname, 'passes.json')

export const readPasses = (): Readonly<Record<string, Pass>> => {
  try {
    return JSON.parse(readFileSync(RECORD, 'utf8'))
  } catch (error) {
    throw new Error(`cannot read ${RECORD}: ${(error as Error).message}. After a merge, check out either side's file`)
  }
}

/** Undefined removes the former pass, because the file has failed since. */
export const recordPass = (name: string, pass: Pass | undefined): void => {
  const passes = Object.entries({ ...readPasses(), [name]: pass }).sort(([one], [other]) => one.localeCompare(other))
  writeFileSync(`${RECORD}.new`, `${JSON.stringify(Object.fromEntries(passes), undefined, 2)}\n`)
  renameSync(`${RECORD}.new`, RECORD)
}

/** Reads the working tree, so a pass still counts after its commit or a rebase. */
export const codeOf = (covers: readonly string[], cwd = '.'): Code => {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', ...covers]
  const paths = execFileSync('git', words, { cwd, encoding: 'utf8' }).split('\0').slice(0, -1)
  const hash = createHash('sha256')
  for (const path of paths.sort())
    if (existsSync(join(cwd, path))) hash.update(`\0${path}\0`).update(readFileSync(join(cwd, path)))
  return { after: RELEASES.at(-1) as string, hash: hash.digest('hex').slice(0, 16) }
}

/** The most urgent is first. */
export const REASONS = ['has not passed since the last release', 'its part has changed'] as const

export const whyDue = (pass: Pass | undefined, code: Code): (typeof REASONS)[number] | undefined => {
  if (pass?.after !== code.after) return 'has not passed since the last release'
  return pass.hash === code.hash ? undefined : 'its part has changed'
}
