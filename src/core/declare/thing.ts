/** One thing that a run can remove by itself, such as a file, or one key of an ini file. */
export type Thing = Readonly<{
  /** The name of its `ThingKind`. */
  kind: string
  /** Hosts store it, so it has no secret and no text of a private file. */
  id: string
  /** It is still declared while a thing has one of these. Hosts store only their digests. */
  identities: readonly [string, ...string[]]
  /** It also stays while a resource with one of these identities is declared. */
  keptBy?: readonly string[] | undefined
  /** Further identities that its resource needs, so a thing with or `keptBy` one of them stays. */
  claims?: readonly string[] | undefined
  /** It counts as Caravan's if one of the things with these identities does. */
  madeBy?: readonly string[] | undefined
  /** Its path, or that of the file that has or defines it. */
  path?: string | undefined
  /** A short text by which its kind recognises the declared content, such as `traceOf` it. Hosts store it. */
  trace?: string | undefined
  /**
   * A condition for the shell, which holds just before the apply if that will create it. `have` is the observation of
   * its resource, or an `Unknown`. Default: the plan decides.
   */
  isMissing?: ((have: never) => string) | undefined
  /**
   * @internal In place of `isMissing`, if one search serves many things. A script that prints the note of each missing
   * one. The things have one path, and a note has only letters, digits and spaces.
   */
  printMissing?: ((things: readonly Noted[]) => string) | undefined
  /** True: it only comes with another thing, as a parent directory does. No run mentions it unless it removes it. */
  isImplied?: true | undefined
  /** Whether this observation of its resource shows Caravan's mark. It is called only for Caravan's own roles. */
  isMarked?: ((have: never) => boolean) | undefined
}>

/** @internal `want` is that of the thing's resource. */
export type Noted = Readonly<{ thing: Thing; note: string; want: unknown }>
