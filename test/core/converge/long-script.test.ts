import { existsSync, readFileSync } from 'node:fs'
import test from 'ava'
import { broken, note, toyHost, toyRun } from './toy.ts'

/** Together they are much longer than a block. */
const longNotes = (dir: string, name: string) =>
  Array.from({ length: 20 }, (_, index) => note(`${dir}/${name}${index}`, 'x'.repeat(100_000)))

test('stops a long apply at its failure, and gives no fragment the rest of the script as input', async (t) => {
  const host = toyHost(t)
  const { dir } = host
  const failing = broken('reader', `cat >${dir}/input; echo 'no luck'; false`)
  const ran = await toyRun([host], { app: () => [...longNotes(dir, 'before'), failing, ...longNotes(dir, 'after')] })
  t.is(ran.exit, 1)
  t.regex(ran.errors.join(), /no luck/)
  t.deepEqual([existsSync(`${dir}/before19`), existsSync(`${dir}/after0`)], [true, false])
  t.is(readFileSync(`${dir}/input`, 'utf8'), '')
})

test('applies a long script in a shell that does not grow with it', async (t) => {
  const kibOf = async (names: readonly string[]) => {
    const host = toyHost(t)
    const measuring = broken('size', `awk '/^VmRSS/ { print $2 }' /proc/$$/status >${host.dir}/size`)
    await toyRun([host], { app: () => [...names.flatMap((name) => longNotes(host.dir, name)), measuring] })
    return Number(readFileSync(`${host.dir}/size`, 'utf8'))
  }
  const [short, long] = [await kibOf(['a']), await kibOf(['a', 'b', 'c', 'd'])]
  t.true(long - short < 2000, `${short} KiB, and then ${long}`)
})
