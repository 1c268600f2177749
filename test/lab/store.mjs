// A store like Amazon's S3, with a bucket `backups`: store.mjs ADDRESS PORT DIRECTORY SECRET. The access key is CARAVAN.
// As long as the file DIRECTORY/fault says `down`, it answers 503; with `full` it takes nothing more.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
// @ts-expect-error it has no types
import S3rver from '@20minutes/s3rver'
// @ts-expect-error nor has this
import account from '@20minutes/s3rver/lib/models/account.js'

const [address, port, directory = '', secret] = process.argv.slice(2)
account.DUMMY_ACCOUNT.createKeyPair('CARAVAN', secret)
const store = new S3rver({
  address,
  port: Number(port),
  directory,
  silent: true,
  configureBuckets: [{ name: 'backups' }],
})

const fault = () => {
  try {
    return readFileSync(join(directory, 'fault'), 'utf8')
  } catch {
    return ''
  }
}

/** @typedef {{ method: string, path: string, status: number, body: string }} Context */
store.middleware.unshift(
  /** @type {(context: Context, next: () => Promise<void>) => Promise<void>} */
  async (context, next) => {
    const now = fault()
    if (now === 'down') Object.assign(context, { status: 503, body: '<Error><Code>ServiceUnavailable</Code></Error>' })
    else if (now === 'full' && context.method === 'PUT')
      Object.assign(context, { status: 403, body: '<Error><Code>QuotaExceeded</Code></Error>' })
    else await next()
  },
)
await store.run()
console.log('it listens')
