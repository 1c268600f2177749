import test from 'ava'
import { parseSince } from '../../commands/logs/index.ts'
import { parseLog } from '../../commands/logs/read.ts'
import fc from '../property.ts'

test('reads any text of a task as one message, from the journal and from Docker', (t) => {
  const forged = fc.constantFrom('known', 'container x /other', '{"MESSAGE":1}', '\r')
  fc.assert(
    fc.property(fc.oneof(forged, fc.string({ unit: 'grapheme', minLength: 1 })), (message) => {
      const name = 'web-0f3c9a1e-0000-4000-8000-000000000000'
      const entry = { __REALTIME_TIMESTAMP: '1000002', SYSLOG_IDENTIFIER: name, MESSAGE: [...Buffer.from(message)] }
      const output = `now 9\n${JSON.stringify(entry)}\ncontainer json-file /${name}\n 1970-01-01T00:00:01.000002999Z ${message}\n`
      const line = { time: 1_000_002, source: 'web-0f3c9a1e', message }
      t.deepEqual(parseLog(output), { now: 9, known: false, lines: [line, line], ended: [], sizes: new Map() })
    }),
  )
})

test('--since takes an age or a time, and rejects anything else', (t) => {
  t.is(parseSince('1970-01-01 00:01'), 60e6)
  t.is(parseSince('1970-01-01T01:00:01.500+01:00'), 1.5e6)
  t.is(Math.round((Date.now() - parseSince('2d') / 1000) / 3_600_000), 48)
  for (const text of ['', '10', 'yesterday', '2026-13-01', '-1h'])
    t.throws(() => parseSince(text), { message: /such as 10m/ })
})
