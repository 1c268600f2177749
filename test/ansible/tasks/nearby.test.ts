import test from 'ava'
import { mayRemove } from '../../../src/ansible/tasks/footprint.ts'
import { deciding, lastAmong, opening } from '../../../src/ansible/tasks/nearby.ts'
import { absent, command, directory, file, type Resource, user } from '../../../src/core/index.ts'
import fc from '../../property.ts'

const paths = fc.constantFrom('/srv/a', '/srv/ab', '/srv/a/b', '/srv/a/b/c', '/srv/b')

const TASKS: readonly ((path: string) => Resource)[] = [
  (path) => directory(path),
  (path) => directory(path, { owner: 'app' }),
  (path) => absent(path),
  (path) => file(path, { content: '' }),
  (path) => user('app', { home: path }),
  (path) => command('remove', { run: `rm -r ${path}`, unless: `test ! -e ${path}` }),
]

test('finds the same resource as a search of all, also after the list has grown', (t) => {
  const steps = fc.array(fc.tuple(fc.constantFrom(...TASKS), paths, paths))
  const property = fc.property(steps, (all) => {
    const resources: Resource[] = []
    for (const [task, path, asked] of all) {
      resources.push(task(path))
      const opens = ({ type, id, want }: Resource) => asked.startsWith(`${type.paths?.opens?.(id, want)}/`)
      const decides = (own: Resource) =>
        own.type.name === 'directory' ? `${own.id}/`.startsWith(`${asked}/`) : mayRemove(own, asked)
      t.is(lastAmong(resources, opening(asked), opens), resources.findLast(opens))
      t.is(lastAmong(resources, deciding(asked), decides), resources.findLast(decides))
    }
  })
  fc.assert(property)
})
