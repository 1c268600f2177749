import { execFileSync } from 'node:child_process'
import { armor, Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import test from 'ava'
import { quickDearmor, quickDecrypt } from '../../core/secrets/quick-decrypt.ts'
import { storeText, unlock } from '../../core/secrets/store.ts'
import { needs } from '../programs/needs.ts'

const [own, other, stranger] = [await generateIdentity(), await generateIdentity(), await generateIdentity()]

const encrypt = async (text: string): Promise<Uint8Array> => {
  const encrypter = new Encrypter()
  for (const identity of [other, own]) encrypter.addRecipient(await identityToRecipient(identity))
  return encrypter.encrypt(text)
}

test('opens a file of the library with any of its identities, and with no other', async (t) => {
  for (const text of ['', 'grüß\n', 'x'.repeat(60_000)]) {
    const file = await encrypt(text)
    t.deepEqual(quickDearmor(armor.encode(file)), file)
    t.is(quickDecrypt(file, [stranger, own]), text)
    t.is(quickDecrypt(file, [stranger]), undefined)
  }
})

needs('age')('opens a file of the program age', async (t) => {
  const file = execFileSync('age', ['-r', await identityToRecipient(own)], { input: 'text' })
  t.is(quickDecrypt(file, [own]), 'text')
})

test('opens no file that is cut off, extended, or has a changed byte', async (t) => {
  const file = await encrypt('text')
  const damaged = [...file].flatMap((byte, at) => [file.with(at, byte ^ 1), file.subarray(0, at)])
  for (const one of [...damaged, Uint8Array.of(...file, 0)]) t.is(quickDecrypt(one, [own]), undefined)
})

test('leaves a store with several chunks or with CRLF to the library', async (t) => {
  const secrets = { long: 'x'.repeat(70_000) }
  const text = armor.encode(await encrypt(storeText({ recipients: [], secrets })))
  for (const saved of [text, text.replaceAll('\n', '\r\n')])
    t.like(await unlock('secrets.age', Buffer.from(saved), { kind: 'identities', identities: [own] }), { secrets })
})
