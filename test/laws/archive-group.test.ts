// A case that the thorough laws draw only with some seeds.
import { needs } from '../programs/needs.ts'
import { resumes } from './resumes.ts'
import { TREES } from './trials/trees.ts'

needs('private-host', 'apt')("gives an archive's directories their new group after stat has failed", async (t) => {
  const trial = await TREES.archive.trial(t)
  await resumes(t, trial, { from: 'for the web', to: 'first' }, ({ program }) => program === 'stat')
})
