// Waits for something that will become true by itself, asking often; for tests whose subject uses real files and sockets.
// It fails with what it waited for, and never waits longer than it must.

/** Between two questions. One that starts a program, such as kubectl, would keep a core busy: the pause is twice as long as it took. */
const pauseLeastMs = 5
const pauseMostMs = 300

/** Resolves with the first answer that is neither false nor undefined. */
export async function eventually<T>(what: string, ask: () => T | Promise<T>, withinMs = 10_000): Promise<NonNullable<T>> {
  const until = Date.now() + withinMs
  for (;;) {
    const askedMs = performance.now()
    const answer = await ask()
    if (answer !== undefined && answer !== null && answer !== false) return answer
    if (Date.now() > until) throw new Error(`${what} did not happen within ${withinMs} ms`)
    const pauseMs = Math.min(Math.max(2 * (performance.now() - askedMs), pauseLeastMs), pauseMostMs)
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}
