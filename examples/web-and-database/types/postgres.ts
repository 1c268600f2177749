import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto'
import { defineResource, quote, type Secret } from 'caravan'

/** Runs SQL in which psql quotes the variables: `:'name'` as text, and `:"name"` as an identifier. */
const psql = (sql: string, variables: Readonly<Record<string, string>>): string => {
  const settings = Object.entries(variables).map(
    ([name, value]) =>
      `\\set ${name} '\\x${Buffer.from(value)
        .toString('hex')
        .replaceAll(/..(?!$)/g, '$&\\x')}'`,
  )
  return `printf '%s\\n' ${[...settings, sql].map(quote).join(' ')} | psql -XAtq -v ON_ERROR_STOP=1`
}

/** What PostgreSQL stores of a password, so that neither its log nor the plan sees the password. Source: RFC 5803 */
const verifierOf = (password: Secret, salt: string): string => {
  const salted = pbkdf2Sync(password.reveal(), Buffer.from(salt, 'base64'), 4096, 32, 'sha256')
  const [client, server] = ['Client Key', 'Server Key'].map((text) =>
    createHmac('sha256', salted).update(text).digest(),
  )
  const stored = createHash('sha256')
    .update(client ?? '')
    .digest('base64')
  return `SCRAM-SHA-256$4096:${salt}$${stored}:${server?.toString('base64')}`
}

export const postgresUser = defineResource<{ password: Secret }, string>({
  name: 'postgresUser',
  user: 'postgres',
  probe: (name) => psql("SELECT coalesce(rolpassword, 'none') FROM pg_authid WHERE rolname = :'name';", { name }),
  parse: (output) => output.trim(),
  diff: ({ password }, verifier) => {
    if (verifier === '') return [{ property: 'state', from: 'absent', to: 'present' }]
    const isRight = verifier === verifierOf(password, /:([^$]*)/.exec(verifier)?.[1] ?? '')
    return isRight ? [] : [{ property: 'password', from: 'another', to: 'as declared' }]
  },
  apply: (name, { password }) =>
    psql(
      `SELECT format('CREATE ROLE %I', :'name') WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'name') \\gexec
ALTER ROLE :"name" LOGIN PASSWORD :'verifier';`,
      { name, verifier: verifierOf(password, randomBytes(16).toString('base64')) },
    ),
})

export const postgresDatabase = defineResource<{ owner: string }, string>({
  name: 'postgresDatabase',
  user: 'postgres',
  probe: (name) => psql("SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = :'name';", { name }),
  parse: (output) => output.trim(),
  diff: ({ owner }, have) => (have === owner ? [] : [{ property: 'owner', from: have || 'absent', to: owner }]),
  apply: (name, { owner }) =>
    psql(
      `SELECT format('CREATE DATABASE %I', :'name') WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'name') \\gexec
ALTER DATABASE :"name" OWNER TO :"owner";`,
      { name, owner },
    ),
})
