// What every step of a deployment works with, and the one way in which it waits.
import { type Clock, delay } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { longestPauseMs, lookEveryMs, pausePerLook } from './limits.ts'

/** One command's work on one project. */
export interface Session {
  readonly client: Client
  readonly clock: Clock
  /** The project's. */
  readonly namespace: string
  /** Tells the user of a step. */
  readonly say: (line: string) => void
  /**
   * Called before each write and after each pause. It throws if the work must not go on: it was interrupted, or has
   * lost its lock.
   */
  readonly checkpoint: () => Promise<void>
}

/** What a session is made of. */
export type SessionDeps = Pick<Session, 'client' | 'clock' | 'say'>

/** A session that holds no lock, and that nothing interrupts. */
export function sessionOf(namespace: string, { client, clock, say }: SessionDeps): Session {
  return { client, clock, say, namespace, checkpoint: () => Promise.resolve() }
}

/**
 * Waits until it is time for the next look at the cluster; the last one took `lookMs`. A slow server is asked less
 * often, or it would spend its CPU on the answers and not on starting the Pods.
 */
export async function pause({ clock, checkpoint }: Pick<Session, 'clock' | 'checkpoint'>, lookMs = 0): Promise<void> {
  const untilMs = clock.bootMs() + Math.min(pausePerLook * lookMs, longestPauseMs)
  do {
    await delay(clock, lookEveryMs)
    await checkpoint()
  } while (clock.bootMs() < untilMs)
}
