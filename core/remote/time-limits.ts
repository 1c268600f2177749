/** The time limits within scripts for hosts. */
import { hostScript } from '../local/host-script.ts'
import { quote } from '../local/quote.ts'
import { slowFactor } from '../local/slow.ts'

const FUNCTIONS = hostScript('remote/time-limits.sh')

/** Passes the functions on to all shells of a script. */
export const EXPORT_LIMITS = `export caravan_limits=${quote(FUNCTIONS)}`

const TAKE_LIMITS = 'eval "$caravan_limits"'

/** The first lines of every script. Empty without `CARAVAN_SLOW`. */
export const stretching = (): string =>
  slowFactor() === 1 ? '' : `export CARAVAN_SLOW=${slowFactor()}\n${EXPORT_LIMITS}\n${TAKE_LIMITS}\n`

/** A shell word for a limit that the functions do not see, such as that of a loop. */
export const stretchedOnHost = (seconds: number | string): string => `$((${seconds} * \${CARAVAN_SLOW:-1}))`

/** Makes a check report a program's timeout, even if a pipe hides its exit status. Needs `EXPORT_LIMITS`. */
export const noticingTimeouts = (script: string): string =>
  slowFactor() > 1 || /\b(timeout|curl|dig)\b/.test(script) ? `${TAKE_LIMITS}; ${script}` : script
