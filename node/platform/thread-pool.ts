// Works around lost wakeups in libuv's thread pool, which runs file calls, compression and key derivation.
// In glibc 2.27 to 2.40, pthread_cond_signal can fail to wake a thread (glibc bug 25847). The task then stays queued
// until another one is submitted, so a process that waits only for that task would hang forever.
import { access } from 'node:fs'

/** The longest delay that a lost wakeup causes. */
const wakeEveryMs = 2_000

/** Submits a trivial task at intervals, without keeping the process alive. Call once: all threads share one pool. */
export function keepThreadPoolAwake(): void {
  setInterval(() => access('/', () => {}), wakeEveryMs).unref()
}
