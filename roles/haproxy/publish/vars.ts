import { dnsLabel, z } from '../../../core/index.ts'

const LABEL = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?'
const DOMAIN = `(\\*\\.)?(${LABEL}\\.)+${LABEL}`
const KEY = new RegExp(`^${DOMAIN}(/[A-Za-z0-9._~-]+)*/?$`)

const site = z.strictObject({
  /** As Consul knows it. */
  service: dnsLabel.optional(),
  /** In its place, a page of the cluster: for addresses of `cluster.management` alone. */
  page: z.enum(['consul', 'nomad', 'crate']).optional(),
  /** Another domain that answers in place of this one. With `service`, that is served there. */
  redirectTo: z
    .string()
    .regex(new RegExp(`^(${LABEL}\\.)+${LABEL}$`), 'must be a domain in lower case, such as www.example.org')
    .optional(),
  /** Asks for a user and password. */
  login: z.boolean().optional(),
  /** Where the certificate comes from: the authority, asked by HTTP or by DNS, or `secrets.age`. */
  certificate: z.enum(['http', 'dns', 'own']).optional(),
})

type Entry = z.infer<typeof site>
export type Publish = Readonly<Record<string, Entry>>

/** What answers under a domain, below a path. */
export type Site = Readonly<{
  domain: string
  /** Such as `/api`; empty: all that no longer path has. */
  path: string
  service: string | undefined
  page: Entry['page']
  redirectTo: string | undefined
  login: boolean
  certificate: 'http' | 'dns' | 'own'
  /** The key in the inventory that it is from. */
  key: string
}>

const siteOf = (
  key: string,
  { service, page, redirectTo, login = false, certificate = 'http' }: Entry,
): readonly Site[] => {
  const [domain = '', ...parts] = key.replace(/\/$/, '').split('/')
  const own = { domain, path: parts.map((part) => `/${part}`).join(''), login, certificate, key, page }
  if (redirectTo === undefined) return [{ ...own, service, redirectTo }]
  const target = { ...own, domain: redirectTo, path: '', service, redirectTo: undefined }
  return [{ ...own, service: undefined, redirectTo }, ...(service === undefined ? [] : [target])]
}

/** All sites, the first that matches a request first: a domain before a wildcard, a longer path before a shorter one. */
export const sitesOf = (publish: Publish): readonly Site[] => {
  const rank = ({ domain, path }: Site) => (domain.startsWith('*') ? 0 : 1e6) + domain.length * 1e3 + path.length
  return Object.entries(publish)
    .flatMap(([key, entry]) => siteOf(key, entry))
    .sort((one, other) => rank(other) - rank(one) || (one.domain < other.domain ? -1 : 1))
}

/** Each domain, with where its certificate comes from. */
export const domainsOf = (publish: Publish): ReadonlyMap<string, Site['certificate']> =>
  new Map(sitesOf(publish).map(({ domain, certificate }) => [domain, certificate]))

type Problem = Readonly<{ key: string; message: string }>

const problemsOf = (publish: Publish): readonly Problem[] => {
  const wrong = Object.keys(publish).filter((key) => !KEY.test(key))
  if (wrong.length > 0)
    return wrong.map((key) => ({
      key,
      message: 'must be a domain in lower case, such as shop.example.com, or one with a path: shop.example.com/api',
    }))
  const sites = sitesOf(publish)
  return [
    ...Object.entries(publish).flatMap(([key, { service, page, redirectTo }]) =>
      service === undefined && page === undefined && redirectTo === undefined
        ? [{ key, message: 'needs the name of a service in Consul, as in { service: shop }' }]
        : page !== undefined && (service ?? redirectTo) !== undefined
          ? [{ key, message: 'page stands alone, without service or redirectTo' }]
          : [],
    ),
    ...sites.flatMap(({ domain, path, redirectTo, certificate, key }, index): readonly Problem[] => {
      const before = sites.slice(0, index).filter((one) => one.domain === domain)
      const same = before.find((one) => one.path === path)
      const other = before.find((one) => one.certificate !== certificate)
      return [
        ...(redirectTo === domain ? [{ key, message: `redirectTo: ${domain} leads to itself` }] : []),
        ...(same ? [{ key, message: `${domain}${path} is published twice, here and by ${same.key}` }] : []),
        ...(other
          ? [{ key, message: `${domain} has one certificate: set the same value for ${key} and for ${other.key}` }]
          : []),
        ...(domain.startsWith('*') && certificate === 'http'
          ? [{ key, message: 'a wildcard needs certificate: dns, or one of your own by certificate: own' }]
          : []),
      ]
    }),
  ]
}

export const publish = z
  .record(z.string(), site)
  .default({})
  .superRefine((all, { addIssue }) => {
    for (const { key, message } of problemsOf(all)) addIssue({ code: 'custom', path: [key], message })
  })
  .meta({
    description: 'Public domains, optionally with a path, and their services ([how](../publish.md))',
  })

export const acme = z
  .strictObject({
    directory: z.url({ protocol: /^https$/ }).default('https://acme-v02.api.letsencrypt.org/directory'),
    /** Default: hostmaster of the first domain. */
    email: z.email().optional(),
    /** A file of this project. */
    ca: z.string().min(1).optional(),
  })
  .prefault({})
  .meta({
    description:
      'The certificate authority: { directory, email, ca }. Default: Let’s Encrypt. ca is a file with the root that signed the authority’s own certificate',
  })
