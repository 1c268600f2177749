/**
 * Opens the usual age file with Node's own cryptography, because loading the library takes a tenth of a rerun's CPU time.
 * Each function returns undefined for anything else, and the library then decides. Source: c2sp.org/age
 */
import {
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  timingSafeEqual,
} from 'node:crypto'
import { base64, base64nopad, bech32 } from '@scure/base'

const ARMOR = /^-----BEGIN AGE ENCRYPTED FILE-----\n((?:.{64}\n)*.{1,64})\n-----END AGE ENCRYPTED FILE-----\n$/
const HEADER = /^(age-encryption\.org\/v1\n(?:-> X25519 \S{43}\n\S{43}\n)+---) (\S{43})\n/
const STANZA = /^-> X25519 (\S+)\n(\S+)$/gm

/** The DER bytes before a raw X25519 key. Source: RFC 8410 */
const PKCS8 = Buffer.from('302e020100300506032b656e04220420', 'hex')
const SPKI = Buffer.from('302a300506032b656e032100', 'hex')

const BYTES = { salt: 16, tag: 16, nonce: 12, chunk: 64 * 1024 }
/** The nonce of a first chunk that is also the last. */
const ONLY_CHUNK = Buffer.from('000000000000000000000001', 'hex')

const attempt = <Result>(work: () => Result): Result | undefined => {
  try {
    return work()
  } catch {
    return undefined
  }
}

const derive = (key: Uint8Array, salt: Uint8Array | '', label: string): Buffer =>
  Buffer.from(hkdfSync('sha256', key, salt, label, 32))

/** @throws Error if the tag is wrong */
const open = (key: Buffer, nonce: Buffer, sealed: Uint8Array): Buffer => {
  const cipher = createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: BYTES.tag })
  cipher.setAuthTag(sealed.subarray(-BYTES.tag))
  return Buffer.concat([cipher.update(sealed.subarray(0, -BYTES.tag)), cipher.final()])
}

/** @throws Error if the stanza is for another identity */
const unwrap = (identity: string, share: Uint8Array, wrapped: Uint8Array): Buffer => {
  const { bytes } = bech32.decodeToBytes(identity)
  const privateKey = createPrivateKey({ key: Buffer.concat([PKCS8, bytes]), format: 'der', type: 'pkcs8' })
  const publicKey = createPublicKey({ key: Buffer.concat([SPKI, share]), format: 'der', type: 'spki' })
  const recipient = createPublicKey(privateKey).export({ format: 'der', type: 'spki' }).subarray(SPKI.length)
  const salt = Buffer.concat([share, recipient])
  const key = derive(diffieHellman({ privateKey, publicKey }), salt, 'age-encryption.org/v1/X25519')
  return open(key, Buffer.alloc(BYTES.nonce), wrapped)
}

const fileKeyIn = (header: string, identities: readonly string[]): Buffer | undefined => {
  for (const [, share = '', wrapped = ''] of header.matchAll(STANZA))
    for (const identity of identities) {
      const key = attempt(() => unwrap(identity, base64nopad.decode(share), base64nopad.decode(wrapped)))
      if (key !== undefined) return key
    }
  return undefined
}

/** The bytes within an armor that no editor has changed. */
export const quickDearmor = (text: string): Uint8Array | undefined => {
  const lines = text.length > 2 * BYTES.chunk ? undefined : ARMOR.exec(text)?.[1]
  return lines === undefined ? undefined : attempt(() => base64.decode(lines.replaceAll('\n', '')))
}

/** The text of a file with one chunk, and only X25519 recipients. */
export const quickDecrypt = (file: Uint8Array, identities: readonly string[]): string | undefined =>
  attempt(() => {
    if (file.length > BYTES.chunk) return undefined
    const [header = '', signed = '', mac = ''] = HEADER.exec(Buffer.from(file).toString('latin1')) ?? []
    const fileKey = fileKeyIn(signed, identities)
    if (fileKey === undefined) return undefined
    const signer = createHmac('sha256', derive(fileKey, '', 'header'))
    if (!timingSafeEqual(signer.update(signed, 'latin1').digest(), base64nopad.decode(mac))) return undefined
    const payload = file.subarray(header.length)
    const key = derive(fileKey, payload.subarray(0, BYTES.salt), 'payload')
    return new TextDecoder().decode(open(key, ONLY_CHUNK, payload.subarray(BYTES.salt)))
  })
