import test from 'ava'
import { lookupBy } from '../../../src/core/local/lookup.ts'

const byLetter = lookupBy<string>((word) => word)

test('finds each item once and in its order, also after the list has grown', (t) => {
  const words = ['ab', 'c', 'bb']
  t.deepEqual(byLetter(words).filter(['b', 'a', 'x']), ['ab', 'bb'])
  words.push(...'defghijk', 'xc')
  t.deepEqual(byLetter(words).filter(['x', 'c', 'b']), ['ab', 'c', 'bb', 'xc'])
  t.true(byLetter(words).some(['c'], (word) => word.length === 2))
  t.false(byLetter(words).some(['d'], (word) => word.length === 2))
})
