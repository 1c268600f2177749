// Each law must be able to fail: these types have one fault each, which their own probes do not show.
import { defineResource } from '../../index.ts'
import { brokenLaws } from '../../testing/index.ts'
import { fileNeeds } from '../programs/needs.ts'
import { NEIGHBOURS } from './subject.ts'

const test = fileNeeds('private-host', 'apt')

const NOTE = '/srv/app/note'

/** The problems of a type that keeps a word in a file. `$word` is the declared word. */
const problemsOf = async (apply: string, { probe = `cat ${NOTE}`, sequences = 1, transitions = 0 } = {}) => {
  const note = defineResource<{ word: string }, string>({
    name: 'note',
    probe: (_, { word }) => `word=${word}; ${probe} 2>/dev/null || :`,
    parse: (output) => output.trim(),
    diff: ({ word }, have) => (have === word ? [] : [{ property: 'content', from: have, to: word }]),
    apply: (_, { word }) => `word=${word}\n${apply}`,
  })
  const trial = {
    foreign: `${NEIGHBOURS}\necho old >${NOTE}`,
    declarations: { one: [note(NOTE, { word: 'one' })], two: [note(NOTE, { word: 'two' })] },
  }
  const breaches = await brokenLaws(trial, { sequences, transitions })
  return [...new Set(breaches.map((breach) => breach.replace(/ \[.*/, '').replaceAll(/\b[0-9a-f]{12}\b/g, 'SUM')))]
}

test('frame: reports a foreign file, mode and account that the plan does not name', async (t) => {
  const apply = `echo $word >${NOTE}; chmod 600 ${NOTE}; rm -f /srv/nas/photo.jpg; sed -i /^bob:/s/sh$/false/ /etc/passwd`
  t.deepEqual((await problemsOf(apply)).sort(), [
    'frame: /srv/app/note: mode went from 644 to 600, which the plan does not name',
    'frame: /srv/nas/photo.jpg was destroyed, which the plan does not list',
    'frame: user bob: shell went from /bin/sh to /bin/false, which the plan does not name',
  ])
})

test('history: reports a stamp that stands in for the state', async (t) => {
  const apply = `echo $word | tee /var/lib/done-$word >${NOTE}`
  t.deepEqual(await problemsOf(apply, { probe: 'cat /var/lib/done-$word' }), [
    'history: /srv/app/note: content is SUM, and SUM on a new machine',
  ])
})

test('resume: reports old data that goes first, and a step that the next run forgets', async (t) => {
  const apply = `rm -f ${NOTE}; echo $word | tee ${NOTE}; chmod 600 ${NOTE}`
  const problems = await problemsOf(apply, { sequences: 0, transitions: 1 })
  t.deepEqual(problems.filter((problem) => problem.startsWith('resume')).sort(), [
    'resume: /srv/app/note is neither the old nor the new one',
    'resume: /srv/app/note: mode is 644, and 600 without the failure',
  ])
})
