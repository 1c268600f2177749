import { CaravanError } from '../errors.ts'
import { ownName } from '../local/own-name.ts'
import type { Store } from './store.ts'

/** An established server's record of `secrets.age`: generation, digest, writer, time and cluster. */
export const keptText = ({ history = [], cluster = '' }: Store): string | undefined =>
  history.length === 0
    ? undefined
    : `${history.length} ${history.at(-1)} ${ownName()} ${new Date().toISOString().slice(0, 16)} ${cluster}`.trimEnd()

/** Whether a server's record matches this exact file. */
export const isKept = ({ history = [] }: Store, kept: string): boolean => kept.split(' ')[1] === history.at(-1)

/** Compares a store with the records of established servers. Returns an error if ours is older or has diverged. */
export const staleness = (
  file: string,
  { history = [], cluster = '' }: Store,
  kept: ReadonlyMap<string, string>,
): CaravanError | undefined => {
  const isFrom = (text: string) => history.includes(text.split(' ')[1] ?? '')
  const foreign = [...kept].filter(([, text]) => (text === '' ? history.length === 0 : !isFrom(text)))
  const [first] = foreign
  if (first === undefined) return undefined
  const [number = '', , who = 'somebody', when = 'some time', other = cluster] = first[1].split(' ')
  if (cluster !== '' && other !== cluster)
    return new CaravanError(`${first[0]} is a server of the cluster ${other}`, {
      host: first[0],
      hint: `take it out of the inventory of ${cluster}; if ${other} is gone for good: docs/adopt.md`,
    })
  const older = history.length === 0 || Number(number) > history.length
  const given = `${foreign.map(([name]) => name).join(', ')} had generation ${number || 'unknown'} from ${who} at ${when}`
  return new CaravanError(
    history.length === 0
      ? `there was no ${file}, and the cluster was given one: ${given}`
      : `${file} is ${older ? 'older than' : 'not'} what the cluster was given: here it is generation ${history.length}, and ${given}`,
    {
      hint: older
        ? `fetch it from the computer of ${who}, or by git pull; if it is lost for good: docs/secrets.md`
        : 'merge both files: docs/secrets.md',
    },
  )
}
