import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { projectRoot } from '../core/local/project.ts'

type Shown = readonly [file: string, title: string]

/** Each protection that docs/security.md lists, and the tests that show it; a title may be the begin of a made one. */
const PROTECTIONS: readonly (readonly [claim: string, ...tests: Shown[]])[] = [
  [
    'Only their owner can read files with secrets.',
    ['secrets/sensitive.test.ts', 'writes a secret file unchanged for its owner alone, and never prints it'],
  ],
  [
    'No token is in an argument or the environment of a process.',
    ['resources/http/http.test.ts', 'sends the token, and keeps it out of arguments and the environment'],
    ['converge/health.test.ts', 'keeps a secret check out of arguments, and reports only its name'],
  ],
  [
    'Root never follows a link that a user controls.',
    ['resources/links.test.ts', 'law: root follows no link of a user: '],
  ],
  [
    "The hashes of HAProxy's passwords cannot be read, and their salt is random.",
    ['roles/haproxy.test.ts', 'haproxy: nobody else reads hashes, whatever mode others write the file with'],
    ['secrets/password-hash.test.ts', 'the salt is random and says nothing of the password; the hash is a secret'],
  ],
  [
    'A new Hetzner machine gets its host key through user-data, which every program there can read. The first login replaces that key.',
    [
      'lab/hetzner.test.ts',
      'machines.mjs makes a machine appear, whose first SSH has a known key, and which has another one then',
    ],
  ],
  [
    "The attacker reaches only SSH and the ports that roles open to the private network. This includes containers' ports.",
    ['roles/firewall.test.ts', 'for real: who reaches what, containers too'],
  ],
  [
    "It cannot join CrateDB as a node, because it has no certificate from CrateDB's CA.",
    ['crate/tls.test.ts', 'rejects another node once TLS is on, and keeps the data through the switch'],
  ],
  [
    'The certificates of Consul, Nomad and HAProxy do not admit it either.',
    ['crate/tls.test.ts', 'admits only the certificate of a node to the transport port'],
  ],
  [
    "The key of a CrateDB node is not in the job, and only root and the owner of the node's volume can read it.",
    ['roles/crate-tls.test.ts', 'writes the stores as the owner of the volume, and repairs them'],
    ['roles/crate-tls.test.ts', 'requires a certificate from nodes, and names only files in the job'],
  ],
  [
    'The key of a certificate authority reaches no host, so that no certificate can be signed there.',
    ['resources/certificate/certificate.test.ts', 'never sends the key of a CA to a host'],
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
    ['lab/least-secret.test.ts', 'the secrets of a client cannot write ACLs, keys, jobs or other Consul nodes'],
  ],
  [
    'A server keeps only the generation number and a digest of `secrets.age`. Neither opens the file.',
    [
      'commands/secrets-in-a-run.test.ts',
      'a server that was established before anything was kept is given it by the next run that changes something',
    ],
  ],
  [
    'The key of a certificate authority is not there either.',
    ['resources/certificate/certificate.test.ts', 'never sends the key of a CA to a host'],
  ],
  [
    "Checksums without the publisher's signature are rejected before any host is contacted.",
    ['converge/releases.test.ts', 'sums that cannot be trusted end the run before any host is asked anything'],
  ],
  [
    'An archive with a wrong checksum is not installed, and the installed files stay.',
    ['resources/artifact/artifact.test.ts', 'fails, names the URL and what came, and leaves what is there'],
  ],
  [
    'A package repository is accepted only with the declared key.',
    [
      'resources/apt/apt-repository.test.ts',
      'a key that did not sign it, or a repository that does not answer, leaves all as it was',
    ],
  ],
  [
    'Nothing is sent to a host whose key differs from the known one.',
    ['remote/ssh.test.ts', 'a changed host key is refused, whatever is requested'],
    ['remote/ssh.test.ts', 'a host that shows another type of key than the known one is not new'],
  ],
  [
    "A host's output cannot move the cursor or fake a line of another host.",
    ['terminal/ui.test.ts', 'escapes control characters in host output'],
  ],
  [
    'Endless output, garbage and silence do not affect the other hosts.',
    ['fuzz/hostile-host.test.ts', 'a hostile host: '],
  ],
  [
    'After an unclear answer, Caravan never treats a cluster as new or replaces its secrets.',
    ['commands/secrets-in-a-run.test.ts', 'no secrets are made where it is not known whether there is a cluster: '],
  ],
  [
    'An age identity that other users can read is rejected.',
    ['secrets/store.test.ts', 'an identity is made once, for its owner alone, where the environment says'],
    ['secrets/store.test.ts', 'rejects an identity that is invalid or readable by other users'],
  ],
  [
    'Records of runs have no secret in them.',
    ['secrets/redact.test.ts', 'redacts the known secrets in events, and keeps their identifying names'],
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
    ['commands/secrets-in-a-run.test.ts', 'rejects a file forged by somebody without access to the real one'],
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
  const lists = [...page.matchAll(/^Protections:\n\n((?:- .*\n)+)/gm)].flatMap(([, list = '']) =>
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
