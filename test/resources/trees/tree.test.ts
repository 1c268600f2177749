import test from 'ava'
import { command, tree } from '../../../core/index.ts'
import { quote } from '../../../core/remote/shell.ts'
import { HOSTILE, myName as owner } from '../law.ts'
import { wrongTable } from '../tables.ts'
import { isRoot, wholeRuns } from '../whole-run.ts'

const SOURCE = `mkdir -p v1/css v1/empty; cd v1; echo a >index.html; echo b >css/a.css; echo : >run; chmod 0700 run; ln -s css link`
const list = (directory: string) => `cd ${directory}; find . -printf '%p %y %m %l\\n' | sort`

test('copies files with any name, their links and their x bits, and then only what differs', async (t) => {
  const { at, shell, converge } = wholeRuns(t)
  await shell(
    `${SOURCE}; for name in ${HOSTILE.map(quote).join(' ')}; do echo "$name" >"./$name"; done; cd ..; cp -a v1 v2; echo c >v2/css/a.css`,
  )
  t.deepEqual(await converge(tree(`${at}/www/site`, { source: `${at}/v1`, owner })), ['tree: absent → 18 paths'])
  t.is(await shell('diff -r --no-dereference v1 www/site; cd www/site; stat -c %a . run index.html'), '755\n755\n644')
  const inode = await shell('stat -c %i www/site/index.html; echo mine >www/site/other')
  t.deepEqual(await converge(tree(`${at}/www/site`, { source: `${at}/v2`, owner })), [
    'tree: 1 path (css/a.css) → as in its source',
  ])
  t.is(await shell('cd www/site; stat -c %i index.html; cat css/a.css other'), `${inode}\nc\nmine`)
})

test('repairs modes and kinds, and deletes other files only if it is exclusive', async (t) => {
  const { at, shell, converge, errors } = wholeRuns(t)
  await shell(SOURCE)
  const site = (exclusive: boolean) => tree(`${at}/site`, { source: `${at}/v1`, owner, exclusive })
  await converge(site(false))
  const right = await shell(list('site'))
  await shell(
    'cd site; mv css ../moved; ln -s ../moved css; chmod 0777 empty; rm run; mkdir -p run/x other; chmod 0600 index.html',
  )
  t.regex(await errors(site(false)), /run is a directory on the host/)
  t.regex((await converge(site(true))).join(), /2 paths \(.*other.*\) → deleted/)
  t.deepEqual([await shell(list('site')), await shell('cat moved/a.css')], [right, 'b'])
})

test('runs a command when the tree has changed', async (t) => {
  const { at, shell, converge } = wholeRuns(t)
  await shell(`${SOURCE}; cd ..; cp -a v1 v2; echo c >v2/new`)
  for (const source of ['v1', 'v2']) {
    const site = tree(`${at}/site`, { source: `${at}/${source}`, owner })
    await converge(site, command('index', { run: `ls site | wc -l >>counts`, cwd: at, on: [site] }))
  }
  t.is(await shell('cat counts'), '5\n6')
})

test("works as its owner, so the owner's links lead nowhere else", async (t) => {
  if (!isRoot(t)) return
  const { at, shell, converge, errors } = wholeRuns(t)
  await shell(
    `(${SOURCE}); mkdir home victim site; echo x >site/index.html; ln -s ../victim home/site; chown -h daemon: home home/site`,
  )
  const options = { source: `${at}/v1`, owner: 'daemon', group: 'www-data', mode: '0640' }
  t.regex(await errors(tree(`${at}/home/site`, options)), /link/)
  t.regex(await errors(tree(`${at}/home/site`, { source: options.source })), /belongs to daemon/)
  await converge(tree(`${at}/site`, options))
  await shell('rm -r site/css; ln -s ../victim site/css')
  await converge(tree(`${at}/site`, options))
  t.is(
    await shell("stat -c '%U:%G %a' site site/css site/index.html victim; ls victim"),
    'daemon:www-data 750\ndaemon:www-data 750\ndaemon:www-data 640\nroot:root 755',
  )
})

wrongTable([
  [() => tree('/srv/a', { source: '/nowhere' }), /its source cannot be read/],
  [() => tree('/etc', { source: '.', exclusive: true }), /part of the system/],
  [() => tree('/srv/a', { source: '.', mode: '0755' }), /does not fit a tree/],
])

test('fails the plan when its path is a link, which the apply would refuse', async (t) => {
  const { at, shell, run } = wholeRuns(t)
  await shell('mkdir source v1; echo a >source/a; ln -s v1 current')
  const { errors } = await run([tree(`${at}/current`, { source: `${at}/source`, owner })], true)
  t.regex(errors.join(), /it is a link, so declare the directory that it leads to/)
})

test('copies a tree that is too large for a script', async (t) => {
  const { at, shell, converge } = wholeRuns(t)
  await shell('mkdir source; head -c 1200000 /dev/urandom >source/a')
  await converge(tree(`${at}/site`, { source: `${at}/source`, owner }))
  t.is(await shell('cmp source/a site/a && echo equal'), 'equal')
})
