import { absent, defineRole, file, packages, service, symlink, template, tree, z } from 'caravan'

const Vars = z.strictObject({ domains: z.array(z.hostname()).default(['shop.example.com']) })

export const nginx = defineRole('nginx', Vars, ({ vars }) => {
  const sites = vars.domains.flatMap((name) => [
    file(`/etc/nginx/sites-available/${name}`, { content: template('vhost.conf.ejs', { name }) }),
    symlink(`/etc/nginx/sites-enabled/${name}`, `../sites-available/${name}`),
  ])
  const reloadOn = [absent('/etc/nginx/sites-enabled/default'), ...sites]
  const server = service('nginx', { enabled: true, running: true, reloadOn, validate: 'nginx -t' })
  return [...packages(['nginx']), tree('/var/www/site', { source: 'files/site' }), ...reloadOn, server]
})
