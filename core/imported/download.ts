import { basename, join } from 'node:path/posix'
import { creation, declare, type Resource, type ResourceType } from '../declare/resource.ts'
import { hostFunctions } from '../local/host-script.ts'
import { checkFilePath } from '../resources/common/declared.ts'
import type { OwnershipOptions } from '../resources/common/ownership.ts'
import { permissions } from '../resources/files/permissions.ts'
import { fromScripts } from '../resources/run/own-type.ts'
import { namesDirectory } from './copies.ts'
import { unsupported } from './stop.ts'

const sh = hostFunctions('imported/download.sh')

type Want = Readonly<{ url: string; mode: string; algorithm: string; sum: string }>

const downloadType: ResourceType<Want, string> = {
  ...fromScripts<Want, string>({
    name: 'download',
    probe: (path, { algorithm }) => sh.call('print_sum', path, algorithm),
    parse: (output) => output.trim(),
    diff: ({ url, sum }, have) => {
      if (have === '') return [creation(`from ${url}`)]
      return have === sum ? [] : [{ property: 'checksum', from: have, to: sum }]
    },
    apply: (path, { url, mode, algorithm, sum }) => sh.call('download_to', path, url, mode, algorithm, sum),
  }),
  // nobody else can rename the private directory in a sticky one
  paths: { writes: (path) => (/^(\/var)?\/tmp\/[^/]+$/.test(path) ? [] : [{ path, becomes: 'a file' }]) },
}

/** `checksum` is like `sha256:…`. */
type Options = OwnershipOptions & Readonly<{ url: string; checksum?: string }>

/** The module `get_url`. The host downloads a file that is missing or has another checksum. */
export const download = (destination: string, { url, checksum, ...ownership }: Options): readonly Resource[] => {
  const address = URL.parse(url.trim())
  if (address === null || address.username !== '') return unsupported('the URL is not valid, or has a login')
  const [, algorithm = '', sum = 'present'] =
    /^(?:(md5|sha(?:1|224|256|384|512)):\s*([\da-f]+))?$/.exec(checksum?.trim().toLowerCase() ?? '') ??
    unsupported('the checksum is not like sha256:HEX', 'write the checksum itself')
  const path = namesDirectory(destination) ? join(destination, basename(address.pathname)) : destination
  const want = { url: address.href, mode: ownership.mode ?? '', algorithm, sum }
  const downloaded = declare(downloadType, checkFilePath('download', path), want)
  return Object.keys(ownership).length === 0 ? [downloaded] : [downloaded, permissions(path, ownership)]
}
