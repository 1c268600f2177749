import { isDeepStrictEqual } from 'node:util'
import { CaravanError } from '../errors.ts'
import { recipientsOf } from './identity.ts'
import type { FileKey, Store } from './store.ts'

/** A person's name → their age recipient. */
export type Recipients = Readonly<Record<string, string>>

/** The store, encrypted to these people. Recipients that never belonged to a person stay. */
export const withPeople = (store: Store, people: Recipients | undefined): Store => {
  if (people === undefined) return store
  const [former, wanted] = [Object.values(store.people ?? {}), Object.values(people)]
  const staying = store.recipients.filter((one) => wanted.includes(one) || !former.includes(one))
  return {
    ...store,
    recipients: [...new Set([...staying, ...wanted])],
    people: wanted.length === 0 ? undefined : people,
  }
}

export const sameRecipients = (one: Store, other: Store): boolean =>
  isDeepStrictEqual([one.recipients, one.people], [other.recipients, other.people])

/** @throws CaravanError if the key could not open the file with its new recipients */
export const requireAccess = async (file: string, { recipients }: Store, key: FileKey): Promise<void> => {
  if (key.kind === 'passphrase')
    throw new CaravanError(`${file} has a passphrase, so it cannot be encrypted to people`, {
      hint: 'npx zx playbooks/secrets.mjs rekey',
    })
  if (!(await recipientsOf(key.identities)).some((own) => recipients.includes(own)))
    throw new CaravanError(`this change of people would lock you out of ${file}`, {
      hint: 'ask another admin to run it',
    })
}
