import type * as Caravan from '../../../index.ts'
import { AT, type Entry } from '../entry.ts'
import { AROUND_PIPES, EARLY_READERS, EVERYDAY, type Idioms, IN_CONFLICT, LINE_BY_LINE, OF_BASH } from './idioms.ts'

const scriptsOf = (idioms: Idioms) =>
  Object.entries(idioms).map(([name, text]) => ({
    name,
    run: `mkdir ${AT}/${name}; cd ${AT}/${name}; exec >output\n${text}`,
    unless: `test -d ${AT}/${name}`,
  }))

/** Only the script of a timer, because the host has no systemd. */
const scriptOfTimer = (c: typeof Caravan, name: string, run: string) =>
  c.timer(`case-${name}`, { at: '03:00', run }).filter(({ id }) => id.endsWith('.sh'))

/** Runs the scripts of timers as systemd does. Source: systemd.exec(5), IgnoreSIGPIPE= */
const RUN_TIMERS = `trap '' PIPE
for job in /etc/systemd/system/case-*.sh; do
  env -i PATH=/usr/bin:/bin sh "$job" </dev/null || echo "$job exits with $?"
  rm "$job"
done`

type Place = (idioms: Idioms) => Omit<Entry, 'name'>

/** The places where a user writes a script. A run has all the idioms, because it costs more than they do. */
const PLACES = {
  command: (idioms) => ({ role: (c) => scriptsOf(idioms).map(({ name, ...options }) => c.command(name, options)) }),
  'host.$': (idioms) => ({ onHost: scriptsOf(idioms).map(({ run }) => run) }),
  timer: (idioms) => ({
    since: 'f60273a6',
    role: (c) => scriptsOf(idioms).flatMap(({ name, run }) => scriptOfTimer(c, name, run)),
    look: RUN_TIMERS,
  }),
  'own type': (idioms) => ({
    since: 'f60273a6',
    role: (c) => {
      const idiom = c.defineResource<{ run: string; unless: string }, string>({
        name: 'idiom',
        probe: (_, { unless }) => `${unless} || echo due`,
        parse: (output) => output.trim(),
        diff: (_, have) => (have === '' ? [] : [{ property: 'state', from: have, to: 'run' }]),
        apply: (_, { run }) => run,
      })
      return scriptsOf(idioms).map(({ name, ...want }) => idiom(name, want))
    },
  }),
} satisfies Record<string, Place>

const everywhere = (title: string, idioms: Idioms, more: Partial<Entry> = {}): readonly Entry[] =>
  Object.entries(PLACES).map(([place, entryOf]) => ({ name: `${place}: ${title}`, ...entryOf(idioms), ...more }))

/** One script with a subshell for each idiom, which is faster than a resource for each. */
const inOneScript = (idioms: Idioms): Idioms => ({
  all: scriptsOf(idioms)
    .map(({ run }) => `(\n${run}\n)`)
    .join('\n'),
})

const guarded = (unless: string): Pick<Entry, 'role'> => ({
  role: (c) => [c.command('guarded', { run: `echo ran >${AT}/ran`, unless })],
})

const validated = (validate: string): Pick<Entry, 'role'> => ({
  role: (c) => [c.file(`${AT}/conf`, { content: 'port 80\n', validate })],
})

export const SCRIPTS: readonly Entry[] = [
  { name: 'command: everyday idioms', ...PLACES.command(EVERYDAY) },
  ...everywhere('everyday idioms in one script', inOneScript(EVERYDAY)).slice(1),
  ...everywhere('readers that close early', EARLY_READERS, {
    corrected: { in: ['9d6b7069'], why: 'a closed pipe counted as a failure', to: 'f60273a6' },
  }),
  ...everywhere('idioms of bash', OF_BASH, { since: '9d6b7069' }),
  { name: 'command: unchanged meaning of pipes', ...PLACES.command(AROUND_PIPES), since: '9d6b7069' },
  { name: 'command: unchanged meaning of lines', ...PLACES.command(LINE_BY_LINE) },
  ...everywhere('a failed stage', { dump: 'false | gzip >/dev/null' }),
  ...Object.entries(IN_CONFLICT).map(([name, text]) => ({
    name: `command: ${name}`,
    ...PLACES.command({ [name]: text }),
  })),
  { name: 'timer: failures that 0.1.0 ignored', ...PLACES.timer(IN_CONFLICT) },
  { name: 'host.$: an unset variable', onHost: [`if [ -z "$http_proxy" ]; then echo direct >${AT}/route; fi`] },
  {
    name: 'command: UID in env',
    since: 'f60273a6',
    role: (c) => [c.command('up', { cwd: AT, env: { UID: 1000 }, run: 'printenv UID >uid', unless: 'test -s uid' })],
    corrected: { in: ['9d6b7069'], why: 'bash rejected the variable', to: 'f60273a6' },
  },
  {
    name: 'command: reboot as a label of case',
    role: (c) => {
      const run = `case reload in\nreboot) touch /run/reboot-required ;;\n*) touch ${AT}/done ;;\nesac`
      return [c.command('mode', { run, unless: `test -e ${AT}/done` })]
    },
    corrected: { in: ['9d6b7069'], why: 'the label was refused as a reboot', to: 'f60273a6' },
  },
  {
    name: 'command: as a user, after its input',
    since: 'f60273a6',
    before: 'install -d -o daemon -g daemon home',
    role: (c) => {
      const input = c.file(`${AT}/input`, { content: 'a\n' })
      const run = 'echo "$USER $HOME $WORD" | cat - ../input >built'
      return [input, c.command('build', { user: 'daemon', cwd: `${AT}/home`, env: { WORD: "it's" }, run, on: [input] })]
    },
  },
  {
    name: 'timer: the home of root',
    since: 'f60273a6',
    role: (c) => scriptOfTimer(c, 'home', 'echo "$HOME/tmp"'),
    look: RUN_TIMERS,
    corrected: { in: ['f60273a6', '9d6b7069'], why: 'HOME was not set', to: { exit: 0, machine: ['/root/tmp'] } },
  },
  { name: 'guard: only its last command decides', ...guarded(`false\ncat none | test -e ${AT}/ran`) },
  { name: 'guard: a reader that closes early', ...guarded('seq 200000 | grep -q 1') },
  {
    name: 'guard: both streams',
    since: '9d6b7069',
    ...guarded(`ls ${AT}/ran &>/dev/null`),
    corrected: {
      in: ['9d6b7069'],
      why: 'dash ran it in the background, so it always held',
      to: { exit: 0, machine: ['ran f 644 root:root', 'ran:ran'] },
    },
  },
  { name: 'validate: accepts', ...validated('yes | head -n 1; grep none "$1" | wc -l') },
  { name: 'validate: rejects', fails: true, ...validated('grep -q listen "$1"') },
  { name: 'validate: a failed line before the last', ...validated('grep -q listen "$1"\ngrep -q port "$1"') },
]
