/** What a version of a job was submitted as. Source: Nomad's jobs API, "Read Job Submission", since 1.6 */
import { quote } from '../../core/remote/shell.ts'
import { type JobText, nameIn } from './namespace.ts'
import { quoteWithImage } from './released-image.ts'

/**
 * Defines the shell function `is_declared`, which succeeds if `$answer` is a submission of this text and these
 * variables. The CLI's `-var` flags are variables too.
 */
export const isDeclared = ({ hcl, variables = '' }: JobText): string => `is_declared() {
  case $code:$answer in *'"VariableFlags":{"'*) return 1 ;; 200:*${quote(`"Source":${JSON.stringify(hcl)}`)}*) ;; *) return 1 ;; esac
  case $answer in *${quoteWithImage(`"Variables":${JSON.stringify(variables)}`)}*) ;; *'"Variables":"'*) return 1 ;; esac
}`

/**
 * Sets `$reverted` to the ID of the declared job's deployment, if Nomad rolled it back. A rollback is the next version.
 * It requires the job in `$answer`, and overwrites that.
 */
export const findReverted = (job: JobText): string => {
  if (!/\bauto_revert\b/.test(job.hcl)) return 'reverted='
  const path = `/v1/job/${nameIn(job.id)}`
  return `${isDeclared(job)}
reverted= number=$(printf %s "$answer" | grep -oE '"Version":[0-9]+') || :
number=\${number##*:} number=$((\${number:-0} - 1))
[ $number -lt 0 ] || ask_job ${quote(`${path}/submission?version=`)}$number
if [ $number -ge 0 ] && is_declared; then
  ask_job ${quote(`${path}/deployments`)}
  reverted=$(printf %s "$answer" | grep -oE '"(ID|JobVersion|StatusDescription)":("[^"]*"|[0-9]+)' | paste - - - |
    grep 'rolling back' | grep -w '"JobVersion":'$number | grep -oE '[0-9a-f-]{36}' | head -n 1)
fi`
}
