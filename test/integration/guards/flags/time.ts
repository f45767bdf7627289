// For flags that select by time: the commands read the real clock, and backups are named by the second.
import { eventually } from '../../../support/eventually.ts'

const marginMs = 1_100

/** Resolves once all that has happened so far is more than a second old. */
export async function passesSecond(): Promise<void> {
  const dueMs = Date.now() + marginMs
  await eventually('the next second', () => Date.now() >= dueMs)
}
