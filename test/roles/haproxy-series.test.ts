import test from 'ava'
import { dataPlaneApiFor } from '../../roles/haproxy/series.ts'

const TABLE: readonly [haproxy: string, api: string | undefined][] = [
  ['2.4.24-0ubuntu0.22.04.1', '2.9.20'],
  ['2.6.12-1+deb12u2', '2.9.27'],
  ['2.8.5-1ubuntu3', '2.9.27'],
  ['3.0.11-1+deb13u1', '3.0.23'],
  ['3.2', '3.2.15'],
  ['1:3.4.0', '3.4.2'],
  ['3.10.1', undefined],
  ['1.8.0', undefined],
  ['', undefined],
]
for (const [haproxy, api] of TABLE)
  test(`chooses the Data Plane API for HAProxy ${haproxy || '(none)'}`, (t) => void t.is(dataPlaneApiFor(haproxy), api))
