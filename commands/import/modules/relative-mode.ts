/** A mode such as `a+x` changes only some bits, so it is a `chmod` after the resource. Source: find(1), -perm */
import { literal, script, several } from '../write/code.ts'
import type { Mapping } from '../write/options.ts'
import { guarded, isRelativeMode } from './common.ts'

const testsFor = (clause: string): readonly string[] => {
  const [who = '', operator, rights = ''] = clause.replace('X', 'x').split(/([-+=])/)
  const others = [...'rwx'].filter((right) => !rights.includes(right)).join('')
  const [set, cleared] = operator === '+' ? [rights, ''] : operator === '-' ? ['', rights] : [rights, others]
  return [set && ['-perm', `-${who || 'a'}+${set}`], cleared && ['!', '-perm', `/${who}+${cleared}`]]
    .flat()
    .filter(Boolean)
}

export const withRelativeMode =
  (mapping: Mapping): Mapping =>
  (task) => {
    const resources = mapping(task)
    if (!isRelativeMode(task) || task.raw('state') === 'absent') return resources
    const mode = task.raw('mode')
    const isOnePath = !/copies\(/.test(resources) && task.flag('recurse') === undefined
    // new content must not be open for a moment
    const isSafe = !/[-=]/.test(mode) || !task.has('src|content|url')
    const isClear = !mode.includes('X') || task.raw('state') === 'directory'
    if (!isOnePath || !isSafe || !isClear) task.need('mode', 'mode')
    const path = task.need('path', 'path|dest|name')
    const unless = script`find -H ${path} -maxdepth 0 ${literal(mode.split(',').flatMap(testsFor))} | grep -q .`
    return several(resources, guarded(task, script`chmod -- ${task.need('text', 'mode')} ${path}`, unless, 'mode'))
  }
