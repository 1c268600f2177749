// For bench-waits.ts: many small files, as resources or as one tree.
import 'caravan/start'

const { defineRole, directory, file, play, site, tree, z } = await import('caravan')

const Vars = z.strictObject({ files: z.int().default(0), source: z.string().optional() })
const many = defineRole('many', Vars, ({ vars: { files, source } }) => [
  source === undefined ? directory('/srv/many') : tree('/srv/many', { source }),
  ...Array.from({ length: files }, (_, number) => file(`/srv/many/${number}`, { content: `file ${number}\n` })),
])

await site({ playbook: 'many', summary: 'Writes many files.', plays: [play(many)] })
