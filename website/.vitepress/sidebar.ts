import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DefaultTheme } from 'vitepress'

const root = join(import.meta.dirname, '../..')

/** Pages in the order in which they are read. A page of docs/ that is missing here stands under "More". */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  Begin: ['README', 'docs/first-hour', 'docs/concepts', 'docs/setup', 'docs/adopt', 'docs/coming-from', 'docs/lab'],
  'Every day': [
    'inventory',
    'ansible',
    'jinja',
    'facts',
    'hetzner',
    'status',
    'secrets',
    'versions',
    'security',
    'ci',
    'troubleshooting',
    'faults',
  ].map((page) => `docs/${page}`),
  'Your own': [
    'docs/project',
    'docs/web-and-database',
    'docs/write-a-role',
    'docs/playbooks',
    'docs/nomad-job',
    'docs/publish',
    'docs/certificates',
  ],
  Reference: [
    'docs/commands',
    'docs/resources',
    'website/reference',
    'docs/events',
    'docs/benchmarks',
    'docs/compatibility',
    'CHANGELOG',
    'CONTRIBUTING',
  ],
}

const pages = (pattern: string): readonly string[] =>
  globSync(pattern, { cwd: root })
    .sort()
    .map((page) => page.replace(/\.md$/, ''))

const link = (page: string): DefaultTheme.SidebarItem => ({
  text: /^# (.+)$/m.exec(readFileSync(join(root, `${page}.md`), 'utf8'))?.[1] ?? page,
  link: page === 'README' ? '/' : `/${page}`,
})

/** `day-2` → `Day 2` */
const titleOf = (folder: string): string => folder.charAt(0).toUpperCase() + folder.slice(1).replaceAll('-', ' ')

/** Sections of pages; then each folder of docs/ as it is, without a word here. */
export const sidebar = (): DefaultTheme.SidebarItem[] => {
  const placed = new Set(Object.values(SECTIONS).flat())
  const sections = Object.entries(SECTIONS).map(([text, all]) => ({ text, items: all.map(link) }))
  const more = pages('docs/*.md').filter((page) => !placed.has(page))
  const folders = Map.groupBy(pages('docs/*/**/*.md'), (page) => page.split('/')[1] ?? '')
  return [
    ...sections,
    ...(more.length === 0 ? [] : [{ text: 'More', items: more.map(link) }]),
    ...[...folders].map(([folder, all]) => ({ text: titleOf(folder), collapsed: true, items: all.map(link) })),
  ]
}
