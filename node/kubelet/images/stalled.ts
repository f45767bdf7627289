// Tells when nothing arrives of a pull: after seconds others may be asked for the image, and after many minutes the
// pull ends. A clock alone cannot tell: a large image on a slow line may take hours. containerd before 1.7 waits for a
// registry that has fallen silent as long as the connection lasts.
import { delay } from '../../base/clock.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import { runtimeError } from '../errors.ts'
import { pullLookMs, pullSilentMs, registryLookMs, registrySilentMs } from '../limits.ts'
import type { Runtime } from '../runtime/types.ts'

export interface StalledDeps {
  readonly runtime: Pick<Runtime, 'arrivedBytes'>
  readonly clock: Clock
}

/** Runs a pull, and has its signal end it once nothing has arrived for long. Then rejects with runtimeError. */
export async function unlessStalled<T>(
  { runtime, clock }: StalledDeps,
  pull: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stalled = new AbortController()
  let arrived: number | undefined
  let sinceMs = clock.bootMs()
  let timer: Timer | undefined
  let isOver = false
  const look = async (): Promise<void> => {
    // A runtime that does not answer, or does not know, says nothing against the pull.
    const now = await runtime.arrivedBytes().catch(() => undefined)
    if (now === undefined || now !== arrived) sinceMs = clock.bootMs()
    arrived = now
    if (clock.bootMs() - sinceMs >= pullSilentMs) stalled.abort()
    else if (!isOver) timer = clock.after(pullLookMs, () => void look())
  }
  timer = clock.after(pullLookMs, () => void look())
  try {
    return await pull(stalled.signal)
  } catch (error) {
    throw stalled.signal.aborted
      ? runtimeError.make(
          {
            call: 'PullImage',
            notFound: false,
            reason: `the pull has made no progress for ${pullSilentMs / 60_000} minutes`,
          },
          error,
        )
      : error
  } finally {
    isOver = true
    timer?.cancel()
  }
}

/**
 * The result of a pull that goes on; undefined if nothing at all has arrived within seconds, as from a registry that
 * cannot be reached.
 */
export async function unlessSilent<T>({ runtime, clock }: StalledDeps, pull: Promise<T>): Promise<T | undefined> {
  let isOver = false
  const over = pull.finally(() => {
    isOver = true
  })
  const untilMs = clock.bootMs() + registrySilentMs
  const silent = async (): Promise<T | undefined> => {
    while (!isOver && clock.bootMs() < untilMs) {
      // What arrives may be another image, and a runtime may not know: then the pull itself has to tell.
      if ((await runtime.arrivedBytes().catch(() => undefined)) !== undefined) return over
      await delay(clock, registryLookMs)
    }
    return isOver ? over : undefined
  }
  return Promise.race([over, silent()])
}
