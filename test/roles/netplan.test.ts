import test from 'ava'
import { checkSchema } from '../../core/inventory/schema-problems.ts'
import netplan from '../../roles/netplan/index.ts'
import { declared, facts, found, hosts } from './fixtures.ts'

const vitals = { skew: 0, timeSynchronised: true }
const seed = { nameservers: ['185.12.64.1'] }

for (const [machine, known] of Object.entries(facts))
  test(`netplan on ${machine}: nothing unless it is asked for, then the own CoreDNS first`, (t) => {
    t.deepEqual(declared(netplan, hosts[0], known), [])
    t.deepEqual(found(netplan, known, vitals), [])
    const wants = hosts.flatMap((host) => declared(netplan, host, known, seed).map(({ id, want }) => [id, want]))
    t.deepEqual(wants, [
      ['eth0', { nameservers: ['10.33.0.2', '185.12.64.1'] }],
      ['eth0', { nameservers: ['10.33.0.3', '185.12.64.1'] }],
    ])
    t.like(declared(netplan, hosts[0], known, { nameservers: [] })[0], { want: { nameservers: [] } })
    t.is(found(netplan, known, vitals, seed).length, known.resolved ? 0 : 1)
  })

test('netplan says why it would be in vain, unless it only takes away', (t) => {
  const known = { ...facts.debian13, publicInterface: undefined }
  t.deepEqual(
    found(netplan, known, vitals, seed).map(({ message }) => message),
    [
      'the nameservers of netplan would have no effect: systemd-resolved is not installed',
      'there is no public interface that netplan could give nameservers: no default route was found',
    ],
  )
  t.deepEqual(found(netplan, known, vitals, { nameservers: [] }), [])
})

test('netplan takes addresses alone', (t) => {
  const { problems } = checkSchema(netplan.vars, { nameservers: ['dns.example.com'] })
  t.deepEqual(
    problems.map(({ message }) => message),
    ['nameservers[0]: Invalid IPv4 address'],
  )
})
