/** Declares the programs that tests start. A test is skipped when one of them is missing. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext, type TestFn } from 'ava'
import { allowedBy, locate, PATH, type Program } from './known.ts'

process.env.PATH = PATH

/** Set by `.ci/declared-only`, where a program starts only while this directory has its file `PID.PROGRAM`. */
const DECLARED = process.env.CARAVAN_DECLARED

/** @throws Error in CI, which skips nothing. */
const hasAll = (names: readonly Program[]): boolean => {
  const missing = names.filter((name) => locate(name) === undefined)
  if (missing.length > 0 && DECLARED !== undefined) throw new Error(`missing programs: ${missing.join(', ')}`)
  return missing.length === 0
}

/** Lets this process and its children start the programs. @returns an undo function */
const allow = (names: readonly Program[]): (() => void) => {
  if (DECLARED === undefined) return () => {}
  const files = allowedBy(names).map((name) => join(DECLARED, `${process.pid}.${name}`))
  const added = files.filter((file) => !existsSync(file))
  for (const file of added) writeFileSync(file, '')
  return () => {
    for (const file of added) rmSync(file, { force: true })
  }
}

type Declare = (title: string, run: (t: ExecutionContext) => Promise<void> | void) => void

/** For one test: `needs('age')('title', async (t) => …)`, or `needs('age').serial(…)`. */
export const needs = (...names: readonly Program[]): Declare & Readonly<{ serial: Declare }> => {
  const through =
    (declare: Declare): Declare =>
    (title, run) => {
      if (!hasAll(names)) return test.skip(title, run)
      if (DECLARED === undefined) return declare(title, run)
      // serial, so that no other test of the file can use its programs
      test.serial(title, (t) => {
        t.teardown(allow(names))
        return run(t)
      })
    }
  return Object.assign(through(test), { serial: through(test.serial) })
}

/** For all tests and hooks of a file: `const test = fileNeeds('sshd')`, in place of the import from ava. */
export const fileNeeds = (...names: readonly Program[]): TestFn => {
  if (!hasAll(names)) return Object.assign(test.skip.bind(test), test, { serial: test.skip })
  process.once('exit', allow(names))
  return test
}
