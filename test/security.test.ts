import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { projectRoot } from '../core/local/project.ts'

type Shown = readonly [file: string, title: string]

/** Each protection that docs/security.md lists, and the tests that show it; a title may be the begin of a made one. */
const PROTECTIONS: readonly (readonly [claim: string, ...tests: Shown[]])[] = [
  [
    'Files with secrets are for their owner alone.',
    ['secrets/sensitive.test.ts', 'a file with a secret arrives as it is, for its owner alone, and is never told'],
  ],
  [
    'No token is in an argument or the environment of a process.',
    ['resources/http/http.test.ts', 'the token is shown, and stands in no argument and no environment'],
    ['converge/health.test.ts', 'a secret question stands in no argument, and programs get its name'],
  ],
  [
    'Root follows no link that a user puts in its way.',
    ['resources/links.test.ts', 'law: root follows no link of a user: '],
  ],
  [
    "The hashes of HAProxy's passwords cannot be read, and their salt is random.",
    ['roles/haproxy.test.ts', 'haproxy: nobody else reads hashes, whatever mode others write the file with'],
    ['secrets/password-hash.test.ts', 'the salt is random and says nothing of the password; the hash is a secret'],
  ],
  [
    'A new machine at Hetzner gets its host key with its user-data, which every program there can read; it has another one after the first login.',
    [
      'lab/hetzner.test.ts',
      'machines.mjs makes a machine appear, whose first SSH has a known key, and which has another one then',
    ],
  ],
  [
    "It reaches SSH, and the ports that a role has for it; containers' ports are not an exception.",
    ['roles/firewall.test.ts', 'for real: who reaches what, containers too'],
  ],
  [
    'The key of a certificate authority reaches no host, so that no certificate can be signed there.',
    ['resources/certificate/certificate.test.ts', 'the key of a CA is in nothing that a host is sent'],
  ],
  [
    "The gossip key of Nomad's servers is not there.",
    [
      'roles/nomad.test.ts',
      'a server expects all servers and looks for the others; a client looks for all, and knows no gossip key',
    ],
  ],
  [
    "With all tokens that are on its disk, in its processes' environments and in what a run sends it, nobody writes to the ACLs, keys or jobs of the cluster, or registers `consul` or `nomad` on another node.",
    [
      'lab/least-secret.test.ts',
      'with all that a worker has nobody writes to ACLs, keys or jobs, or to other nodes in Consul',
    ],
  ],
  [
    'Of `secrets.age` a server keeps a number and a digest of what is encrypted, which open nothing.',
    [
      'commands/secrets-in-a-run.test.ts',
      'a server that was established before anything was kept is given it by the next run that changes something',
    ],
  ],
  [
    'The key of a certificate authority is not there either.',
    ['resources/certificate/certificate.test.ts', 'the key of a CA is in nothing that a host is sent'],
  ],
  [
    'Sums that the publisher did not sign are refused before any host is asked anything.',
    ['converge/releases.test.ts', 'sums that cannot be trusted end the run before any host is asked anything'],
  ],
  [
    'An archive that is not what its sum says is not installed, and what was there stays.',
    ['resources/artifact/artifact.test.ts', 'fails, names the URL and what came, and leaves what is there'],
  ],
  [
    'A package repository counts only with the key that was named.',
    [
      'resources/apt/apt-repository.test.ts',
      'a key that did not sign it, or a repository that does not answer, leaves all as it was',
    ],
  ],
  [
    'A host whose key is not the known one gets nothing.',
    ['remote/ssh.test.ts', 'a changed host key is refused, whatever is requested'],
    ['remote/ssh.test.ts', 'a host that shows another type of key than the known one is not new'],
  ],
  [
    'What it prints moves no cursor and feigns no line of another host.',
    ['terminal/ui.test.ts', 'no text of a host moves the cursor, ends a line or begins one'],
  ],
  [
    'Answers without end, garbage and silence cost the other hosts nothing.',
    ['fuzz/hostile-host.test.ts', 'a hostile host: '],
  ],
  [
    'An unclear answer makes nobody take an old cluster for a new one, and replace its secrets.',
    ['commands/secrets-in-a-run.test.ts', 'no secrets are made where it is not known whether there is a cluster: '],
  ],
  [
    'The age identity is for you alone; one that other users may read is refused.',
    ['secrets/store.test.ts', 'an identity is made once, for its owner alone, where the environment says'],
    ['secrets/store.test.ts', 'an identity that others may read, or that is none, is refused'],
  ],
  [
    'Records of runs have no secret in them.',
    [
      'secrets/redact.test.ts',
      'events lose the secrets that are held when they come, and keep the names that they are followed by',
    ],
  ],
  [
    'A signal that ends `secrets.mjs edit` leaves no plain text.',
    ['commands/secrets.test.ts', 'no plain text is left by '],
  ],
  [
    '`secrets.age` is encrypted, whole.',
    ['secrets/store.test.ts', 'the file is for its owner, armored, and leaves nothing beside it'],
  ],
  [
    'A forged file of secrets, or an older one, stops the next run before it plans anything.',
    ['commands/secrets-in-a-run.test.ts', 'a file that somebody made who cannot open ours is refused'],
    [
      'commands/secrets-in-a-run.test.ts',
      'an older file stops a run before it plans anything, also under --check, and says who has the newer one',
    ],
  ],
]

const isTest = ([file, title]: Shown): boolean => {
  const path = join(projectRoot, 'test', file)
  if (!existsSync(path)) return false
  const text = readFileSync(path, 'utf8')
  // `title ${more}` is one test for each case
  return [`('${title}'`, `("${title}"`, `(\`${title}\${`].some((begin) => text.includes(begin))
}

test('every protection that docs/security.md lists has a test', (t) => {
  const page = readFileSync(join(projectRoot, 'docs/security.md'), 'utf8')
  const lists = [...page.matchAll(/^What holds:\n\n((?:- .*\n)+)/gm)].flatMap(([, list = '']) =>
    list.trim().split('\n'),
  )
  t.deepEqual(
    lists,
    PROTECTIONS.map(([claim]) => `- ${claim}`),
  )
  t.deepEqual(
    PROTECTIONS.filter(([, ...tests]) => tests.length === 0 || !tests.every(isTest)).map(([claim]) => claim),
    [],
  )
  t.false(isTest(['security.test.ts', 'whatever']))
})
