import { type HealthCheck, onlyIfActive } from '../../core/index.ts'

/** Source: docker-info(1). */
const INFO = `${onlyIfActive('docker.service')}\ndocker info -f '{{.ServerVersion}} {{.LiveRestoreEnabled}}'`

export const dockerHealth: readonly HealthCheck[] = [
  {
    name: 'answers',
    ask: INFO,
    read: (text) => /^(\S+) (true|false)$/.exec(text)?.[1] ?? text,
    expect: 'its version',
    problem: (answer) => `Docker does not answer: ${answer.split('\n')[0]}`,
    judge: (answer, status) => status === 0 && /^\d+\.\d+/.test(answer),
  },
  {
    name: 'live-restore',
    ask: INFO,
    read: (text) => /^\S+ (true|false)$/.exec(text)?.[1] ?? text,
    expect: 'true: a restart of docker leaves containers alone',
    problem: 'a restart of Docker would stop all containers',
    judge: (answer) => answer === 'true',
  },
]
