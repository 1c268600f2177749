/** A DER element. Source: ITU-T X.690, 8.1 and 10.1 */
const der = (tag: number, ...parts: readonly Buffer[]): Buffer => {
  const content = Buffer.concat(parts)
  const size = content.length
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 0xff]
  return Buffer.concat([Buffer.from([tag, ...length]), content])
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts)
const set = (...parts: readonly Buffer[]): Buffer => der(0x31, ...parts)
const explicit = (part: Buffer): Buffer => der(0xa0, part)
const oid = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'))
const typed = (type: Buffer, content: Buffer): Buffer => sequence(type, explicit(der(0x04, content)))

/** 1.2.840.113549.1.7.1 */
const DATA = oid('2a864886f70d010701')
/** 1.2.840.113549.1.12.10.1.3 */
const CERTIFICATE_BAG = oid('2a864886f70d010c0a0103')
/** 1.2.840.113549.1.9.22.1 */
const X509 = oid('2a864886f70d01091601')
/** Java's attribute 2.16.840.1.113894.746875.1.1, for any usage (2.5.29.37.0). */
const TRUSTED = sequence(oid('6086480186f966adca7b0101'), set(oid('551d2500')))

/**
 * The certificates of a PEM bundle as a PKCS #12 file without a password. Java ignores a certificate without its
 * attribute, and OpenSSL before 3.2 cannot write that.
 * Source: RFC 7292, 4
 */
export const trustStore = (bundle: string): Buffer => {
  const bags = [...bundle.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)/g)].map(([, base64 = '']) =>
    sequence(CERTIFICATE_BAG, explicit(typed(X509, Buffer.from(base64, 'base64'))), set(TRUSTED)),
  )
  const version = der(0x02, Buffer.from([3]))
  return sequence(version, typed(DATA, sequence(typed(DATA, sequence(...bags)))))
}
