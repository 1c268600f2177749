import { play } from 'caravan'
import { activate, release } from '../roles/app.ts'
import { common } from '../roles/common.ts'
import { nginx } from '../roles/nginx.ts'
import { postgres } from '../roles/postgres.ts'

const web = [play(release, { on: 'web' }), play(activate, { on: 'web', serial: true }), play(nginx, { on: 'web' })]
export const plays = [play(common), play(postgres, { on: 'db' }), ...web]
