import { artifact, directory, type Releases, type Resource } from '../../core/index.ts'

// Docker looks here before it looks at the plugins of packages. Source: https://docs.docker.com/compose/install/linux/
const PLUGINS = '/usr/local/lib/docker/cli-plugins'

/** The publisher's Compose, because Debian 12 packages only version 1. */
export const composePlugin = (releases: Releases): readonly Resource[] => [
  directory(PLUGINS, { parents: true }),
  artifact('docker-compose', { ...releases('docker-compose'), to: `${PLUGINS}/docker-compose` }),
]
