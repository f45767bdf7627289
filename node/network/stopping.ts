// Stops parts of the network so that a failure of one neither leaves the others running nor prevents the next start.
import type { Logger } from '../base/logger.ts'

/** Runs all steps in order and logs their failures. Never rejects. */
export async function stopEach(steps: readonly (() => unknown)[], logger: Logger): Promise<void> {
  for (const step of steps) {
    try {
      await step()
    } catch (error) {
      logger.error('a part of the network could not be stopped', { error })
    }
  }
}
