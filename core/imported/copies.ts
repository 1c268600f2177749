/** Source: Ansible's plugins/action/copy.py */
import { readdirSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { Resource } from '../declare/resource.ts'
import { directory } from '../resources/files/directory.ts'
import { type FileOptions, file } from '../resources/files/file.ts'
import { command } from '../resources/run/command.ts'
import { sh } from './scripts.ts'
import { defined } from './tasks.ts'

/** Ansible asks the host. For another directory without its last slash, the plan reports what is in the way. */
export const namesDirectory = (path: string): boolean =>
  /(\/|\.d|\/s?bin|^\/(etc|opt|root|srv|tmp|var\/tmp)|\/systemd\/system|\/cron\.\w+ly|-(available|enabled))$/.test(path)

type Options = FileOptions & Readonly<{ directoryMode?: string }>

/**
 * The module `copy`, for a file or a directory. A source with a last slash stands for its content, and a destination with
 * one for a directory. With `content`, the source only gives the name.
 */
export const copies = (source: string, destination: string, given: Options): readonly Resource[] => {
  const { directoryMode: mode, ...options } = given
  const { owner, group } = options
  const isDirectory = (path: string) => options.content === undefined && statSync(path).isDirectory()
  const contentOf = (from: string, to: string) =>
    readdirSync(from)
      .sort()
      .flatMap((name) => copyOf(join(from, name), join(to, name)))
  const copyOf = (from: string, to: string): readonly Resource[] =>
    isDirectory(from)
      ? [directory(to, defined({ owner, group, mode, keepPermissions: true })), ...contentOf(from, to)]
      : [file(to, options.content === undefined ? { ...options, source: from } : options)]
  if (!isDirectory(source) && !namesDirectory(destination)) return copyOf(source, destination)
  const top = resolve(destination)
  const inside = source.endsWith('/') ? contentOf(source, top) : copyOf(source, join(top, basename(source)))
  const mayBeNew = top.lastIndexOf('/') > 0 && (isDirectory(source) || destination.endsWith('/'))
  return [...(mayBeNew ? [newDirectory(top, options, mode)] : []), ...inside]
}

/** Only a missing directory gets the owner and the mode. */
const newDirectory = (path: string, { owner = 'root', group = 'root' }: FileOptions, mode = '0755'): Resource => {
  const run = sh`install -d -o ${owner} -g ${group} -m ${mode} ${path}`
  return command(`create ${path} for ${owner}:${group} ${mode}`, { run, unless: sh`test -d ${path}`, after: [] })
}
