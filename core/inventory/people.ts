import { z } from 'zod'
import { isRecipient } from '../secrets/identity.ts'

/** Field count per key type, including the type. Source: RFC 4253, 6.6; RFC 5656; RFC 8709; OpenSSH's PROTOCOL.u2f */
const FIELDS: Readonly<Record<string, number>> = {
  'ssh-ed25519': 2,
  'ssh-rsa': 3,
  'ecdsa-sha2-nistp256': 3,
  'ecdsa-sha2-nistp384': 3,
  'ecdsa-sha2-nistp521': 3,
  'sk-ssh-ed25519@openssh.com': 3,
  'sk-ecdsa-sha2-nistp256@openssh.com': 4,
}

/** sshd silently ignores a key that was cut off while pasting. */
const isPublicKey = (line: string): boolean => {
  const [, type = '', text = ''] = /^(\S+)\s+([A-Za-z0-9+/]+={0,2})(?:[ \t].*)?$/.exec(line.trim()) ?? []
  const blob = Buffer.from(text, 'base64')
  let [at, fields] = [0, 0]
  for (; at + 4 <= blob.length; fields++) at += 4 + blob.readUInt32BE(at)
  const isWhole = at === blob.length && fields === FIELDS[type] && blob.toString('base64') === text
  return isWhole && blob.toString('latin1', 4, 4 + type.length) === type
}

export const personSchema = z
  .strictObject({
    access: z.enum(['admin', 'reader']).meta({
      description: 'An admin has sudo and management tokens. A reader has the journal and tokens that only read',
    }),
    keys: z
      .array(z.string().refine(isPublicKey, 'must be the whole line of a .pub file, such as "ssh-ed25519 AAAA…"'))
      .default([])
      .meta({ description: 'Public SSH keys' }),
    age: z
      .string()
      .refine(isRecipient, 'must be the public key age1… that "npx caravan secrets init" prints')
      .optional()
      .meta({ description: 'The age recipient of an admin, who can then open `secrets.age`' }),
  })
  .refine(({ access, age }) => access === 'admin' || age === undefined, {
    path: ['age'],
    message: 'is for admins only, because secrets.age holds the management tokens',
  })

// Source: useradd(8), "Caveats"
const login = z.string().regex(/^[a-z][a-z0-9_-]{0,31}$/, 'must be a login name of small letters, digits, _ and -')

// the section is null after its last entry is deleted
export const peopleSchema = z
  .record(login, personSchema)
  .nullish()
  .meta({ description: 'The team, by login name (docs/roles/people.md)' })
