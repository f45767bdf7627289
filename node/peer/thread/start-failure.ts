// Why the peer thread could not start, on its way to the main thread. Errors do not travel between threads: the
// particulars do, and the error of the catalogue is made again from them.
import { messageOf } from '../../base/errors.ts'
import { listenFailed, onlyLogDamaged, peerThreadFailed } from '../errors.ts'
import type { StartFailure } from '../types.ts'

/** In the peer thread. */
export function startFailure(error: unknown): { readonly why: string; readonly cause: StartFailure } {
  if (onlyLogDamaged.is(error)) return { why: error.details.found, cause: 'onlyCopy' }
  return { why: messageOf(error), cause: listenFailed.is(error) ? 'listen' : 'other' }
}

/** In the main thread. `listen` and `logDirectory` are what the peer thread was told to use. */
export function startError(
  why: string,
  cause: StartFailure,
  { listen, logDirectory }: { readonly listen: readonly string[]; readonly logDirectory: string },
): Error {
  if (cause === 'listen') return listenFailed.make({ addresses: listen })
  if (cause === 'onlyCopy') return onlyLogDamaged.make({ directory: logDirectory, found: why })
  return peerThreadFailed.make({ why })
}
