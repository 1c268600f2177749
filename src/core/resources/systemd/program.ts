/** A service in a rollout. */
import type { ResourceType } from '../../declare/resource.ts'
import { inputPathsOf } from '../../declare/stamps.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { isRunning } from './health.ts'
import { withoutSecrets } from './journal.ts'
import { type ServiceHave, watchedOf } from './observe.ts'
import type { ServiceWant } from './options.ts'
import { markingUnread } from './script.ts'

const sh = hostFunctions('resources/systemd/program.sh')

const undo = hostFunctions('resources/systemd/going-back.sh')

// systemd does not notice that a unit's link leads to an older file again
const RELOAD_UNITS = 'systemctl daemon-reload'

type Type = ResourceType<ServiceWant, ServiceHave>
type Activation = (unit: string, want: ServiceWant, have: ServiceHave, verb: 'restart' | 'reload') => string

const stops = ({ running }: ServiceWant, { active }: ServiceHave): boolean => running === false && isRunning(active)

const LOG: NonNullable<NonNullable<Type['program']>['log']> = {
  // `state`: the host decides whether an input directory has changed
  isRenewed: (id, { running }, changes) =>
    running !== false &&
    /\.(service|target)$/.test(id) &&
    (changes?.some(({ property, was }) => ['restart', 'reload', 'state'].includes(property) || was === 'unknown') ??
      true),
  ignored: ({ ignoreLog = [] }) => ignoreLog,
  redact: withoutSecrets,
  reject: (id, want) => markingUnread(id, watchedOf(want)),
}

export const serviceProgram = (activation: Activation): NonNullable<Type['program']> => ({
  runs: (id, { running }, { active }) =>
    running !== false && isRunning(active) && /\.(service|target|socket)$/.test(id),
  inputs: ({ restartOn = [], reloadOn = [] }) => inputPathsOf([...restartOn, ...reloadOn]),
  lastError: (id) => sh.call('print_last_log', id),
  hasCrashed: (id, _, changes) =>
    sh.call(
      'unit_has_crashed',
      id,
      changes.some(({ property }) => ['restart', 'running'].includes(property)),
    ),
  log: LOG,
  hasOwnState: stops,
  undo: ({ id, want, have, mayRestart }) => {
    if (want.undo === false) return undefined
    const isRobust = want.undo === true || mayRestart
    const guarded = {
      save: sequence(undo.call('note_unit', id), stops(want, have) ? ': >"$undo/saved"' : ''),
      ...(!isRobust && { refusal: undo.call('print_why_unit_stays', id) }),
    }
    const { validate: _, masked, reloadBeforeRestart, ...plain } = { ...want, running: true }
    const restart = activation(id, plain, have, 'restart')
    // it may have taken the port of a unit that starts again
    const wasOff = want.running === true && have.active === 'inactive' && have.unitFile === 'disabled'
    if (have.loaded === 'not-found' || wasOff) return { ...guarded, ...withdrawing(id, restart) }
    const mayHaveReloaded = Boolean(want.reloadOn?.length) || reloadBeforeRestart !== undefined
    const reload = mayHaveReloaded ? tryingReload(id, activation(id, plain, have, 'reload'), isRobust) : 'exit 0'
    // A unit that has not started since has read only the files that it reloads. One that did not run may be a job.
    const unlessStarted = isRunning(have.active)
      ? compose`if ${undo.call('unit_is_as_noted', id)}; then\n${reload}\nfi`
      : compose`${String(want.running === true)} && ${undo.call('unit_has_started', id)} || exit 0`
    const enable = stops(want, have) && have.unitFile === 'enabled' ? undo.call('enable_unit', id) : ''
    const unmask = masked && stops(want, have) && have.loaded !== 'masked' ? undo.call('unmask_unit', id) : ''
    return { ...guarded, restart, recover: sequence(RELOAD_UNITS, unmask, enable, unlessStarted, restart) }
  },
})

/** A package stays, so its unit gets the state back that the package gave it. No later run would enable it. */
const withdrawing = (id: string, restart: string) => ({
  begin: undo.call('note_activation', id),
  withdraw: undo.call('withdraw_unit', id),
  recover: sequence(
    RELOAD_UNITS,
    compose`if ${undo.call('unit_was', id, 'enabled')}; then ${undo.call('enable_unit', id)}; fi`,
    compose`${undo.call('unit_was', id, 'active')} || exit 0`,
    restart,
  ),
})

/** Ends the script if the reload succeeds. A program with data may hold some in memory, so no restart follows on a guess. */
const tryingReload = (id: string, reload: string, isRobust: boolean): string => compose`set +e
(set -e\n${reload}\n)
if [ $? = 0 ]; then
${isRobust ? 'false' : undo.call('unit_has_data', id)} || : >"$undo/reloaded"
exit 0
fi
set -e`
