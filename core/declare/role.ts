import type { z } from 'zod'
import { DeclarationError } from '../errors.ts'
import type { Secrets } from '../secrets/handles.ts'
import type { SecretKind } from '../secrets/kinds.ts'
import type { HealthCheck, HealthInput } from './health.ts'
import type { Cluster, Facts, Host, HostWithFacts } from './host.ts'
import type { Port } from './ports.ts'
import type { ImageOf, Pins, Releases } from './providers.ts'
import type { Resource } from './resource.ts'

/** What a role declares its resources from. */
export type RoleInput<Vars> = Readonly<{
  /** The host that the resources are for, with its facts. */
  host: HostWithFacts
  /** The whole inventory, whatever `--limit` says; without facts by type. */
  hosts: readonly Host[]
  cluster: Cluster
  /** Checked by the role's schema, with its defaults. */
  vars: Vars
  /** The cluster's secrets, of those that the role declared. */
  secrets: Secrets
  /** The releases of the products that the role declared. */
  releases: Releases
  /** The ports of a host, from all roles of the playbook. */
  portsOf: (host: Host) => readonly Port[]
  /** The images that the role declared. */
  image: ImageOf
}>

/** What a host says of itself that is true only for this moment. */
export type Vitals = Readonly<{
  /** Seconds by which the host's clock is ahead of ours at least; negative: behind; 0 where the difference is too small to be sure. */
  skew: number
  /** Whether something keeps the clock right. */
  timeSynchronised: boolean
}>

/** Something that a role found on a host which no resource can fix. An error keeps the host out of the run. */
export type Finding = Readonly<{
  level: 'error' | 'warning'
  message: string
  hint: string
  /** The name by which `acceptWarnings` of the inventory accepts it. Of warnings only; default: none can. */
  name?: string
}>

/** A number that a person must choose, such as how much memory a database gets beside other jobs: the set-up asks for it. */
export type Sizing = Readonly<{
  /** The var that holds it. */
  name: string
  /** The question, with its unit. */
  ask: string
  /** Why so much is proposed, in a line. */
  note: (machines: readonly Facts[]) => string
  /** The largest that these machines have room for. */
  most: (machines: readonly Facts[]) => number
}>

/** Something that a person can use once a role is set up. */
export type Access = Readonly<{
  /** Such as `CrateDB`. */
  topic: string
  /** What to know of it, such as `user admin, password`. */
  note?: string
  /** The playbook that opens or shows it, with its arguments; `docs` and a page: how to begin. */
  open: readonly [playbook: string, ...words: readonly string[]]
}>

/** What a host should have, as a function of the inventory and its facts. */
// biome-ignore lint/suspicious/noExplicitAny: a list of roles holds roles with different vars
export type Role<Vars = any> = Readonly<{
  name: string
  vars: z.ZodType<Vars>
  resources: (input: RoleInput<Vars>) => readonly Resource[]
  /** Looks at what cannot be declared, such as a clock that is wrong, before anything is planned. */
  preflight: (input: RoleInput<Vars> & Readonly<{ vitals: Vitals }>) => readonly Finding[]
  /** Vars that a new inventory of these machines needs. `size`: the answer to `sizing`. */
  propose: (machines: readonly Facts[], size?: number) => Readonly<Record<string, unknown>>
  /** What the set-up asks about it. */
  sizing: Sizing | undefined
  /** What `playbooks/status.mjs` asks its hosts. */
  health: (input: HealthInput<Vars>) => readonly HealthCheck[]
  /** The roles that it cannot work without. Where one of them is broken, `status` blames that one for failed checks of this. */
  builtOn: readonly string[]
  /**
   * A question to a host, which fails with the reason while the role cannot do without that host for some minutes. What
   * forms a cluster says it there. Default: it always can.
   */
  spares: (input: HealthInput<Vars>) => HealthCheck['ask'] | undefined
  /** A script that hands over the host's work before the host goes away. Default: nothing. */
  handsOver: (input: HealthInput<Vars>) => HealthCheck['ask'] | undefined
  /** What a person can use once it is set up: the run that sets it up ends with it. Default: nothing. */
  access: (input: Pick<HealthInput<Vars>, 'host' | 'cluster' | 'vars'>) => readonly Access[]
  /** The ports that it opens on a host. Default: none. */
  ports: (input: Pick<HealthInput<Vars>, 'host' | 'cluster' | 'vars'>) => readonly Port[]
  /** The secrets that it uses, by name, such as `consul-gossip-key`. Roles that name the same one share it. */
  secrets: Readonly<Record<string, SecretKind>>
  /** The products that it installs, with the versions that it pins by its vars. */
  products: (vars: Vars) => Pins
  /** The images of its jobs: their known vulnerabilities are looked for, and their digests are kept. */
  images: (vars: Vars) => readonly string[]
  /** The vars of other roles that it reads by `varsOf`; they are checked with its own. */
  reads: readonly z.ZodType[]
  /** True: where a project has its own role of this name, the vars under that name are the project's. */
  yieldsName?: boolean
  /** Whether the inventory turns it off. `status` then does not show it as healthy. Default: never. */
  isOff?: ((input: Pick<HealthInput<Vars>, 'cluster' | 'vars'>) => boolean) | undefined
}>

/** What a role may say of itself besides its resources. */
export type RoleOptions<Vars> = Partial<
  Pick<
    Role<Vars>,
    | 'preflight'
    | 'propose'
    | 'sizing'
    | 'health'
    | 'builtOn'
    | 'spares'
    | 'handsOver'
    | 'access'
    | 'ports'
    | 'secrets'
    | 'products'
    | 'images'
    | 'reads'
    | 'yieldsName'
    | 'isOff'
  > & {
    /** A script that fails while the role cannot lose this host. `spares` is its former name. */
    canStop: Role<Vars>['spares']
    /** A script that runs before the host stops. `handsOver` is its former name. */
    beforeStop: Role<Vars>['handsOver']
  }
>

/** Declares a role: its name, the schema of its vars (a strict object in which every key has a default), its resources. */
export const defineRole = <Schema extends z.ZodType>(
  name: string,
  vars: Schema,
  resources: (input: RoleInput<z.infer<Schema>>) => readonly Resource[],
  {
    preflight = () => [],
    propose = () => ({}),
    sizing,
    health = () => [],
    builtOn = [],
    spares = () => undefined,
    handsOver = () => undefined,
    canStop = spares,
    beforeStop = handsOver,
    access = () => [],
    ports = () => [],
    secrets = {},
    products = () => ({}),
    images = () => [],
    reads = [],
    yieldsName = false,
    isOff,
  }: RoleOptions<z.infer<Schema>> = {},
): Role<z.infer<Schema>> =>
  Object.freeze({
    name,
    vars: vars as z.ZodType<z.infer<Schema>>,
    resources,
    preflight,
    propose,
    sizing,
    health,
    builtOn,
    spares: canStop,
    handsOver: beforeStop,
    access,
    ports,
    secrets,
    products,
    images,
    reads,
    yieldsName,
    isOff,
  })

/** For each name, the role whose schema checks its vars. */
export const rolesByName = (roles: readonly Role[]): ReadonlyMap<string, Role> =>
  new Map([...roles, ...roles.filter(({ yieldsName }) => !yieldsName)].map((role) => [role.name, role]))

/** The vars of a role on a host, checked and with their defaults. */
export const ownVarsOf = <Vars>({ name, vars }: Role<Vars>, host: Host): Vars =>
  (host.vars[name] as Vars | undefined) ?? vars.parse({})

/** The vars of another role on a host, with defaults. List its schema in `reads`. @throws DeclarationError */
export const varsOf = <Schema extends z.ZodType>(host: Host, schema: Schema): z.infer<Schema> => {
  const name = schema.meta()?.title ?? ''
  const vars = host.vars[name]
  if (vars === undefined)
    throw new DeclarationError(`the vars of ${name || 'a role without a title'} were not read`, {
      hint: 'name their schema in `reads` of the role, and give it the title of its own role: .meta({ title })',
    })
  return vars as z.infer<Schema>
}
