// A damaged state is kept beside the new one, in case that nobody has another. It goes once there is a whole one, or
// that lacks the room.
import type { Logger } from '../../base/logger.ts'
import type { DataDirectory } from '../data-directory.ts'

/** Answers a function that removes the damaged state, if there is one; only its first call does anything. */
export function stateAsideDropper(
  directory: Pick<DataDirectory, 'hasStateAside' | 'dropStateAside'>,
  logger: Logger,
): () => void {
  let isThere = directory.hasStateAside()
  return () => {
    if (!isThere) return
    isThere = false
    try {
      directory.dropStateAside()
    } catch (error) {
      // The disk that damaged it may not let go of it either.
      logger.warn('what is left of a damaged state could not be removed', { error })
    }
  }
}
