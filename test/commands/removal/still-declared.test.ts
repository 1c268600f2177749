/** A part that leaves the code under one name may still be declared under another. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { block, ini, json, line, type Resource } from '../../../src/core/index.ts'
import { project } from './project.ts'

const withFile = (t: ExecutionContext, text: string) => {
  const made = project(t)
  const path = made.at('conf')
  writeFileSync(path, text)
  const converge = async (...resources: readonly Resource[]) => {
    const ran = await made.run({ web: resources })
    t.deepEqual([ran.exit, ran.errors], [0, []])
    return ran
  }
  const peer = (where: Record<string, string>, settings: Record<string, string>, keepOthers = false) =>
    ini(path, { section: 'Peer', where, settings, keepOthers })
  return { ...made, path, converge, peer, read: () => readFileSync(path, 'utf8') }
}

for (const before of ['', '[Peer]\nKey = a\nHost = h\n'])
  test(`keeps the keys of a ${before ? 'found' : 'created'} section when its "where" changes`, async (t) => {
    const { converge, peer, read } = withFile(t, before)
    await converge(peer({ Key: 'a' }, { Host: 'h', Net: '1' }))
    t.like(await converge(peer({ Key: 'a', Host: 'h' }, { Net: '1' })), { plan: [] })
    t.is(read(), '[Peer]\nKey = a\nHost = h\nNet = 1\n')
  })

test('changes the key that chose a section in place, and removes the keys that left', async (t) => {
  const { converge, peer, read, path } = withFile(t, '')
  await converge(peer({ Key: 'old' }, { Net: '1', Left: '1' }))
  writeFileSync(path, `${read()}Hand = 1\n`)
  await converge(peer({ Net: '1' }, { Key: 'new' }))
  t.is(read(), '[Peer]\nKey = new\nNet = 1\nHand = 1\n')
})

test('keeps only the values of keepOthers that are still declared', async (t) => {
  const { converge, peer, read } = withFile(t, '[Peer]\nKey = a\nHost = h\n')
  await converge(peer({ Key: 'a' }, { Net: '1' }, true), peer({ Key: 'a' }, { Net: '2' }, true))
  await converge(peer({ Host: 'h' }, { Net: '2' }, true))
  t.is(read(), '[Peer]\nKey = a\nHost = h\nNet = 2\n')
})

test('removes a section whose settings another section has too', async (t) => {
  const { converge, peer, read } = withFile(t, '')
  await converge(peer({ Key: 'a' }, { Net: '1' }), peer({ Key: 'b' }, { Net: '1' }))
  await converge(peer({ Key: 'b' }, { Net: '1' }))
  t.is(read(), '[Peer]\nKey = b\nNet = 1\n')
})

test('removes a dropped section later, once no declaration for all sections fills it', async (t) => {
  const { converge, peer, read } = withFile(t, '')
  const all = peer({}, { Keep: '25' })
  await converge(peer({ Key: 'a' }, { Net: '1' }))
  await converge(peer({ Key: 'a' }, { Net: '1' }), all)
  await converge(all)
  t.is(read(), '[Peer]\nKey = a\nKeep = 25\n')
  await converge()
  t.is(read(), '')
})

const PARTS = {
  line: (path: string) => line(path, { line: 'own' }),
  block: (path: string) => block(path, { name: 'b', content: 'own' }),
  ini: (path: string) => ini(path, { section: 's', settings: { own: 1 } }),
}

for (const [name, declare] of Object.entries(PARTS))
  test(`keeps a ${name} whose declaration moves from a link to its target`, async (t) => {
    const { converge, read, path, at } = withFile(t, '')
    symlinkSync(path, at('link'))
    await converge(declare(at('link')))
    const { plan, warnings } = await converge(declare(path))
    t.deepEqual(plan, [])
    t.regex(read(), /own/)
    t.regex(warnings.join(), /under another path/)
  })

test('keeps a json key whose directory gets another path', async (t) => {
  const { converge, read, path, at } = withFile(t, '{}')
  symlinkSync(at('.'), at('link'))
  await converge(json(at('link/conf'), { merge: { own: 1 } }))
  t.like(await converge(json(path, { merge: { own: 1 } })), { plan: [] })
  t.regex(read(), /own/)
})

test('keeps a dropped file that a role edits through a link', async (t) => {
  const { converge, file, at } = withFile(t, '')
  symlinkSync(at('whole'), at('link'))
  await converge(file('whole', 'a\nb\n'))
  await converge(line(at('link'), { line: 'a' }))
  t.is(readFileSync(at('whole'), 'utf8'), 'a\nb\n')
})

test('does not take a key that was there for its own, in a file whose lines end with CR', async (t) => {
  const { converge, read, path } = withFile(t, '[a]\rx=1\r')
  await converge(ini(path, { section: 'a', settings: { x: 1, y: 2 } }))
  writeFileSync(path, read().replaceAll('\r', '\n'))
  await converge()
  t.regex(read(), /^\[a\]\nx=1\n/)
  t.notRegex(read(), /y/)
})

test('keeps a key that a deeper line may continue', async (t) => {
  const { converge, read, path } = withFile(t, '[a]\nx = 1\n')
  await converge(ini(path, { section: 'a', settings: { opts: '-v' } }))
  const edited = `${read()}    level=3\n`
  writeFileSync(path, edited)
  t.regex((await converge()).warnings.join(), /edited on the host/)
  t.is(read(), edited)
})

for (const where of [undefined, { Via: 'a' }])
  test(`keeps a key that a foreign section has too, ${where ? 'with' : 'without'} "where"`, async (t) => {
    const { converge, read, path } = withFile(t, '')
    await converge(ini(path, { section: 'Route', ...(where && { where }), settings: { Metric: 5 } }))
    const edited = `${read()}\n[Route]\nTo = b\nVia = a\nMetric = 5\n`
    writeFileSync(path, edited)
    t.regex((await converge()).warnings.join(), /edited on the host/)
    t.is(read(), edited)
  })

test('removes a key from all sections if it was declared for all', async (t) => {
  const before = '[Peer]\nKey = a\n[Peer]\nKey = b\n'
  const { converge, peer, read } = withFile(t, before)
  await converge(peer({}, { Keep: '25' }))
  await converge()
  t.is(read(), before)
})

const SETTINGS = {
  line: (path: string) => line(path, { line: 'port = 80' }),
  ini: (path: string) => ini(path, { section: 'web', settings: { port: 80 } }),
}

for (const [name, declare] of Object.entries(SETTINGS))
  for (const naming of [{ name: 'b' }, { marker: '; {mark} OURS' }])
    test(`moves a setting from ${name} to a block with a ${Object.keys(naming)}, and back`, async (t) => {
      const { converge, read, path } = withFile(t, '[web]\nname = y\n')
      const marked = block(path, { ...naming, content: 'port = 80\n' })
      await converge(declare(path))
      await converge(marked)
      t.like(await converge(marked), { plan: [] })
      t.regex(read(), /^\[web\]\nname = y\n. BEGIN .*\nport = 80\n. END .*\n$/)
      await converge(declare(path))
      t.is(read(), '[web]\nname = y\nport = 80\n')
    })

test('plans the removal of a section with a foreign key only if it is empty', async (t) => {
  const { converge, peer, read, path } = withFile(t, '')
  await converge(peer({ Key: 'a' }, { Net: '1' }))
  writeFileSync(path, `${read()}Hand = 1\n`)
  t.regex(JSON.stringify((await converge()).events), /removed, if it is empty/)
  t.is(read(), '[Peer]\nKey = a\nHand = 1\n')
})
