export type Limit = <T>(work: () => Promise<T>) => Promise<T>

/** Runs at most `count` tasks at once, and queues the rest. */
export const limiter = (count: number): Limit => {
  const waiting: (() => void)[] = []
  let free = count
  return async <T>(work: () => Promise<T>): Promise<T> => {
    if (free === 0) await new Promise<void>((resolve) => waiting.push(resolve))
    else free--
    try {
      return await work()
    } finally {
      const next = waiting.shift()
      if (next === undefined) free++
      else next()
    }
  }
}
