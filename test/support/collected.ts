// Tells whether anything still keeps an object in memory, for tests of caches.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Runs a full collection, although mocha is started without `--expose-gc`. */
export function collectGarbage(): void {
  setFlagsFromString('--expose-gc')
  runInNewContext("gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })")
}

/** Whether a full collection removes the object. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  // A weak reference keeps its object until the end of the turn in which it was used.
  await nextTurn()
  collectGarbage()
  return reference.deref() === undefined
}
