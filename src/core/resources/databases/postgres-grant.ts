import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import type { Remains } from '../../declare/remains.ts'
import { declare, NOT_NEEDED, type Resource, type ResourceType } from '../../declare/resource.ts'
import { followsType } from '../../declare/search-keys.ts'
import type { Thing } from '../../declare/thing.ts'
import type { ThingKind } from '../../declare/things.ts'
import { asUser } from '../../remote/as-user.ts'
import { count } from '../../text/layout.ts'
import { complementary } from '../common/complementary.ts'
import { declarationError } from '../common/declared.ts'
import { REMOVAL } from '../files/removal.ts'
import { fromScripts } from '../run/own-type.ts'
import { checkName } from './declared.ts'
import { dueStatements, type GrantKind, type GrantWant, KINDS } from './postgres-acl.ts'
import { refuseRivals } from './postgres-rivals.ts'
import { connect, idOn, literal, POSTGRES_SERVER, type PostgresServer, postgresPaths, psql } from './psql.ts'

const POSTGRES_GRANT_OPTIONS = {
  /** One of `database`, `schema`, `tables`, `sequences` and `functions`, or `roles` for memberships. */
  on: required<GrantKind>('text'),
  /** Required except for `roles`. */
  database: optional('text'),
  /** Such as `['SELECT', 'INSERT']` or `['ALL']`. Required except for `roles`. */
  privileges: optional('list'),
  /** The schema itself, or that of the tables, sequences or functions. Default: `'public'`. */
  schema: optional('text'),
  /** The tables, sequences, roles, or functions such as `total(integer)`. Required for roles. Default: all that the schema has now. */
  names: optional('list'),
  /** Sets the privileges on what this user creates in the schema from now on, and not on what exists. */
  createdBy: optional('text'),
  /** The user may grant them to others. Default: `false`. */
  grantOption: optional('flag'),
  /** Revokes the user's other privileges on these objects. Default: `false`. */
  exclusive: optional('flag'),
  /** Revokes these privileges or memberships. Default: `false`. */
  absent: optional('flag'),
  ...POSTGRES_SERVER,
}

export type PostgresGrantOptions = OptionsOf<typeof POSTGRES_GRANT_OPTIONS> & PostgresServer

/** A database that was dropped has no grants to take back. */
const endWithout = (database: string): string =>
  `SELECT NOT EXISTS (SELECT FROM pg_database WHERE datname = ${literal(database)}) AS is_gone \\gset
\\if :is_gone
SELECT '[]';
\\quit
\\endif
`

const inDatabase = (want: GrantWant, sql: string): string => {
  const { database, sparesOwner } = want
  return psql(
    want,
    `${database === undefined ? '' : (sparesOwner ? endWithout(database) : '') + connect(database)}\n${sql}`,
  )
}

const printDue = (want: GrantWant): string => inDatabase(want, `SELECT to_json(ARRAY(${dueStatements(want)}));`)

/** The observed state is the list of statements that are due. */
const scripted = fromScripts<GrantWant, readonly string[]>({
  name: 'postgresGrant',
  user: 'postgres',
  probe: (_, want) => printDue(want),
  parse: (output) => JSON.parse(output),
  diff: (_, due) => {
    if (due.length === 0) return []
    const from = `lacks ${due[0]}${due.length > 1 ? ` and ${count(due.length - 1, 'more statement')}` : ''}`
    return [{ property: 'privileges', from, to: 'as declared', diff: { from: '', to: `${due.join('\n')}\n` } }]
  },
  apply: (_, want) => {
    const due = dueStatements(want)
    return inDatabase(want, `BEGIN;\nSELECT '${NOT_NEEDED}' WHERE NOT EXISTS (${due});\n${due} \\gexec\nCOMMIT;`)
  },
})

/** The want that revokes one privilege or membership. */
const revoking = (want: GrantWant): GrantWant => ({
  ...want,
  grantOption: false,
  exclusive: false,
  absent: true,
  sparesOwner: true,
})

const nameOf = (want: GrantWant): string => [idOn('postgresGrant', idOf(want), want), ...want.privileges].join(': ')

/** A grant on all objects of a schema and one on some of them overlap, so each keeps the other in another playbook. */
const thingOf = (want: GrantWant): Thing => {
  const all = `postgresGrant:${nameOf({ ...want, names: undefined })}`
  const { user, on, database, schema, names, createdBy, privileges, port } = want
  return {
    kind: 'postgresGrant',
    id: nameOf(want),
    identities: [`postgresGrant:${nameOf(want)}`],
    ...(names === undefined
      ? { keptBy: [`some of ${all}`] }
      : { keptBy: [all], madeBy: [all], claims: [`some of ${all}`] }),
    trace: JSON.stringify({ user, on, database, schema, names, createdBy, privileges, port }),
    isMissing: () => `[ "$(${asUser('postgres', printDue(revoking(want)))}\n)" = '[]' ]`,
  }
}

/** One for each privilege and each name. */
const thingsOf = (_: string, want: GrantWant): readonly Thing[] => {
  const { on, names, privileges, absent } = want
  const each = privileges.includes('ALL') ? KINDS[on].privileges : privileges
  const lists = on === 'roles' ? [[]] : each.map((privilege) => [privilege])
  return (absent ? [] : lists).flatMap((one) =>
    (names?.map((name) => [name]) ?? [undefined]).map((some) => thingOf({ ...want, privileges: one, names: some })),
  )
}

const removalType: typeof scripted = {
  ...scripted,
  observes: postgresPaths,
  diff: (_, due) => (due.length === 0 ? [] : [REMOVAL]),
}

const wantOf = ({ traces: [trace = '{}'] = [] }: Remains): GrantWant => JSON.parse(trace)

/** The objects on which these resources still grant the privilege of a want without names. */
const stillGranted = (wide: GrantWant, declared: readonly Resource[]): readonly string[] =>
  declared
    .flatMap(({ type, id, want }) => (type.name === scripted.name ? (type.things?.(id, want) ?? []) : []))
    .map(({ trace = '{}' }): GrantWant => JSON.parse(trace))
    .flatMap((want) => (nameOf({ ...want, names: undefined }) === nameOf(wide) ? (want.names ?? []) : []))

export const postgresGrantKind: ThingKind = {
  removal: (remains, declared) => {
    const want = wantOf(remains)
    const except = want.names === undefined ? stillGranted(want, declared) : []
    return declare(removalType, remains.id, revoking({ ...want, except }))
  },
  sparesDeclared: (remains) => wantOf(remains).names === undefined,
}

const postgresGrantType: ResourceType<GrantWant, readonly string[]> = {
  ...scripted,
  observes: postgresPaths,
  things: thingsOf,
  owners: { merge: (first, second) => complementary(first, second, ['privileges']) },
  paths: { ...scripted.paths, among: refuseRivals },
  restarts: { ...scripted.restarts, reasons: ['privileges'] },
  // a migration may create tables
  order: {
    ...scripted.order,
    isOutdated: (_, follows) => followsType(['command', 'compose', 'postgresDatabase'], follows),
  },
}

/** Privileges or memberships of a user of the host's PostgreSQL, or of `PUBLIC`. @throws DeclarationError */
export const postgresGrant = factory((user: string, options: PostgresGrantOptions): Resource<GrantWant> => {
  const resource = `postgresGrant ${user}`
  checkOptions(resource, options, POSTGRES_GRANT_OPTIONS)
  const privileges = (options.privileges ?? []).map((name) =>
    String(name)
      .toUpperCase()
      .replace(/^TEMP$/, 'TEMPORARY'),
  )
  const problem = options.on === 'roles' ? membershipProblem(options) : privilegeProblem(options, privileges)
  if (problem !== undefined) throw declarationError(resource, problem)
  const {
    on,
    database,
    schema = 'public',
    names,
    createdBy,
    port,
    grantOption = false,
    exclusive = false,
    absent = false,
  } = options
  if (absent && (grantOption || exclusive))
    throw declarationError(resource, '"absent" takes neither "grantOption" nor "exclusive"')
  for (const name of [user, database, schema, createdBy]) if (name !== undefined) checkName(resource, name, 63)
  for (const name of names ?? []) checkName(resource, name, on === 'functions' ? 1000 : 63)
  const grantee = user === 'public' ? 'PUBLIC' : user
  const want = { user: grantee, on, database, schema, names, createdBy, privileges, grantOption, exclusive, absent }
  return declare(postgresGrantType, idOn(resource, idOf(want), options), {
    ...want,
    ...(port !== undefined && { port }),
  })
})

const idOf = ({ user, on, database, schema, names, createdBy, absent }: GrantWant): string =>
  [
    `${user} // ${absent ? 'not ' : ''}on ${on}`,
    names?.join(', '),
    createdBy && `created by ${createdBy}`,
    on === 'database' ? database : database && `${on === 'schema' ? '' : 'in '}${database}.${schema}`,
  ]
    .filter(Boolean)
    .join(' ')

const membershipProblem = ({ names = [], database, privileges, schema, createdBy, exclusive }: PostgresGrantOptions) =>
  names.length === 0 || database || privileges || schema || createdBy || exclusive
    ? 'a membership needs "names", and takes only "grantOption", "absent" and "port" besides'
    : undefined

const privilegeProblem = (
  { on, database, schema, names, createdBy }: PostgresGrantOptions,
  privileges: readonly string[],
) => {
  if (!Object.hasOwn(KINDS, on)) return `"on" must be one of ${Object.keys(KINDS).join(', ')}`
  if (database === undefined || privileges.length === 0) return 'it needs "database" and "privileges"'
  const known = [...KINDS[on].privileges, 'ALL']
  const unknown = privileges.find((name) => !known.includes(name))
  if (unknown !== undefined) return `${unknown} is not a privilege on ${on}: use ${known.join(', ')}`
  if ((on === 'database' || on === 'schema') && (names || createdBy))
    return `a ${on} takes neither "names" nor "createdBy"`
  if (on === 'database' && schema !== undefined) return 'a database takes no "schema"'
  if (names?.length === 0) return '"names" is empty: leave it out for all of the schema'
  return names && createdBy ? 'it takes "names" or "createdBy", not both' : undefined
}
