// Exponential back-off with jitter: how long to wait before the next attempt. Randomness comes with the clock, so
// under the clock of a test or of the simulator every wait is exact. The dashboard loads this file too.
import type { Clock } from './clock.ts'

/** The bounds of a back-off. */
export interface BackOffLimits {
  /** The wait after the first failure. */
  readonly firstMs: number
  /** No wait is longer, unless a server asks for it. */
  readonly maxMs: number
}

type JitterSource = Pick<Clock, 'jitter'>

/** Jitter changes a wait by up to this share, so that clients that failed together do not return together. */
const jitterShare = 1 / 3
/** A longer Retry-After is cut to this: one wrong answer must not stop a loop for hours. */
const retryAfterMaxMs = 60_000

/**
 * The wait after `failures` failures in a row: nothing after none, `firstMs` after one, doubling up to `maxMs`.
 * It is exact, for pure plans and for delays that Kubernetes specifies. Retries use {@link retryWaitMs}.
 */
export function backOffMs(failures: number, firstMs: number, maxMs: number, factor = 2): number {
  if (failures <= 0) return 0
  return Math.min(maxMs, firstMs * factor ** Math.min(failures - 1, 30))
}

/** How long a server has asked to wait, by the `retryAfterMs` of its refusal; 0 for any other error. */
export function retryAfterOf(error: unknown): number {
  const askedMs = error instanceof Error && 'retryAfterMs' in error ? error.retryAfterMs : undefined
  return typeof askedMs === 'number' && askedMs > 0 ? Math.min(askedMs, retryAfterMaxMs) : 0
}

/**
 * The wait before a retry: the back-off, or the Retry-After of `error` if that is longer. Jitter shortens the former
 * and lengthens the latter, so both bounds hold.
 */
export function retryWaitMs(clock: JitterSource, limits: BackOffLimits, failures: number, error?: unknown): number {
  const spread = jitterShare * (clock.jitter?.() ?? 0)
  const ownMs = backOffMs(failures, limits.firstMs, limits.maxMs)
  return Math.ceil(Math.max(ownMs * (1 - spread), retryAfterOf(error) * (1 + spread)))
}

/** Counts the failures of one loop. */
export class BackOff {
  readonly #clock: JitterSource
  readonly #limits: BackOffLimits
  #failures = 0

  constructor(clock: JitterSource, limits: BackOffLimits) {
    this.#clock = clock
    this.#limits = limits
  }

  /** Counts a failure, and returns how long to wait. */
  nextMs(error?: unknown): number {
    this.#failures++
    return retryWaitMs(this.#clock, this.#limits, this.#failures, error)
  }

  /** After a success, the next failure is the first again. */
  reset(): void {
    this.#failures = 0
  }
}

/** For work that is missed while it waits, such as the rules of the network: the wait grows to 5 s at most. */
export const shortBackOff = (firstMs: number): BackOffLimits => ({ firstMs, maxMs: Math.max(firstMs, 5_000) })
