import type { ExecutionContext } from 'ava'
import { ConnectError } from '../../../../src/core/errors.ts'
import type { Transport } from '../../../../src/core/remote/transport.ts'
import { authorizedKey } from '../../../../src/core/resources/accounts/authorized-key.ts'
import { unmanaged } from '../../../../src/core/resources/unmanaged.ts'
import { engineOn } from '../../../../src/testing/laws/engine.ts'
import { privateMachine } from '../../../../src/testing/laws/private-machine.ts'
import { NEIGHBOURS } from '../../../laws/subject.ts'
import { needs } from '../../../programs/needs.ts'
import { wrongTable } from '../tables.ts'

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl'

wrongTable([
  [() => authorizedKey('ada', KEY, { exclusive: true, absent: true }), /absent cannot be exclusive/],
  [() => authorizedKey('ada', [], { exclusive: true }), /would remove all keys/],
])

const FILE = '/home/alice/.ssh/authorized_keys'

// The machine has no systemd, so a timer is a sleep. A switch that is disarmed has lost its script by then.
const SETUP = `set -e${NEIGHBOURS}
mkdir -p /usr/local/bin /run/sshd /run/keys /home/alice/.ssh /etc/systemd/system/multi-user.target.wants; cd /run/keys
for name in host login new old; do ssh-keygen -qt ed25519 -N '' -C $name -f $name; done
printf '%s\\n' 'HostKey /run/keys/host' 'KbdInteractiveAuthentication no' 'PasswordAuthentication no' >/etc/ssh/sshd_config
{ echo '# ours'; cat login.pub; echo "environment=\\"TOKEN=hush\\" $(cat old.pub)"; } >${FILE}
cp old.pub ${FILE}2; chown -R alice: /home/alice
cat >/usr/local/bin/systemd-run <<'END'
#!/bin/sh
for word; do case $word in --on-active=*) seconds=\${word#*=} ;; esac; done
echo armed >>/run/keys/timers
setsid sh -c 'sleep $0; sh $1' $seconds $word </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
END
chmod 755 /usr/local/bin/systemd-run; : >timers; cat login.pub new.pub`

const ssh = (key: string): string =>
  `ssh -F none -o 'ProxyCommand /usr/sbin/sshd -i' -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \\
  -o KexAlgorithms=curve25519-sha256 -i /run/keys/${key} alice@machine true`

/** Caravan is this user. A new connection needs the key `login` of alice. */
const hostWith = async (t: ExecutionContext, user: string) => {
  const machine = await privateMachine()
  t.teardown(() => machine.close())
  const output = async (script: string) => `${(await machine.run(script)).stdout}`
  const logsIn = async (key: string) => (await machine.run(ssh(key))).code === 0
  const [login = '', fresh = ''] = (await output(SETUP)).split('\n')
  const run: Transport['run'] = async (script, options) => {
    if (options?.fresh && user === 'alice' && !(await logsIn('login'))) throw new ConnectError('Permission denied')
    return machine.run(`export SUDO_USER=${user} SSH_CONNECTION='192.0.2.1 1 192.0.2.2 22'\n${script}`, options)
  }
  return { login, fresh, output, logsIn, run: engineOn({ ...machine, run }) }
}

const withSshd = needs('private-host', 'sshd').serial

withSshd('removes the keys that nothing declares from all files of the user, and hides their options', async (t) => {
  const { login, fresh, output, logsIn, run } = await hostWith(t, 'alice')
  const keys = [authorizedKey('alice', login), authorizedKey('alice', fresh, { exclusive: true })]
  const { errors, plan } = await run(keys)
  t.deepEqual(errors, [])
  t.regex(JSON.stringify(plan), / old".*authorized_keys2/)
  t.notRegex(JSON.stringify(plan), /hush|ours/)
  t.is(await output(`cat ${FILE}* /run/keys/timers`), `${login}\n${fresh}\narmed\n`)
  t.deepEqual([await logsIn('new'), await logsIn('old')], [true, false])
  t.deepEqual((await run(keys)).plan, [])
})

withSshd('keeps an unmanaged key', async (t) => {
  const { login, fresh, output, run } = await hostWith(t, 'bob')
  await run(authorizedKey('alice', [login]))
  await run([unmanaged(authorizedKey('alice', login)), authorizedKey('alice', fresh, { exclusive: true })])
  t.is(await output(`cat ${FILE}*`), `${login}\n${fresh}\n`)
})

withSshd('needs no dead-man switch for another user than the login', async (t) => {
  const { fresh, output, run } = await hostWith(t, 'bob')
  t.deepEqual((await run(authorizedKey('alice', [fresh], { exclusive: true }))).errors, [])
  t.is(await output(`cat ${FILE}* /run/keys/timers`), `${fresh}\n`)
})

withSshd('puts the keys back when Caravan cannot log in without them', async (t) => {
  const { fresh, output, logsIn, run } = await hostWith(t, 'alice')
  const files = `cat ${FILE}*; stat -c '%U %a' ${FILE}*`
  const before = await output(files)
  t.regex((await run([authorizedKey('alice', fresh, { exclusive: true })])).errors.join(), /was undone/)
  t.is(await output(files), before)
  t.true(await logsIn('login'))
})
