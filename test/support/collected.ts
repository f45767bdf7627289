// Tells whether anything still keeps an object in memory, for tests of caches.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Whether a full collection removes the object. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  // A weak reference keeps its object until the end of the turn in which it was used.
  await nextTurn()
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  return reference.deref() === undefined
}
