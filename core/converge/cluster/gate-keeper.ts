/** Whether a play's gate is open. After a first boot: a function that waits for it, so other work can come first. */
export type Gate = boolean | (() => Promise<boolean>)

/** Remembers the gates of a run's plays, by role. */
export const gateKeeper = () => {
  const closed = new Set<string>()
  const electing = new Map<() => Promise<boolean>, string>()
  const record = (role: string, gate: Gate): void => {
    if (gate === false) closed.add(role)
    else if (gate !== true) electing.set(gate, role)
  }
  return {
    record,
    isClosed: (role: string): boolean => closed.has(role),
    /** Waits at the gates that first boots have left undecided. Default: those of all roles. */
    awaitElections: async (roles?: readonly string[]): Promise<void> => {
      for (const [isOpen, role] of electing) {
        if (roles !== undefined && !roles.includes(role)) continue
        electing.delete(isOpen)
        record(role, await isOpen())
      }
    },
  }
}
