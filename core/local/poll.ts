import { setTimeout as sleep } from 'node:timers/promises'

/** Calls `ask` once a second until it returns a value. Returns undefined at `deadline` (ms since the epoch). */
export const poll = async <Answer>(
  deadline: number,
  ask: () => Promise<Answer | undefined>,
): Promise<Answer | undefined> => {
  for (;;) {
    const answer = await ask()
    if (answer !== undefined || Date.now() >= deadline) return answer
    await sleep(1000)
  }
}
