/**
 * Runs the corpus under each release, as root, and writes record.json. `CARAVAN_ENTRY=WORDS` runs only the entries whose
 * name holds these words.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { openBench, teardowns } from './bench.ts'
import { CHOSEN, CORPUS } from './corpus/index.ts'
import { RELEASES, type Release, type Result, releasesOf } from './entry.ts'
import { checkOut, filesOfInit, RECORD, readRecord, resultOf } from './history.ts'

const record = readRecord()

const resultsOf = async (release: Release): Promise<ReadonlyMap<string, Result>> => {
  const t = teardowns()
  try {
    const code = checkOut(t, release)
    record.projects[release] = filesOfInit(code)
    const bench = await openBench(t, code, record.projects[release])
    const results = new Map<string, Result>()
    for (const entry of CHOSEN.filter((candidate) => releasesOf(candidate).includes(release))) {
      const { result, output } = await bench(entry)
      results.set(entry.name, result)
      if (result.exit !== 0) console.log(`${release} exits with ${result.exit} for ${entry.name}`)
      if (result.exit !== 0 && process.env.CARAVAN_ENTRY !== undefined) console.log(output)
    }
    return results
  } finally {
    await t.run()
  }
}

const fresh = new Map(await Promise.all(RELEASES.map(async (release) => [release, await resultsOf(release)] as const)))

const results = CORPUS.map((entry) => {
  const textOf = (release: Release) =>
    JSON.stringify(fresh.get(release)?.get(entry.name) ?? resultOf(record, entry.name, release) ?? null)
  const groups = [...Map.groupBy(releasesOf(entry), textOf)].filter(([text]) => text !== 'null')
  return [entry.name, Object.fromEntries(groups.map(([text, releases]) => [releases.join(' '), JSON.parse(text)]))]
})

writeFileSync(RECORD, JSON.stringify({ projects: record.projects, results: Object.fromEntries(results) }))
execFileSync('biome', ['format', '--write', RECORD])
