import test from 'ava'
import { mergeLater } from '../../../src/core/declare/merge.ts'
import { declare, type ResourceType } from '../../../src/core/declare/resource.ts'
import { json, user } from '../../../src/core/index.ts'

const keyOf = (key: string, value: number) => ({ resource: json('/etc/a.json', { merge: { [key]: value } }) })

test('copies each want only a few times when a thing has many declarations', (t) => {
  let copies = 0
  const merge = (one: readonly number[], other: readonly number[]) => {
    copies += one.length + other.length
    return [...one, ...other]
  }
  const type = { name: 'list', owners: { merge, mergesByHalves: true } } as unknown as ResourceType<
    readonly number[],
    unknown
  >
  const numbers = Array.from({ length: 1023 }, (_, index) => index + 1)
  const later = numbers.map((number) => ({ resource: declare(type, 'a', [number]) }))
  t.deepEqual(mergeLater(declare(type, 'a', [0]), later).merged.want, [0, ...numbers])
  t.is(copies, 1024 * 10)
})

test('returns exactly the declarations that contradict an earlier one', (t) => {
  const later = [keyOf('b', 1), keyOf('a', 2), keyOf('c', 1), keyOf('d', 1), keyOf('c', 2), keyOf('c', 1)]
  const { merged, contradicting } = mergeLater(keyOf('a', 1).resource, later)
  t.deepEqual(merged.want, { merge: { a: 1, b: 1, c: 1, d: 1 } })
  t.deepEqual(
    contradicting.map((one) => later.indexOf(one)),
    [1, 4],
  )
})

test('merges the declarations of a user in their order', (t) => {
  const later = [{ system: true }, { createHome: true }, {}].map((options) => ({ resource: user('a', options) }))
  t.deepEqual(mergeLater(user('a', { system: true }), later).contradicting, later.slice(-1))
})
