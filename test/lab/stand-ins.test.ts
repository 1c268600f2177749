import { readFileSync } from 'node:fs'
import { quote } from '../../core/local/quote.ts'
import { labUp, nodeNamed } from '../../lab/index.ts'
import { ssh } from '../../lab/ssh.ts'
import { SYSTEMCTL } from '../stand-ins/systemctl.ts'
import { saySkipped, slow } from './full.ts'

saySkipped('the comparison of the stand-in for systemctl with the real one')

const UNIT = '[Service]\nExecStart=/bin/sleep 600\nExecReload=/bin/true\n[Install]\nWantedBy=multi-user.target\n'
const STATE = 'NeedDaemonReload,UnitFileState,ActiveState,DropInPaths,LoadState,EnvironmentFiles,Environment,Unknown'
const ON_MISSING = ['start', 'stop', 'restart', 'reload', 'enable', 'disable', 'is-enabled', 'is-active', 'cat']

const COMMANDS = [
  ...['daemon-reload', 'daemon-reload toy', 'relaod toy', 'start', 'start --quick toy', 'show --timestamp=ms toy'],
  ...[...ON_MISSING, 'reset-failed', 'unmask'].map((verb) => `${verb} -- missing`),
  `show --timestamp=us+utc -p ${STATE} -- toy.service missing.service`,
  'show -p InvocationID,InactiveExitTimestamp,TriggeredBy,Requires,ExecStart missing',
  ...[
    'reload toy',
    'is-enabled toy',
    'enable -- toy',
    'is-enabled toy',
    '-q is-active toy',
    'restart toy',
    'reload toy',
  ],
  ...['is-active missing toy', 'reset-failed toy', `show -p ${STATE} toy`, 'show -p ActiveState --value -- toy'],
  ...['disable --now toy', `show -p ${STATE} toy`, 'stop toy'],
]

slow('the stand-in for systemctl prints and returns what the real one does', async (t) => {
  await labUp({ log: t.log })
  const on = async (script: string) => (await ssh(nodeNamed('node-1'), script)).stdout
  t.teardown(() => on('rm -rf /etc/systemd/system/toy.service /root/stand-in; systemctl daemon-reload'))
  await on(`mkdir -p /root/stand-in/systemctl.units && cd /root/stand-in
printf %s ${quote(readFileSync(SYSTEMCTL, 'utf8'))} >systemctl && chmod +x systemctl
printf %s ${quote(UNIT)} | tee /etc/systemd/system/toy.service >systemctl.units/toy.service`)
  const answers = (program: string) =>
    on(COMMANDS.map((words) => `${program} ${words}; echo "${words}: exit $?"`).join('\n'))
  const real = await answers('/usr/bin/systemctl')
  t.regex(real, /^reload toy: exit 0$/m)
  t.is(await answers('/root/stand-in/systemctl'), real)
})
