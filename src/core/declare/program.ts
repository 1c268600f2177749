/** What a rollout needs of a type that runs a program, such as a service. `Resource` is that of resource.ts. */
export type Program<Want, Have, Resource, Change> = Readonly<{
  /** Whether it runs, and is meant to keep running. Its `health` says whether it works. */
  runs: (id: string, want: Want, have: Have) => boolean
  /** The paths that it reads, as `inputPathsOf` gives them. */
  inputs?: (want: Want) => readonly string[]
  /** In place of `inputs`, if no list can say it: whether it reads what this earlier resource changes. */
  reads?: (want: Want, earlier: Resource, have: Have) => boolean
  /** A script that creates its containers, and does not start them. */
  create?: (want: Want) => string
  /** A script that prints its latest error or line of log. */
  lastError: (id: string, want: Want) => string
  /** A script that succeeds and prints why, if it has crashed so often after these changes that a wait is in vain. */
  hasCrashed?: (id: string, want: Want, changes: readonly Change[]) => string
  /** For a unit of systemd with this id, whose log a rollout reads. */
  log?: Readonly<{
    /** Whether these changes, or else any, may reload or restart it. */
    isRenewed: (id: string, want: Want, changes?: readonly Change[]) => boolean
    /** The texts of harmless lines. */
    ignored: (want: Want) => readonly string[]
    /** Returns a line without what may be secret. */
    redact: (text: string) => string
    /** A script after which the next run reloads or restarts it again. */
    reject: (id: string, want: Want) => string
  }>
  /** Whether its own change can be undone without a changed file, as a new image or a stop can. */
  hasOwnState?: (want: Want, have: Have) => boolean
  /**
   * The scripts of an undo, under `set -e`. `have` is from before the change. They share the directory `$undo`, whose file
   * `start` has the time at which the run began to change the program. They are
   * stored on the host, so they hold no secret. `mayRestart`: as with `undo: true`. Undefined: the role has opted out.
   */
  undo: (planned: Readonly<{ id: string; want: Want; have: Have; mayRestart: boolean }>) => Undo | undefined
}>

export type Undo = Readonly<{
  /** Saves what is not in a file, before the program or its files change. With `hasOwnState`, it creates `$undo/saved`. */
  save?: string
  /** Saves the state that the run's earlier changes have given it, just before its own change. */
  begin?: string
  /** Gives up what `save` has kept outside `$undo`, once no undo can follow. */
  release?: string
  /** Prints the reason, if the change must not be undone. */
  refusal?: string
  /** For the plan: the condition under which `refusal` prints a reason. */
  limit?: string
  /** Stops a program that the change has brought, before its files go. */
  withdraw?: string
  /** Makes the program read the files that were put back. It creates `$undo/reloaded` if `restart` may follow. */
  recover: string
  /** Follows if the checks still fail after such a reload. It has no `$undo`. */
  restart?: string
}>
