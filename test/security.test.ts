import { existsSync, readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'
import test from 'ava'
import unit from '../ava.config.mjs'
import { projectRoot } from '../core/local/project.ts'
import lab from './lab/ava.mjs'

type Shown = readonly [file: string, title: string]

/** Each protection that docs/security.md lists, and the tests that show it; a title may be the begin of a made one. */
const PROTECTIONS: readonly (readonly [claim: string, first: Shown, ...more: Shown[]])[] = [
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
    ['roles/crate-tls.test.ts', 'requires a certificate from nodes, and names only files in the job'],
  ],
  [
    'The certificates of Consul, Nomad and HAProxy do not admit it either.',
    ['roles/crate-tls.test.ts', 'gives a client certificate only to a host with a node'],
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
    [
      'roles/secrets-per-host.test.ts',
      ', not a server, gets only its own token and secrets shared by all hosts or clients',
    ],
    ['roles/consul-real.test.ts', 'limits each agent to its own node, and migrates a cluster with a shared token'],
    [
      'roles/consul-real.test.ts',
      "Nomad's clients can register services, but not as nomad or consul, and cannot create tokens",
    ],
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
    ['remote/local.test.ts', 'aborts with an error when the output exceeds the cap'],
    ['remote/local.test.ts', 'kills a run and its children when it times out'],
    ['converge/run.test.ts', 'rejects unexpected output, but accepts a banner before the answer'],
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
    'A signal that ends `npx caravan secrets edit` leaves no plain text.',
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

/** The directories that CI runs: those of `npm test`, and the lab's. */
const isInCi = (file: string): boolean =>
  [unit, lab].some(({ files }) => {
    const fits = (pattern: string) => matchesGlob(`test/${file}`, pattern.replace(/^!/, ''))
    return files.some(fits) && !files.some((pattern) => pattern.startsWith('!') && fits(pattern))
  })

// CI has root and all programs, so it skips none of these. It skips `slow`.
const DECLARES = /(?<![\w.])(test|both|asRoot|needs\([^()]*\))(\.serial)?\(\s*['"`](\$\{[^}]*\})?$/

const runsInCi = ([file, title]: Shown): boolean => {
  const path = join(projectRoot, 'test', file)
  if (!existsSync(path) || !isInCi(file)) return false
  const parts = readFileSync(path, 'utf8').split(title)
  // `title ${more}` is one test for each case
  return parts.slice(1).some((after, index) => /^(['"`]|\$\{)/.test(after) && DECLARES.test(parts[index] ?? ''))
}

test('does not count a test that is missing, slow, or in a suite that CI does not run', (t) => {
  const others: readonly Shown[] = [
    ['security.test.ts', 'whatever'],
    ['lab/least-secret.test.ts', 'the secrets of a client cannot write ACLs, keys, jobs or other Consul nodes'],
    ['crate/tls.test.ts', 'admits only the certificate of a node to the transport port'],
    ['fuzz/hostile-host.test.ts', 'a hostile host: '],
  ]
  t.deepEqual(others.filter(runsInCi), [])
})

test('every protection that docs/security.md lists has a test that CI runs', (t) => {
  const page = readFileSync(join(projectRoot, 'docs/security.md'), 'utf8')
  const lists = [...page.matchAll(/^Protections:\n\n((?:- .*\n)+)/gm)].flatMap(([, list = '']) =>
    list.trim().split('\n'),
  )
  t.deepEqual(
    lists,
    PROTECTIONS.map(([claim]) => `- ${claim}`),
  )
  t.deepEqual(
    PROTECTIONS.flatMap(([, ...tests]) => tests.filter((one) => !runsInCi(one))),
    [],
  )
})
