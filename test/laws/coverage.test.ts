import test from 'ava'
import * as caravan from '../../index.ts'
import { crateUserSubject, IN_LAB, SWAP } from './trials/booted.ts'
import { ON_PRIVATE_MACHINE } from './trials/index.ts'

/** The exports that declare no resource, or only one of a type that has a trial. */
const OTHERS =
  `CLIS CaravanError Secret TOKEN_PREFIX account adopt ansibleVars answerOf apiType atLeast bareKey certificateLasts consulApi consulPut
  dataPlaneApiFor defineOptionalRole defineRole derivedBytes derivedIdentity derivedRecipient derivedUuid dnsLabel factsOf firstAddress
  insideTask isEnabled isNetwork isServer isWithin keptFiles markPath nameOfMember noticedGone onHosts onOne onlyIfActive
  passwordHash play privateIpOf publicNamesOf quote raftMultiplier safeText secretName secretText serversOf servesCertificate site stateOf
  status template tunnel underDeadMan varsOf versionSchema withApi z`.split(/\s+/)

test('each exported resource type has a trial of the three laws', (t) => {
  const crate = crateUserSubject(caravan.Secret.of('token', 'unused'))
  const subjects = [...Object.values({ ...ON_PRIVATE_MACHINE, ...IN_LAB }), SWAP, crate]
  const known = new Set([...OTHERS, ...subjects.flatMap(({ exports }) => exports)])
  t.deepEqual([...known].sort(), Object.keys(caravan).sort(), 'add a trial to test/laws/trials/')
})
