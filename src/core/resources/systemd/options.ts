import { optional, type WritableOptionsOf } from '../../declare/options.ts'
import type { Resource } from '../../declare/resource.ts'
import type { Watched } from './marker.ts'
import type { ReloadFirst } from './script.ts'

export const SERVICE_OPTIONS = {
  /** Whether the unit starts at boot. `true` also unmasks it. Default: unchanged. */
  enabled: optional('flag'),
  /**
   * Whether the unit and its parts run. `activating` counts as running, so check readiness with `ready` or a gate.
   * Default: unchanged.
   */
  running: optional('flag'),
  /** Whether the unit is masked, so that nothing can start it. It stops only with `running: false`. Default: unchanged. */
  masked: optional('flag'),
  /** Restarts the unit when one of these changes, or if the unit started before their last change. */
  restartOn: optional<readonly Resource[]>('list'),
  /** Like `restartOn`, but reloads. A restart replaces the reload. Use `ready` to verify that a reload took effect. */
  reloadOn: optional<readonly Resource[]>('list'),
  /** Starts without waiting for the unit to report readiness (`systemctl --no-block`). Default: `false`. */
  noBlock: optional('flag'),
  /** The timeout for systemctl to start, stop, restart or reload the unit. Default: `'600s'`. */
  within: optional('seconds'),
  /** Before a restart, reloads and waits for a check. If the check never passes, fails without restarting. */
  reloadBeforeRestart: optional<ReloadFirst>('any'),
  /**
   * A command that must succeed before the unit is started, restarted or reloaded. The plan runs it too, with the
   * planned files of `/etc`, unless it may need another change. `status` runs it with the present files.
   */
  validate: optional('text'),
  /** The names of foreign overrides that are accepted, such as `['override.conf']`, or `['*']` for all. */
  keep: optional('list'),
  /** Required units, such as its socket. A mask on them is then detected before the package is installed. */
  needs: optional('list'),
  /** `status` ignores `validate` and the job that this timer starts, because the role judges them. Default: `false`. */
  ownHealth: optional('flag'),
  /**
   * With `false`, a failed change of its files is not undone. With `true`, the undo also restarts it while it is still
   * starting, or after it has written to its data. Default: undone if that costs no data.
   */
  undo: optional('flag'),
  /** A new error in its log fails a reload or restart, unless the line has one of these texts. */
  ignoreLog: optional('list'),
}

export type ServiceOptions = WritableOptionsOf<typeof SERVICE_OPTIONS>

export type ServiceWant = ServiceOptions &
  Readonly<{
    /** The host's other declared units. Their own declarations decide about them. */
    declared?: ReadonlySet<string>
    /** Whether its declared file lacks an [Install] section. */
    lacksInstall?: boolean
    /** True: `enabled` does not unmask it, as with Ansible. */
    keepsMask?: true
    /** True: `running` only starts a unit that cannot stay active, in every run, as with Ansible. */
    mayEnd?: true
    /** The inputs of all declarations of the unit. Default: those of this one. */
    watched?: Watched
    /** The input directories whose older changes a later step picks up. */
    leftToLater?: readonly string[]
    /** True: a later role may correct the file that keeps the unit from starting, and starts it then. */
    mayStartLater?: true
  }>
