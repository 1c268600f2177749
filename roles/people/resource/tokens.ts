import { type People, type Person, TOKEN_PREFIX, tokenNameOf } from '../../../core/declare/people.ts'
import { declare, type Resource, type ResourceType, Unknown } from '../../../core/declare/resource.ts'
import { words } from '../../../core/remote/shell.ts'
import { unexpectedOutput } from '../../../core/resources/common/observe.ts'
import { failWith } from '../../../core/resources/common/replace.ts'
import { type HttpAccess, noAnswer } from '../../../core/resources/http/access.ts'
import { ASK, accessOf, answersIn, requestsTo } from '../../../core/resources/http/client.ts'

export const READER = 'caravan-reader'

type Want = Readonly<{ program: 'consul' | 'nomad'; api: HttpAccess; people: People }>

/** Source: the "ACL Tokens" APIs of Consul and Nomad */
type Body = Readonly<{
  AccessorID?: string
  Name?: string
  Description?: string
  Type?: string
  Policies?: readonly (string | Readonly<{ Name: string }>)[] | null
  Roles?: readonly Readonly<{ Name: string }>[] | null
}>

type Token = Readonly<{ name: string; rights: string; id: string }>

const bodyOf = (program: Want['program'], name: string, { access }: Person): Body => {
  if (program === 'consul')
    return { Description: name, Policies: [{ Name: access === 'admin' ? 'global-management' : READER }] }
  return access === 'admin' ? { Name: name, Type: 'management' } : { Name: name, Type: 'client', Policies: [READER] }
}

const tokenOf = ({ AccessorID = '', Name, Description, Type, Policies, Roles }: Body): Token => {
  const granted = [...(Policies ?? []), ...(Roles ?? [])].map((one) => (typeof one === 'string' ? one : one.Name))
  return { name: Name ?? Description ?? '', rights: Type === 'management' ? Type : granted.join(', '), id: AccessorID }
}

const compare = ({ program, people }: Want, have: readonly Token[]) => {
  const wanted = Object.entries(people).map(([name, person]) => bodyOf(program, tokenNameOf(name, person), person))
  const kept = wanted
    .map(tokenOf)
    .map((own) => have.find(({ name, rights }) => name === own.name && rights === own.rights))
  return {
    surplus: have.filter((one) => !kept.includes(one)),
    missing: wanted.filter((_, index) => kept[index] === undefined),
  }
}

const ownerOf = ({ name }: Token): string => name.split(' ')[1] ?? ''

const tokensIn = (text: string): readonly Token[] => {
  try {
    return (JSON.parse(text) as readonly Body[]).map(tokenOf).filter(({ name }) => name.startsWith(TOKEN_PREFIX))
  } catch {
    // the text contains tokens and must not be shown
    return unexpectedOutput('tokens', 'not a list of tokens')
  }
}

const tokensType: ResourceType<Want, readonly Token[]> = {
  name: 'tokens',
  probe: (all) => `${ASK}${all.map(({ want }) => `${accessOf(want.api)}ask /v1/acl/tokens\nreport\n`).join('')}`,
  requests: (_, { api }) => requestsTo(api, ['/v1/acl/tokens']),
  parse: (output) =>
    answersIn('tokens', output).map(({ status, text }) => (status === 200 ? tokensIn(text) : noAnswer(status, text))),
  diff: (want, have) => {
    const { surplus, missing } = compare(want, have)
    return [
      ...surplus.map((one) => ({ property: ownerOf(one), from: `token (${one.rights})`, to: 'revoked' })),
      ...missing
        .map(tokenOf)
        .map((one) => ({ property: ownerOf(one), from: 'absent', to: `new token (${one.rights})` })),
    ]
  },
  apply: ({ want, have }) => {
    if (Unknown.is(have)) return failWith(`${want.program} does not list its tokens: ${have.why}`)
    const { surplus, missing } = compare(want, have)
    const requests = [
      ...surplus.map(({ id }) => [`/v1/acl/token/${encodeURIComponent(id)}`, 'DELETE']),
      ...missing.map((body) => ['/v1/acl/token', 'PUT', JSON.stringify(body)]),
    ]
    const asking = requests.map((one) => `ask ${words(one)}\n[ $code = 200 ] || { refused >&2; exit 1; }\n`)
    return `${ASK}${accessOf(want.api)}${asking.join('')}`
  },
  asksProgram: true,
}

/** Exactly these people have a token. Consul or Nomad generates its value, and `playbooks/tokens.mjs` prints it. */
export const personalTokens = (want: Want): Resource => declare(tokensType, `of people in ${want.program}`, want)
