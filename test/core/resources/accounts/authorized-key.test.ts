import type { ExecutionContext } from 'ava'
import { Unknown } from '../../../../src/core/declare/resource.ts'
import { authorizedKey } from '../../../../src/core/resources/accounts/authorized-key.ts'
import { user } from '../../../../src/core/resources/accounts/user.ts'
import { file } from '../../../../src/core/resources/files/file.ts'
import { command } from '../../../../src/core/resources/run/command.ts'
import { needs } from '../../../programs/needs.ts'
import { toyHost, toyRun } from '../../converge/toy.ts'
import { applyOnce, differences, law, observe } from '../law.ts'
import { privateHost } from '../private-host.ts'
import { sh } from '../sh.ts'
import { wrongTable } from '../tables.ts'

const withSshd = needs('private-host', 'sshd')

const PREPARE = `set -e
ip link set lo up
useradd -m -d /var/ada -p '*' ada.l
mkdir /etc/ssh/keys
ssh-keygen -qt ed25519 -N '' -f /mnt/host
ssh-keygen -qt ed25519 -N '' -C ada -f /mnt/key
rm -f /etc/ssh/sshd_config.d/*
printf 'HostKey /mnt/host\\nInclude sshd_config.d/*.conf\\n' >/etc/ssh/sshd_config
cat /mnt/key.pub`

const LOGIN = `mkdir -p /run/sshd
ssh -F none -i /mnt/key -o BatchMode=yes -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \\
  -o ProxyCommand='/usr/sbin/sshd -i' ada.l@localhost echo in`

const hostWith = async (t: ExecutionContext, configuration = '') => {
  const world = await privateHost(t)
  const run = async (script: string) => {
    const { code, stdout, stderr } = await sh(`set -e; umask 022\n${script}`, world.options)
    t.is(code, 0, stderr)
    return stdout
  }
  const key = (await run(PREPARE)).trim()
  await run(`cat >/etc/ssh/sshd_config.d/keys.conf <<'END'\n${configuration}\nEND`)
  return { world, run, key, logsIn: async () => (await sh(LOGIN, world.options)).stdout === 'in\n' }
}

withSshd('keeps one line of a key beside other keys, and removes it from both default files', async (t) => {
  const { world, run, key, logsIn } = await hostWith(t)
  await law(t, world, authorizedKey('ada.l', key))
  t.is(await run("cd /var/ada; stat -c '%U %a' .ssh .ssh/*"), 'ada.l 700\nada.l 600\n')
  t.true(await logsIn())
  const others = `# ${key}\r\ncommand="echo ${key}" ssh-ed25519 AAAAother\r\n`
  await run(`cd /var/ada/.ssh; printf '%s' '${others}${key}\r\n' >>authorized_keys; chgrp adm authorized_keys
echo '${key}' >authorized_keys2`)
  await law(t, world, authorizedKey('ada.l', `no-pty ${key}`))
  t.is(await run('cat /var/ada/.ssh/*'), `no-pty ${key}\n${others}`)
  await run(`printf '%s\\r\\n' '${key}' >/var/ada/.ssh/authorized_keys2`)
  await law(t, world, authorizedKey('ada.l', key, { absent: true }))
  t.false(await logsIn())
  t.is(await run('cat /var/ada/.ssh/*'), others)
  t.is(await run("stat -c '%U:%G %a' /var/ada/.ssh/*"), 'ada.l:adm 600\nroot:root 644\n')
})

withSshd('tells missing users from the others in one probe, also if the lookup ignores case or fails', async (t) => {
  const { world, run, key } = await hostWith(t)
  const areMissing = async (...names: readonly string[]) => {
    const keys = names.map((name) => authorizedKey(name, key))
    return (await observe(keys, world.options)).map((have) => Unknown.is(have) && have.why.includes('no user'))
  }
  await run('cp /usr/bin/getent /mnt/getent; cp /mnt/getent /mnt/wrapper; mount --bind /mnt/wrapper /usr/bin/getent')
  const wrapGetent = (script: string) => run(`printf '%s\\n' '#!/bin/sh' '${script}' >/mnt/wrapper`)
  t.deepEqual(await areMissing('ada', 'ada.l', 'ada.l2', 'root'), [true, false, true, false])
  await wrapGetent('exec /mnt/getent $(echo "$@" | tr A-Z a-z)')
  t.deepEqual(await areMissing('Ada.L', 'ada'), [false, true])
  t.deepEqual(await areMissing('ada.l', 'Ada.L'), [false, false])
  await wrapGetent('[ $# -le 3 ] && exec /mnt/getent "$@"')
  t.deepEqual(await areMissing('ada.l', 'ada'), [false, true])
})

withSshd('accepts the space that Ansible leaves after a key without a comment', async (t) => {
  const { world, run, key } = await hostWith(t)
  const bare = key.replace(/ ada$/, '')
  await law(t, world, authorizedKey('ada.l', bare))
  await run("sed -i 's/$/ /' /var/ada/.ssh/authorized_keys")
  t.deepEqual(await law(t, world, authorizedKey('ada.l', bare)), [])
})

withSshd('adds and removes a key in the file that a Match block names', async (t) => {
  const { world, run, key, logsIn } = await hostWith(t, 'Match Group ada.l\n AuthorizedKeysFile /etc/ssh/keys/%u')
  t.like(await law(t, world, authorizedKey('ada.l', key)), [{ property: '/etc/ssh/keys/ada.l' }])
  t.true(await logsIn())
  await law(t, world, authorizedKey('ada.l', key, { absent: true }))
  t.false(await logsIn())
  t.is(await run('find /var/ada -name .ssh'), '')
})

for (const [place, configuration] of [
  ['its configuration', 'Match User ada.l\n AuthorizedKeysFile /etc/ssh/keys/%u'],
  ['a file with a space in its name', 'Include "/etc/ssh/more keys"'],
])
  withSshd(`asks sshd for each user when ${place} has a Match block`, async (t) => {
    const { world, run, key } = await hostWith(t, configuration)
    await run(`printf 'Match User ada.l\\n AuthorizedKeysFile /etc/ssh/keys/%%u\\n' >'/etc/ssh/more keys'`)
    const keys = ['root', 'ada.l'].map((user) => authorizedKey(user, key))
    const [{ type }] = keys as [(typeof keys)[number]]
    const haves = type.parse((await sh(type.probe(keys), world.options)).stdout, keys)
    t.like(haves, [{ files: [{ path: '/root/.ssh/authorized_keys' }] }, { files: [{ path: '/etc/ssh/keys/ada.l' }] }])
  })

withSshd('asks sshd once for a row of users with keys, and again after any other change', async (t) => {
  const { world, run, key } = await hostWith(t)
  await run(`mkdir -p /run/sshd; cp /usr/sbin/sshd /mnt/sshd
printf '#!/bin/sh\\necho sshd >>/mnt/calls\\nexec /mnt/sshd "$@"\\n' >/mnt/counted; chmod +x /mnt/counted
mount --bind /mnt/counted /usr/sbin/sshd`)
  const host = toyHost(t, 'node-1', { through: ['nsenter', '-t', `${world.options.inside}`, '--mount', '--'] })
  const people = (...names: string[]) =>
    names.flatMap((name) => [user(name, { home: `/var/${name}` }), authorizedKey(name, key)])
  const step = (name: string, script: string) =>
    command(name, { run: `${script}; echo ${name} >>/mnt/calls`, unless: `grep -qsx ${name} /mnt/calls` })
  const move = "echo 'AuthorizedKeysFile /etc/ssh/keys/%u' >/etc/ssh/sshd_config.d/keys.conf"
  const role = () => [
    step('begin', ':'),
    ...people('bo', 'cy'),
    step('move', move),
    ...people('di', 'ed'),
    step('end', ':'),
  ]
  await toyRun([host], { role })
  t.is(await run("sed -n '/begin/,/end/p' /mnt/calls | xargs"), 'begin sshd move sshd end\n')
  t.is(
    await run('echo /var/??/.ssh/* /etc/ssh/keys/*'),
    '/var/bo/.ssh/authorized_keys /var/cy/.ssh/authorized_keys /etc/ssh/keys/di /etc/ssh/keys/ed\n',
  )
})

withSshd('starts another run when a later change makes sshd read another key file', async (t) => {
  const { world, run, key, logsIn } = await hostWith(t)
  await run('mkdir -p /run/sshd')
  const host = toyHost(t, 'node-1', { through: ['nsenter', '-t', `${world.options.inside}`, '--mount', '--'] })
  const role = () => [
    authorizedKey('ada.l', key),
    file('/etc/ssh/sshd_config.d/keys.conf', { content: 'AuthorizedKeysFile /etc/ssh/keys/%u\n' }),
  ]
  let repeats = 0
  for (const works of [false, true]) {
    const { exit } = await toyRun([host], { role }, { repeat: () => repeats++ })
    t.deepEqual([exit, repeats, await logsIn()], [0, 1, works])
  }
})

withSshd('starts no other run when the key still works after a change of sshd', async (t) => {
  const { world, run, key, logsIn } = await hostWith(t)
  await run('mkdir -p /run/sshd')
  const host = toyHost(t, 'node-1', { through: ['nsenter', '-t', `${world.options.inside}`, '--mount', '--'] })
  const role = () => [
    authorizedKey('ada.l', key),
    file('/etc/ssh/sshd_config.d/keys.conf', { content: 'MaxAuthTries 4\n' }),
  ]
  let repeats = 0
  const { exit } = await toyRun([host], { role }, { repeat: () => repeats++ })
  t.deepEqual([exit, repeats, await logsIn()], [0, 0, true])
})

withSshd("removes a key from the file for other addresses, and not from another user's", async (t) => {
  const blocks = ['ada.l', 'root'].map(
    (name, index) => `Match User ${name} Address 10.0.0.0/8\n AuthorizedKeysFile /etc/ssh/keys/${index}`,
  )
  const { world, run, key } = await hostWith(t, blocks.join('\n'))
  await run('cp /mnt/key.pub /etc/ssh/keys/0; cp /mnt/key.pub /etc/ssh/keys/1; chmod 644 /etc/ssh/keys/*')
  await law(t, world, authorizedKey('ada.l', key, { absent: true }))
  t.is(await run('grep -l AAAA /etc/ssh/keys/*'), '/etc/ssh/keys/1\n')
})

withSshd('rejects a new key when sshd reads only a file that all users share', async (t) => {
  const { world, key } = await hostWith(t, 'AuthorizedKeysFile /etc/ssh/keys/shared')
  await t.throwsAsync(differences(authorizedKey('ada.l', key), world.options), {
    message: /no key file of ada.l alone/,
  })
})

withSshd("edits a ~/.ssh of root's, and does not follow a user's link as root", async (t) => {
  const { world, run, key, logsIn } = await hostWith(t)
  await run('mkdir /var/ada/.ssh; : >/etc/ssh/keys/authorized_keys')
  await law(t, world, authorizedKey('ada.l', key))
  t.true(await logsIn())
  await run('rm -r /var/ada/.ssh; ln -s /etc/ssh/keys /var/ada/.ssh')
  t.not((await applyOnce(authorizedKey('ada.l', key), world.options)).code, 0)
  t.is(await run('cat /etc/ssh/keys/*'), '')
})

withSshd('fails when sshd ignores the file, and when its program still lists a removed key', async (t) => {
  const { world, run, key } = await hostWith(
    t,
    'AuthorizedKeysCommand /bin/cat /var/keys-%u\nAuthorizedKeysCommandUser nobody',
  )
  const keys = [authorizedKey('ada.l', key), authorizedKey('ada.l', key, { absent: true })]
  const reported = async () => {
    const haves = await observe(keys, world.options)
    return keys.flatMap(({ type, id, want }, index) => [
      ...(type.health?.(id, want, haves[index]) ?? []).map(({ name, failsRunAfter }) => `${name} ${failsRunAfter}`),
      ...(type.warnings?.(want, haves[index]) ?? []).map(({ name }) => name),
    ])
  }
  t.deepEqual(await reported(), ['keys-command'])
  await run('install -m 644 /dev/null /var/keys-ada.l')
  t.deepEqual(await reported(), [])
  await run(`chmod 777 /var/ada; echo '${key}' >/var/keys-ada.l`)
  t.deepEqual(await reported(), ['sshd accepts the keys of ada.l 0', 'sshd rejects the removed keys of ada.l 0'])
  t.deepEqual(await differences(authorizedKey('gone', key, { absent: true }), world.options), [])
})

withSshd('removes the key of a removed user, so that it does not work when the user is back', async (t) => {
  const { world, run, key, logsIn } = await hostWith(t)
  const uid = (await run('id -u ada.l')).trim()
  await law(t, world, authorizedKey('ada.l', key))
  await applyOnce(user('ada.l', { absent: true }), world.options)
  const revoked = authorizedKey('ada.l', key, { absent: true })
  await run('useradd -M -d /var/ada -u 4711 heir')
  t.deepEqual(await differences(revoked, world.options), [], 'the home belongs to another user')
  await run('userdel heir')
  t.is((await law(t, world, revoked)).length, 1)
  await run(`useradd -M -d /var/ada -u ${uid} -p '*' ada.l`)
  t.false(await logsIn())
  await law(t, world, authorizedKey('ada.l', key))
  t.true(await logsIn())
})

const together = (first: string, ...others: readonly string[]) => {
  const resource = authorizedKey('ada.l', first)
  const wants = others.map((key) => authorizedKey('ada.l', key).want)
  return {
    ...resource,
    want: wants.reduce((one, other) => resource.type.owners?.merge?.(one, other) ?? one, resource.want),
  }
}

withSshd('keeps a line for each address of a key, and drops a line that is no longer declared', async (t) => {
  const { world, run, key } = await hostWith(t)
  const [far, near] = [`from="10.0.0.1",command="echo far" ${key}`, `from="!10.*,*",command="echo near" ${key}`]
  await law(t, world, authorizedKey('ada.l', key))
  await law(t, world, together(far, near, far))
  t.is(await run('cat /var/ada/.ssh/*'), `${far}\n${near}\n`)
  t.is(await run(LOGIN), 'near\n')
  await law(t, world, together(far))
  t.is(await run('cat /var/ada/.ssh/*'), `${far}\n`)
  t.throws(() => together(far, key), { message: /one line would lift the restrictions of the other/ })
})

wrongTable([[() => authorizedKey('ada', 'files/ci.pub'), /is the name of a file/]])
