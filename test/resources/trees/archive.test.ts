import { readFileSync } from 'node:fs'
import test from 'ava'
import { archive } from '../../../core/index.ts'
import { serve, sha256 } from '../../artifacts/server.ts'
import { needs } from '../../programs/needs.ts'
import { myName as owner } from '../law.ts'
import { wrongTable } from '../tables.ts'
import { isRoot, wholeRuns } from '../whole-run.ts'

const APP = `mkdir -p app-1/bin app-1/lib; cd app-1; echo : >lib/run; chmod 4750 lib/run; echo a >'a b'; chmod 0640 'a b'; ln -s ../lib/run bin/run; cd ..`
const LIST = `find . -mindepth 1 -printf '%P %m %l\\n' | sort`
const FILES = 'a b 640 \nbin 755 \nbin/run 777 ../lib/run\nlib 755 \nlib/run 750'

test('unpacks with modes and links, and again when a file is missing', async (t) => {
  const { at, shell, converge } = wholeRuns(t)
  await shell(`${APP}; tar -czf app.tgz app-1`)
  const app = archive(`${at}/opt/app`, { source: `${at}/app.tgz`, strip: 1, owner })
  t.regex((await converge(app)).join(), /^archive: absent → sha256/)
  t.is(await shell(`cd opt/app; ${LIST}; rm 'a b'`), FILES)
  t.regex((await converge(app)).join(), /^archive: without \.\/a b →/)
})

needs(
  'curl',
  'unzip',
  'python3',
)('downloads a zip file, and refuses one with another sum', async (t) => {
  const { at, shell, converge, errors } = wholeRuns(t)
  await shell(`${APP}; rm app-1/bin/run; python3 -m zipfile -c app.zip app-1`)
  const bytes = readFileSync(`${at}/app.zip`)
  const url = `${(await serve(t, new Map([['/app.zip', bytes]]))).url}/app.zip`
  t.regex(await errors(archive(`${at}/app`, { url, sha256: '0'.repeat(64), owner })), /its sha256 is/)
  await converge(archive(`${at}/app`, { url, sha256: sha256(bytes), strip: 1, owner }))
  t.is(await shell(`cd app; ${LIST}`), FILES.replace(/bin\/run.*\n/, ''))
})

const HOSTILE = {
  'a name with ..': `echo x >x; tar -cPf bad.tar --transform 's,^,a/../../,' x`,
  'an absolute name': 'echo x >x; tar -cPf bad.tar "$PWD/x"',
  'an absolute link': 'ln -s "$PWD/victim" x; tar -cf bad.tar x',
  'a link that leaves': 'mkdir x; ln -s ../../victim x/y; tar -cf bad.tar x',
  'a file behind a link': `ln -s "$PWD/victim" x; echo x >y; tar -cf bad.tar x; tar -rf bad.tar --transform 's,^,x/,' y`,
  'a FIFO': 'mkfifo x; tar -cf bad.tar x',
  'a web page': 'seq 999 >bad.tar',
}
for (const [title, script] of Object.entries(HOSTILE))
  test(`refuses ${title}, and leaves nothing`, async (t) => {
    const { at, shell, errors } = wholeRuns(t)
    await shell(`mkdir victim; ${script}`)
    t.regex(await errors(archive(`${at}/app`, { source: `${at}/bad.tar`, owner })), /refused|neither|not be unpacked/)
    t.is(await shell('find app victim -mindepth 1'), '')
  })

test("unpacks as its owner, and root enters no user's directory", async (t) => {
  if (!isRoot(t)) return
  const { at, shell, converge, errors } = wholeRuns(t)
  await shell(
    `${APP}; tar -cf app.tar -C app-1 .; mkdir -p home victim roots/lib; ln -s ../victim home/app; chown -h daemon: home home/app roots/lib`,
  )
  const source = `${at}/app.tar`
  t.regex(await errors(archive(`${at}/home/app`, { source, owner: 'daemon' })), /daemon cannot write/)
  t.regex(await errors(archive(`${at}/roots`, { source })), /others than root can change .*roots\/lib/)
  await converge(archive(`${at}/home/own`, { source, owner: 'daemon', group: 'bin' }))
  t.is(await shell('find victim roots -type f; stat -c %U:%G home/own/lib/run'), 'daemon:bin')
})

wrongTable([
  [() => archive('/srv/a', { url: 'https://example.com/a.tgz' }), /needs a sha256/],
  [() => archive('/srv/a', {}), /exactly one of/],
  [() => archive('/srv/a', { source: '/nowhere' }), /cannot be read/],
])
