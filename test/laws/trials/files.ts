import {
  absent,
  block,
  certificate,
  directory,
  file,
  haproxyConfig,
  json,
  line,
  permissions,
  Secret,
  symlink,
} from '../../../index.ts'
import { authority } from '../../../testing/authority.ts'
import { NEIGHBOURS, type Subject } from '../subject.ts'

const CONFIG = '/srv/app/app.conf'
const THEIRS = '/home/alice/app.env'
const BOTH = [CONFIG, THEIRS]

const SHARED = `${NEIGHBOURS}
printf '%s\\n' '# theirs' port=1 old=yes name=shop >${CONFIG}
cp ${CONFIG} ${THEIRS}; chown alice:web ${THEIRS}; chown root:web ${CONFIG}; chmod 664 ${CONFIG}; chmod 640 ${THEIRS}`

const SHARED_EDITS = {
  'saved on Windows': `sed -i 's/\\r*$/\\r/' ${BOTH.join(' ')}`,
  'a line more': `for file in ${BOTH.join(' ')}; do printf 'extra=1' >>$file; echo >>$file; done`,
  'no last newline': `for file in ${BOTH.join(' ')}; do text=$(cat $file); printf %s "$text" >$file; done`,
  'another mode': `chmod 660 ${BOTH.join(' ')}`,
}

const KEPT = '/srv/app/kept.conf'
const kept = (content: string | Secret) => file(KEPT, { content, keepPermissions: true })

const OF_ANSIBLE = '/srv/app/ansible.conf'
const marker = '# {mark} ANSIBLE MANAGED BLOCK'

const haproxy = (port: number): string => `global\n  maxconn 100\n\nfrontend web\n  bind :${port}\n`

export const FILES: Readonly<Record<string, Subject>> = {
  file: {
    exports: ['file'],
    trial: () => ({
      foreign: `${SHARED}\ncp -p ${THEIRS} ${KEPT}`,
      declarations: {
        plain: [...BOTH.map((path) => file(path, { content: 'one\n' })), kept('one\n')],
        owned: [
          ...BOTH.map((path) => file(path, { content: 'two\n', owner: 'alice', group: 'web', mode: '0640' })),
          kept('two\n'),
        ],
        secret: [
          file(CONFIG, { content: Secret.of('password', 'three\n'), validate: 'test -s "$1"' }),
          kept(Secret.of('password', 'three\n')),
        ],
        large: [file(CONFIG, { content: Buffer.alloc(1100 * 1024, 'x') }), kept('four\n')],
      },
      edits: {
        edited: `echo edited >>${CONFIG}; chmod 600 ${THEIRS}`,
        'a link': `ln -sf report.pdf ${CONFIG}`,
        'a hard link': `ln -f ${CONFIG} /srv/app/copy`,
        removed: `rm ${BOTH.join(' ')}`,
      },
    }),
  },
  directory: {
    exports: ['directory'],
    trial: () => ({
      foreign: NEIGHBOURS,
      declarations: {
        plain: [directory('/srv/app'), directory('/opt/a/b/c', { parents: true })],
        shared: ['/srv/app', '/opt/a/b/c'].map((path) =>
          directory(path, { parents: true, owner: 'alice', group: 'web', mode: '2775' }),
        ),
      },
      edits: { filled: 'echo mine >/opt/a/b/c/mine', closed: 'chmod 700 /srv/app', removed: 'rm -r /opt/a' },
    }),
  },
  symlink: {
    exports: ['symlink'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nmkdir /srv/app/v1 /srv/app/v2; echo one >/srv/app/v1/code`,
      declarations: {
        first: [symlink('/srv/app/current', 'v1')],
        second: [symlink('/srv/app/current', '/srv/app/v2')],
        dangling: [symlink('/srv/app/current', 'v3')],
      },
      edits: {
        'a file': 'rm /srv/app/current; echo mine >/srv/app/current',
        turned: 'ln -sfn ../nas /srv/app/current',
      },
    }),
  },
  absent: {
    exports: ['absent'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nmkdir -p /srv/old/deep; echo data >/srv/old/deep/data; ln -s ../nas /srv/old/link`,
      declarations: {
        whole: [absent('/srv/old', { recursive: true })],
        link: [absent('/srv/old/link')],
        'a file': [absent('/srv/app/report.pdf')],
      },
      edits: {
        filled: 'mkdir -p /srv/old/more; echo more >/srv/old/more/data',
        mounted: 'mkdir -p /srv/old/nas; mount --bind /srv/nas /srv/old/nas',
      },
    }),
  },
  line: {
    exports: ['line'],
    trial: () => ({
      foreign: SHARED,
      shared: BOTH,
      declarations: {
        second: BOTH.map((path) => line(path, { match: /^port=\d+$/, line: 'port=2' })),
        third: BOTH.map((path) => line(path, { match: /^port=\d+$/, line: 'port=3', validate: 'test -s "$1"' })),
        every: BOTH.map((path) => line(path, { match: /^port=\d+$/, line: 'port=4', occurrence: 'all' })),
        removed: BOTH.flatMap((path) => [
          line(path, { match: /^port=\d+$/, line: 'port=2' }),
          line(path, { match: /^old=yes$/, absent: true }),
        ]),
      },
      edits: SHARED_EDITS,
      // a line ends as the others of its file do
      leftovers: /: ending$/,
    }),
  },
  block: {
    exports: ['block'],
    trial: () => ({
      foreign: `${SHARED}
printf '%s\\n' first '# BEGIN ANSIBLE MANAGED BLOCK' limit=0 '# END ANSIBLE MANAGED BLOCK' last >${OF_ANSIBLE}`,
      shared: [...BOTH, OF_ANSIBLE],
      declarations: {
        short: [
          ...BOTH.map((path) => block(path, { name: 'ours', content: 'limit=1\n' })),
          block(OF_ANSIBLE, { marker, content: 'limit=1\n' }),
        ],
        long: [
          ...BOTH.map((path) => block(path, { name: 'ours', content: 'limit=2\nsize=3\n', after: /^port/ })),
          block(OF_ANSIBLE, { marker, content: 'limit=2\n' }),
        ],
        absent: [
          ...BOTH.map((path) => block(path, { name: 'ours', absent: true })),
          block(OF_ANSIBLE, { marker, absent: true }),
        ],
      },
      edits: SHARED_EDITS,
      // an absent block stands for its markers too
      implied: /^line "# (BEGIN|END) ANSIBLE MANAGED BLOCK" .*: exists$/,
      leftovers: /: ending$/,
    }),
  },
  json: {
    exports: ['json'],
    trial: () => ({
      foreign: `${NEIGHBOURS}
echo '{"theirs": 1, "log": {"level": "info"}}' | tee /srv/app/a.json >/home/alice/a.json
chown alice:web /home/alice/a.json; chmod 640 /srv/app/a.json /home/alice/a.json`,
      declarations: {
        on: [json('/srv/app/a.json', { merge: { debug: true, log: { size: 1 } }, stamp: '/var/lib/caravan/a' })],
        off: [json('/srv/app/a.json', { merge: { debug: false }, stamp: '/var/lib/caravan/a' })],
        theirs: [
          json('/srv/app/a.json', { merge: { debug: false }, stamp: '/var/lib/caravan/a' }),
          json('/home/alice/a.json', { merge: { debug: false }, owner: 'alice' }),
        ],
      },
      edits: { 'another mode': 'chmod 600 /srv/app/a.json', 'saved on Windows': "sed -i 's/$/\\r/' /srv/app/a.json" },
      list: `tr -d ' \\r\\n' </srv/app/a.json | grep -oE '"[a-z]+":[^,{}]+' | sed -E 's/^"([a-z]+)":/key \\1\\t/'`,
      implied: /^key (debug|size): /,
      volatile: /^\/srv\/app\/a\.json: content/,
    }),
  },
  permissions: {
    exports: ['permissions'],
    trial: () => ({
      foreign: `${NEIGHBOURS}\nmkdir /srv/app/uploads; echo a >/srv/app/uploads/a; ln -s ../../nas /srv/app/uploads/link`,
      declarations: {
        alice: [permissions('/srv/app/uploads', { owner: 'alice', group: 'web', recursive: true })],
        bob: [permissions('/srv/app/uploads', { owner: 'bob', group: 'bob', recursive: true })],
        mode: [permissions('/srv/app/report.pdf', { mode: '0600' })],
      },
      edits: {
        filled: 'echo b >/srv/app/uploads/b',
        mounted: 'mkdir /srv/app/uploads/nas; mount --bind /srv/nas /srv/app/uploads/nas',
      },
      // `recursive` stands for all that is below
      implied: /^\/srv\/app\/uploads\/[^:]*: (owner|group)$/,
    }),
  },
  certificate: {
    exports: ['certificate'],
    trial: () => ({
      foreign: NEIGHBOURS,
      declarations: {
        plain: [certificate('/srv/app/tls.pem', { subject: 'a', names: ['a'], ca: authority })],
        shared: [
          certificate('/srv/app/tls.pem', { subject: 'b', names: ['b'], ca: authority, group: 'web', mode: '0640' }),
        ],
      },
      edits: { emptied: ': >/srv/app/tls.pem', opened: 'chmod 644 /srv/app/tls.pem' },
      list: `[ ! -s /srv/app/tls.pem ] || printf 'subject /srv/app/tls.pem\\t%s\\n' "$(openssl x509 -noout -subject -in /srv/app/tls.pem)"`,
      volatile: /^\/srv\/app\/tls\.pem: content/,
    }),
    programs: ['openssl'],
  },
  haproxyConfig: {
    exports: ['haproxyConfig'],
    trial: () => ({
      foreign: NEIGHBOURS,
      shared: ['/srv/app/haproxy.cfg'],
      declarations: {
        first: [haproxyConfig('/srv/app/haproxy.cfg', { content: haproxy(80) })],
        second: [haproxyConfig('/srv/app/haproxy.cfg', { content: haproxy(8080), group: 'web', mode: '0640' })],
      },
      edits: {
        'a backend':
          "[ -f /srv/app/haproxy.cfg ] && printf '\\nbackend theirs\\n  balance first\\n' >>/srv/app/haproxy.cfg",
      },
      // owner, group and mode stay once somebody else has written the file
      leftovers: /haproxy\.cfg: (group|mode)$|# _version/,
    }),
  },
}
