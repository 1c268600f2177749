import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { stampOf } from '../../../../src/core/declare/resource.ts'
import { absent, archive, command, file, line } from '../../../../src/core/index.ts'
import { unmanaged } from '../../../../src/core/resources/unmanaged.ts'
import { needs } from '../../../programs/needs.ts'
import { serve, sha256 } from '../../artifacts/server.ts'
import { toyHost, toyRun } from '../../converge/toy.ts'
import { myName as owner } from '../law.ts'
import { wrongTable } from '../tables.ts'
import { wholeRuns } from '../whole-run.ts'
import { lossesIn } from './losses.ts'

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

/** Two releases of a wiki, whose files differ in nothing but their content. */
const releases = async (t: ExecutionContext) => {
  const runs = wholeRuns(t)
  await runs.shell(`for v in 1 2; do
mkdir -p wiki-$v/skins
for name in app config install skins/dark; do echo "version $v" >wiki-$v/$name.php; done
[ $v = 1 ] || echo 'version 2' >wiki-$v/new.php
tar --mtime 2020-01-01 -czf wiki-$v.tgz wiki-$v
done`)
  const wiki = (version: number, more: object = {}) =>
    archive(`${runs.at}/wiki`, { source: `${runs.at}/wiki-${version}.tgz`, strip: 1, owner, ...more })
  return { ...runs, wiki }
}

test('goes back to an earlier release', async (t) => {
  const { shell, converge, wiki } = await releases(t)
  for (const version of [1, 2, 1, 2]) {
    await converge(wiki(version))
    t.is(await shell('cat wiki/app.php'), `version ${version}`)
  }
})

test('restores a missing file, and keeps the edited ones', async (t) => {
  const { shell, converge, wiki } = await releases(t)
  await converge(wiki(1))
  await shell('echo mine >wiki/config.php; rm -r wiki/install.php wiki/skins')
  await converge(wiki(1))
  t.is(await shell('cd wiki; cat config.php install.php skins/dark.php'), 'mine\nversion 1\nversion 1')
})

test('lists the edited files that a new release overwrites', async (t) => {
  const { at, shell, converge, run, wiki } = await releases(t)
  await converge(wiki(1))
  await shell('echo edited it >wiki/config.php; touch -r wiki/app.php wiki/config.php; chmod 600 wiki/app.php')
  const upgrade = await run([wiki(2)])
  t.deepEqual([upgrade.errors, lossesIn(upgrade)], [[], [`${at}/wiki/config.php`]])
  t.is(await shell('cat wiki/config.php'), 'version 2')
})

test('overwrites a foreign file only after a plan has listed it', async (t) => {
  const { at, shell, converge, errors, run, wiki } = await releases(t)
  await converge(wiki(1))
  await shell('echo theirs >wiki/new.php')
  t.regex(await errors(wiki(2)), /the plan could not list \.\/new\.php/)
  t.is(await shell('cat wiki/app.php wiki/new.php'), 'version 1\ntheirs')
  const again = await run([wiki(2)])
  t.deepEqual([again.errors, lossesIn(again)], [[], [`${at}/wiki/new.php`]])
  t.is(await shell('cat wiki/new.php'), 'version 2')
})

test('overwrites a file that its own run has created', async (t) => {
  const { at, shell, converge, wiki } = await releases(t)
  // the lease has the start of the run in whole seconds
  const install = command('install', {
    run: 'sleep 1.1; mkdir wiki; echo default >wiki/app.php',
    cwd: at,
    unless: 'test -e wiki',
  })
  await converge(install, wiki(1))
  t.is(await shell('cat wiki/app.php'), 'version 1')
})

test('keeps the edits of a file that is only created', async (t) => {
  const { at, shell, converge, wiki } = await releases(t)
  const seed = file(`${at}/wiki/config.php`, {
    content: 'seed\n',
    onlyCreate: true,
    owner,
    group: String(process.getgid?.()),
  })
  await converge(wiki(1), seed)
  await shell('echo edited >>wiki/config.php')
  await converge(wiki(2), seed)
  t.is(await shell('cat wiki/config.php'), 'seed\nedited')
})

test('leaves out the files that other resources declare, except those that they edit', async (t) => {
  const { at, shell, converge, wiki } = await releases(t)
  const others = [
    absent(`${at}/wiki/install.php`),
    file(`${at}/wiki/config.php`, { content: 'mine\n', owner, group: String(process.getgid?.()) }),
  ]
  await converge(wiki(1), ...others)
  await converge(wiki(2), ...others)
  t.is(await shell('cd wiki; cat app.php config.php; ls i* 2>/dev/null || :'), 'version 2\nmine')
  await converge(wiki(1), unmanaged(others))
  t.is(await shell('cat wiki/config.php'), 'mine')
  await converge(wiki(2), unmanaged(line(`${at}/wiki/config.php`, { line: 'mine' })))
  t.is(await shell('cat wiki/config.php'), 'mine')
  await shell('rm -r wiki')
  await converge(wiki(2), line(`${at}/wiki/config.php`, { line: 'debug' }))
  t.is(await shell('cat wiki/config.php'), 'version 2\ndebug')
})

test('keeps the mode of an existing directory, and rejects one where it has a file', async (t) => {
  const { shell, converge, errors, wiki } = await releases(t)
  await shell('mkdir -p wiki/skins wiki/new.php; chmod 700 wiki/skins')
  await converge(wiki(1))
  t.regex(await errors(wiki(2)), /has a file \.\/new\.php, which is a directory on the host/)
  t.is(await shell('stat -c %a wiki/skins; cat wiki/app.php'), '700\nversion 1')
})

test('reads the records of f60273a6, whose rollback did nothing', async (t) => {
  const { at, shell, converge, run, wiki } = await releases(t)
  for (const version of [1, 2]) {
    const { id, want } = wiki(version)
    const record = stampOf(id).replace('/var/lib/caravan', `${at}/lib`)
    await shell(`mkdir -p wiki "$(dirname ${record})"; sleep 0.02; cp -a --remove-destination wiki-${version}/. wiki
{ printf '%s\\n' 'sha256 ${want.sha256.slice(0, 16)}, strip 1, for ${owner}' ${want.sha256}; cd wiki-${version}; find . -print0; } >${record}.files`)
  }
  t.deepEqual(await converge(wiki(2)), [])
  await shell('sleep 0.02; echo mine >wiki/config.php')
  const back = await run([wiki(1)])
  t.deepEqual([back.errors, lossesIn(back)], [[], [`${at}/wiki/config.php`]])
  t.is(await shell('cat wiki/app.php'), 'version 1')
})

test('keeps an edit although the record of f60273a6 for another directory is newer', async (t) => {
  const { at, shell, converge } = await releases(t)
  const wikis = ['one', 'two'].map((name) => archive(`${at}/${name}`, { source: `${at}/wiki-1.tgz`, strip: 1, owner }))
  for (const { id, want } of wikis) {
    const record = stampOf(id).replace('/var/lib/caravan', `${at}/lib`)
    await shell(`mkdir -p "$(dirname ${record})"; sleep 0.02; cp -a wiki-1 ${want.path}
{ printf '%s\\n' 'sha256 ${want.sha256.slice(0, 16)}, strip 1, for ${owner}' ${want.sha256}; cd wiki-1; find . -print0; } >${record}.files`)
  }
  await shell('echo mine >one/config.php')
  t.deepEqual(await converge(...wikis), [])
  t.is(await shell('cat one/config.php'), 'mine')
})

test('the probe names a record as often beside many archives in other directories as beside one', async (t) => {
  const countBeside = async (others: number) => {
    const host = toyHost(t)
    const names = Array.from({ length: others + 1 }, (_, index) => `${host.dir}/${index}`)
    const archives = names.map((path) => archive(path, { path: `${path}.tar`, owner }))
    await toyRun([host], { apps: () => archives }, { check: true })
    return host.scripts.join().split(basename(stampOf(archives[0]?.id ?? ''))).length - 1
  }
  const few = await countBeside(1)
  t.true(few > 0)
  t.is(await countBeside(4), few)
})

needs('root')('gives its group only to its own files and directories', async (t) => {
  const { shell, converge, wiki } = await releases(t)
  const groups = () => shell('cd wiki; stat -c %G . shadow app.php skins | xargs')
  await shell('mkdir wiki; touch wiki/shadow')
  await converge(wiki(1, { group: 'bin' }))
  t.is(await groups(), 'root root bin bin')
  await converge(wiki(1))
  t.is(await groups(), 'root root root root')
})

const ZIPS = {
  'a Mac': [['site/köln.html', '__MACOSX/site/._köln.html', '.DS_Store'], './köln.html'],
  Windows: [['site\\css\\a.css'], './css/a.css'],
} as const
for (const [maker, [names, files]] of Object.entries(ZIPS))
  needs('unzip', 'python3')(`strips the top directory of a zip file from ${maker}`, async (t) => {
    const { at, shell, converge } = wholeRuns(t)
    await shell(`python3 <<'END'
import zipfile
with zipfile.ZipFile('site.zip', 'w') as archive:
  for name in ${JSON.stringify(names)}:
    entry = zipfile.ZipInfo(name)
    entry.create_system = ${maker === 'Windows' ? 0 : 3}
    archive.writestr(entry, 'x')
END`)
    await converge(archive(`${at}/www`, { source: `${at}/site.zip`, strip: 1, owner }))
    t.is(await shell('cd www; find . -type f'), files)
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

needs('root')("unpacks as its owner, and root enters no user's directory", async (t) => {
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
