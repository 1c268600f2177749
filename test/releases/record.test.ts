import { isDeepStrictEqual } from 'node:util'
import test from 'ava'
import { CORPUS } from './corpus/index.ts'
import { type Entry, releasesOf } from './entry.ts'
import { expectedOf, readRecord, resultOf } from './history.ts'

const record = readRecord()
const namesOf = (isWrong: (entry: Entry) => boolean | undefined) => CORPUS.filter(isWrong).map(({ name }) => name)

test('has a name of its own and a recorded result of each release for each entry', (t) => {
  t.is(new Set(namesOf(() => true)).size, CORPUS.length)
  const isMissing = (entry: Entry) => releasesOf(entry).some((release) => !resultOf(record, entry.name, release))
  t.deepEqual(namesOf(isMissing), [], 'run npm run test:releases')
})

test('has a release that succeeds for each entry, unless the entry is meant to fail', (t) => {
  const succeeds = (entry: Entry) => releasesOf(entry).some((release) => expectedOf(record, entry, release)?.exit === 0)
  t.deepEqual(
    namesOf((entry) => succeeds(entry) === (entry.fails ?? false)),
    [],
  )
})

test('corrects only results that differ from the right one', (t) => {
  const isNeedless = (entry: Entry) =>
    entry.corrected?.in.some((release) =>
      isDeepStrictEqual(resultOf(record, entry.name, release), expectedOf(record, entry, release)),
    )
  t.deepEqual(namesOf(isNeedless), [])
})
