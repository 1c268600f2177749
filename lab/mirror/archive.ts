/** Archives that come out the same each time: sorted, without owners, and of one date. */
import { chmod, lutimes, mkdir, readdir, rename } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { run } from '../shell.ts'

// Zip does not support times before 1980.
const DATE = new Date('2000-01-01T00:00:00Z')

/** Packs a directory into a zip or compressed tar, by the archive's name. `below`: its directory in there. */
export const pack = async (directory: string, archive: string, below = ''): Promise<void> => {
  await mkdir(dirname(archive), { recursive: true })
  const part = join(dirname(archive), `.part.${basename(archive)}`) // zip adds .zip to what has no such ending
  // -n: no date of its own.
  await run(
    archive.endsWith('.zip')
      ? await zip(directory, part)
      : tar(directory, part, below, '--use-compress-program=gzip -n'),
  )
  await rename(part, archive)
}

export const packLayer = async (directory: string, archive: string): Promise<void> => {
  await run(tar(directory, archive, '', '--format=gnu'))
}

const zip = async (directory: string, archive: string): Promise<string[]> => {
  const paths = (await readdir(directory)).sort().map((name) => join(directory, name))
  for (const path of paths) {
    await chmod(path, 0o755)
    await lutimes(path, DATE, DATE)
  }
  // -X: no owners and no times beside the one, which is in local time. -j: no directories.
  // -0: compressing takes longer than the lab's network does.
  return ['env', 'TZ=UTC', 'zip', '-q', '-0', '-X', '-j', archive, ...paths]
}

const tar = (directory: string, archive: string, below: string, ...how: string[]): string[] => [
  ...['tar', '--create', `--file=${archive}`, ...how],
  ...['--sort=name', '--owner=0', '--group=0', '--numeric-owner', `--mtime=@${DATE.getTime() / 1000}`],
  ...(below ? [`--transform=s,^\\./,./${below}/,`] : []),
  ...[`--directory=${directory}`, '.'],
]
