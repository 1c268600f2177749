import { readFileSync } from 'node:fs'
import { z } from 'zod'
import {
  fingerprintsSchema,
  forEach,
  IMAGES,
  PRODUCTS,
  PROGRAMS,
  type Program,
  SETS,
  SIGNERS,
  versionSchema,
  vulnerabilitySchema,
} from '../declare/products.ts'
import { atLeast, compareVersions, VERSION } from '../declare/version.ts'
import { parseYamlFile } from '../inventory/yaml-file.ts'
import { quote } from '../local/quote.ts'

const url = z
  .string()
  .regex(
    /^https:\/\/([^\s{}?#]|\{(version|arch)\})+$/,
    'must be an https URL, with {version} and {arch} where they vary',
  )
const member = z.string().min(1)
const range = z
  .string()
  .refine((text) => /^[^ ]+( - [^ ]+)?$/.test(text) && text.split(' - ').every((end) => VERSION.test(end)), {
    error: 'must be a version, or a range such as 2.7.1 - 2.7.5',
  })

const program = {
  /** By the first version that is under it. */
  licences: z.record(versionSchema, z.string()),
  /** The publisher's list of all releases. */
  index: url,
  /** The service that runs it, and restarts by another version. */
  service: z.string().min(1).optional(),
  /** Which steps the publisher allows; without it any. */
  upgrades: z
    .strictObject({
      series: z.array(versionSchema).min(1),
      atOnce: z.int().min(1),
      advised: z.int().min(1),
      back: z.boolean(),
    })
    .optional(),
  /** What its series must be that of, so that a newer one is not better. */
  follows: z.string().optional(),
  /** Versions that are not installed, and why. */
  refused: z.record(range, z.string()).default({}),
}

const productSchema = z
  .strictObject({
    ...program,
    /** Debian's name of an architecture → the publisher's. */
    architectures: z.record(z.string(), z.string()),
    archive: url,
    /** What holds the sha256 of the archive, in the lines of `sha256sum`; one for all architectures, or one for each. */
    sums: url,
    /** Of the sums: detached, OpenPGP. */
    signature: url.optional(),
    signer: z.enum(SIGNERS).optional(),
    /** The file in the archive that is wanted; without it all. */
    member: member.optional(),
    /** Versions whose archives are named or laid out otherwise. */
    except: z
      .array(z.strictObject({ versions: z.array(range), archive: url.optional(), member: member.optional() }))
      .default([]),
  })
  .refine(({ signature, signer }) => (signature === undefined) === (signer === undefined), {
    error: 'signature and signer belong together',
  })

const vulnerability = z.strictObject({
  /** The first release that has it; default: the first of all. */
  since: versionSchema.default('0.0.0'),
  /** The first release without it of each series that has one. */
  fixed: z.array(versionSchema).min(1),
  allows: z.string().min(1),
})

const catalogueSchema = z.strictObject({
  sets: z.strictObject(forEach(SETS, z.strictObject(forEach(PROGRAMS, versionSchema)))),
  holes: z.strictObject(forEach(PROGRAMS, z.record(vulnerabilitySchema, vulnerability).default({}))),
  signers: z.strictObject(forEach(SIGNERS, z.strictObject({ key: url, fingerprint: fingerprintsSchema }))),
  products: z.strictObject(forEach(PRODUCTS, productSchema)),
  images: z.strictObject(forEach(IMAGES, z.strictObject(program))),
  /** Version → when and on what the lab saw a whole cluster with it be well. */
  proved: z.strictObject(forEach(PROGRAMS, z.record(versionSchema, z.string().min(1)).default({}))),
})

/** `versions.yaml`: what there is to install, where it comes from and how that is checked. */
export type Catalogue = z.infer<typeof catalogueSchema>

/** @throws CaravanError with every problem, each as `file:line:column: what`. */
export const parseCatalogue = (text: string, file: string): Catalogue =>
  parseYamlFile(text, file, catalogueSchema, `git checkout ${quote(file)}`)

export const readCatalogue = (file: string): Catalogue => parseCatalogue(readFileSync(file, 'utf8'), file)

export const programIn = ({ products, images }: Pick<Catalogue, 'products' | 'images'>, name: Program) =>
  ({ ...products, ...images })[name]

/** The licence of a program in a version, and that of later ones where it changes: `MPL-2.0; BUSL-1.1 from 1.6.6`. */
export const licenceOf = (catalogue: Catalogue, name: Program, version: string): string => {
  const licences = Object.entries(programIn(catalogue, name).licences).sort(([one], [other]) =>
    compareVersions(one, other),
  )
  const own = licences.findLastIndex(([since]) => atLeast(version, since))
  const later = licences.slice(own + 1, own + 2).map(([since, licence]) => `${licence} from ${since}`)
  return [licences[own]?.[1] ?? 'unknown', ...later].join('; ')
}

/** What the lab saw of a release: `proved in the lab on 2026-12-17 with Debian 12`, or that it never did. */
export const proofOf = ({ proved }: Catalogue, name: Program, version: string): string => {
  const seen = proved[name][version]
  return seen === undefined ? 'not proved in the lab' : `proved in the lab on ${seen}`
}
