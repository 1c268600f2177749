/** Ansible's modules look at a path before they choose their work. An imported role asks for that with its probe. */
import { resolve } from 'node:path/posix'
import { amended } from '../../core/declare/amended.ts'
import type { Resource } from '../../core/declare/resource.ts'
import { hostFunctions } from '../../core/local/host-script.ts'
import { is, mayRemove } from './footprint.ts'
import type { Declaring } from './frame.ts'
import { deciding, lastAmong, opening } from './nearby.ts'
import { oneLineQuestion } from './one-line.ts'

const sh = hostFunctions('tasks/places.sh', 'ansible')

export type Place = Readonly<{
  /** That of a link's target. */
  kind: 'missing' | 'file' | 'directory'
  /** False: the host has not replied yet. */
  isKnown: boolean
  isLink: boolean
  /** `USER:MODE` of the parent in which a user would create it, if that was asked. */
  user: string | undefined
  /** Undefined: it is not a link, or a user could change it. */
  target: string | undefined
}>

const askPlace = oneLineQuestion('place', (want: Readonly<{ path: string; asksForUser: boolean }>) =>
  sh.call('print_place', want.path, want.asksForUser),
)

/** A path counts as missing until the host has replied, so one probe asks for all. */
const onHost = (declaring: Declaring, path: string, asksForUser: boolean): Place => {
  const id = declaring.memory.paths.questionId(`${asksForUser ? 'user' : 'kind'} of ${path}`)
  const [kind = 'missing', isLink, user, target] = askPlace(declaring, id, { path, asksForUser })?.split(' ') ?? []
  return {
    kind: kind as Place['kind'],
    isKnown: isLink !== undefined,
    isLink: isLink === 'true',
    user: user || undefined,
    target: target ? resolve(Buffer.from(target, 'base64').toString()) : undefined,
  }
}

const bringsFiles = (resource: Resource): boolean => is(resource, 'command', 'archive', 'git', 'package')

/** The kernel's limit. Source: path_resolution(7) */
const MOST_LINKS = 40

/** The paths of a host after the resources that are declared so far. */
export const placesAt = (declaring: Declaring) => {
  const { paths } = declaring.memory
  const last = (test: (resource: Resource) => boolean) =>
    declaring.resources.findLast(test) ?? declaring.memory.resources.findLast(test)
  const lastWith = (keys: readonly string[], test: (resource: Resource) => boolean) =>
    lastAmong(declaring.resources, keys, test) ?? lastAmong(declaring.memory.resources, keys, test)
  const declared = (name: string, path: string) => paths.lastAt(path, name)
  const lastAt = (path: string) => paths.lastAt(path, 'symlink', 'file', 'download', 'absent')
  const real = (path: string, links = 0): string => {
    const link = lastAt(path)
    if (link !== undefined && link.type.name !== 'symlink') return path
    const target = link ? resolve(path, '..', link.want.target) : onHost(declaring, path, false).target
    return target === undefined || links === MOST_LINKS ? path : real(target, links + 1)
  }
  // a later command may bring the path back
  const isAbsent = (path: string, known: Resource | undefined): boolean =>
    known?.type.name === 'absent' && last((own) => own === known || bringsFiles(own) || own.id === path) === known
  return {
    declared,
    real,
    at: (path: string): Place => onHost(declaring, path, false),
    isLink: (path: string): boolean => {
      const known = lastAt(path)
      return known ? known.type.name === 'symlink' : onHost(declaring, path, false).isLink
    },
    isDirectory: (given: string, ifMissing = false): boolean => {
      const path = lastAt(given)?.type.name === 'symlink' ? real(given) : given
      const known = lastWith(deciding(path), (own) =>
        is(own, 'directory') ? `${own.id}/`.startsWith(`${path}/`) : mayRemove(own, path),
      )
      if (known?.type.name === 'directory') return true
      const kind = isAbsent(path, known) ? 'missing' : onHost(declaring, path, false).kind
      return kind === 'missing' ? ifMissing : kind === 'directory'
    },
    /** The user who would create it in place of root. Undefined: root does, or it exists. */
    creatorOf: (path: string): Readonly<{ user: string; isShared: boolean }> | undefined => {
      const place = onHost(declaring, path, true)
      const opener = lastWith(opening(path), ({ type, id, want }) =>
        path.startsWith(`${type.paths?.opens?.(id, want)}/`),
      )
      const owner: string = (opener?.type.name === 'user' ? opener.id : opener?.want.owner) ?? 'root'
      const [user, mode = ''] = /^(root|0)$/.test(owner) ? (place.user?.split(':') ?? []) : [owner, opener?.want.mode]
      // its group can write there, and all users can pass
      return place.kind === 'missing' && user ? { user, isShared: /7[157]$/.test(mode) } : undefined
    },
  }
}

export type Places = ReturnType<typeof placesAt>

/** Returns the resources that stand for one on this host. */
export type Fit = (places: Places) => readonly Resource[]

/** A resource that an imported role replaces with those of `fit`. */
export const fitting = (resource: Resource, fit: Fit): Resource => amended(resource, { fit })

export const movedTo = (path: string, resource: Resource): Resource =>
  amended(resource, { id: path, ...('path' in resource.want && { want: { ...resource.want, path } }) })
