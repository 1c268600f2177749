import { DeclarationError } from '../errors.ts'
import { amended } from './amended.ts'

/** Undoes a change that may lock us out, unless a new connection confirms it in time. */
export type DeadMan = Readonly<{
  /** A short name, such as `netplan`; letters, digits and dashes. */
  name: string
  /** A fragment that keeps what the change will overwrite; its working directory is private, and empty at first. */
  save: string
  /** A fragment that puts it back and makes it effective; its working directory is the same. */
  restore: string
  /** A fragment that lets the change outlast a reboot; it runs once a new connection has confirmed it. Default: none. */
  keep?: string
  /** Seconds until the change is undone unless a new connection confirms it. Default 60. */
  within?: number
}>

/** These resources are changed under a dead-man switch, together. @throws DeclarationError */
export const underDeadMan = <Resource extends object>(
  deadMan: DeadMan,
  ...resources: readonly Resource[]
): readonly (Resource & { readonly deadMan: DeadMan })[] => {
  if (!/^[A-Za-z0-9-]+$/.test(deadMan.name))
    throw new DeclarationError(`${JSON.stringify(deadMan.name)} is not the name of a dead-man switch`, {
      hint: 'use letters, digits and dashes',
    })
  return resources.map((resource) => amended(resource, { deadMan }))
}
