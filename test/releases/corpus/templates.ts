import { AT, type Entry } from '../entry.ts'

const DATA = { open: false, peers: ['a', 'b'], host: 'node-1', port: 80, word: `it's "$x" <b>`, none: null }

/** Renders each of these templates into a file of its name. */
const rendered = (name: string, templates: Readonly<Record<string, string>>, more: Partial<Entry> = {}): Entry => ({
  name: `template: ${name}`,
  files: Object.fromEntries(Object.entries(templates).map(([path, text]) => [`templates/app/${path}`, text])),
  role: (c) =>
    Object.keys(templates).map((path) => c.file(`${AT}/${path}`, { content: c.template(`app/${path}`, DATA) })),
  ...more,
})

const RESTORED = {
  since: 'f60273a6',
  corrected: { in: ['9d6b7069'], why: 'it was misread or refused', to: 'f60273a6' },
} as const

export const TEMPLATES: readonly Entry[] = [
  rendered('values, branches and loops', {
    'motd.conf.ejs': '<%= it.host %>, kept by Caravan: what you change by hand is undone.\n',
    'branch.conf.ejs': '<% if (it.open) { -%>\nallow all\n<% } else { -%>\ndeny all\n<% } -%>\n',
    'loop.conf.ejs': '<% for (const peer of it.peers) { -%>\nserver <%= peer %>:<%= it.port %>\n<% } -%>\n',
    'raw.conf.ejs': "<%# a comment -%>\n<%- it.word %> <%- it.peers.join(', ') %> <%% {{ plain }}\n",
  }),
  rendered('the escaper of each extension', {
    'values.hcl.ejs': 'word = <%= it.word %>\npeers = <%= it.peers %>\nport = <%= it.port %>\n',
    'values.yaml.ejs': 'word: <%= it.word %>\nopen: <%= it.open %>\n',
    'values.cfg.ejs': 'bind <%= it.host %>:<%= it.port %>\n',
    'values.service.ejs': '[Service]\nExecStart=/bin/echo <%= it.host %>\n',
    'values.sh.ejs': 'echo <%= it.word %>\n',
  }),
  rendered('a missing value', { 'missing.conf.ejs': '<%= it.missing %>\n' }, { fails: true }),
  rendered('dotenv', { 'shop.env.ejs': 'HOST=<%= it.host %>\nPORT=<%= it.port %>\n' }, { since: 'f60273a6' }),
  rendered(
    'EJS with values, named .j2',
    {
      'for.conf.j2': '<% for (const peer of it.peers) { -%>\nserver <%= peer %>\n<% } -%>\n',
    },
    RESTORED,
  ),
  rendered(
    'EJS with only branches, named .j2',
    {
      'if.conf.j2': '<% if (it.open) { -%>\nallow all\n<% } else { -%>\ndeny all\n<% } -%>\n',
    },
    RESTORED,
  ),
  rendered('an optional raw value', { 'optional.conf.ejs': "listen 80<%- it.tls && ' ssl' %>\n" }, RESTORED),
  rendered(
    'Jinja',
    {
      'peers.conf.j2': '{% for peer in peers %}\nserver {{ peer | upper }}:{{ port + loop.index }}\n{% endfor %}\n',
      'default.conf.j2': "{{ missing | default('none') }} {{ 'on' if open else 'off' }} {{ peers | to_json }}\n",
    },
    { since: '9d6b7069' },
  ),
]
