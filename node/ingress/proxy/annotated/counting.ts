// Counts what each address asks of each Ingress at this peer, and says when it is too much.
// Sources: nginx documentation, `limit_req` (with `burst` and `nodelay`) and `limit_conn`.
import type { Rate, RateLimits } from '../../model/ingress/settings.ts'
import { ingressCountedClients } from '../../../network/limits.ts'
import { Recent } from './recent.ts'

/** Requests by their rate: a leaky bucket for each client. */
export class Rates {
  /** When the bucket will be empty. */
  readonly #emptyAtMs = new Recent<number>(ingressCountedClients)

  /** Whether a request is within all rates. Only then does it count. */
  admit(client: string, rates: readonly Rate[], nowMs: number): boolean {
    const buckets = rates.map(({ requests, periodMs, burst }) => {
      const key = `${periodMs} ${client}`
      const stepMs = periodMs / requests
      const levelMs = Math.max(0, (this.#emptyAtMs.get(key) ?? nowMs) - nowMs)
      // Sums of fractions are not exact.
      return { key, stepMs, levelMs, isFull: levelMs / stepMs > burst + 1e-6 }
    })
    const isAdmitted = !buckets.some(({ isFull }) => isFull)
    // Who is refused is written too, and so is not forgotten.
    for (const { key, stepMs, levelMs } of buckets)
      this.#emptyAtMs.set(key, nowMs + levelMs + (isAdmitted ? stepMs : 0))
    return isAdmitted
  }
}

/** What is under way for each client. */
export class UnderWay {
  readonly #counts = new Map<string, number>()

  /** Counts one more and answers how to end it; undefined if the client has the most already. */
  begin(client: string, most: number): (() => void) | undefined {
    const count = this.#counts.get(client) ?? 0
    if (count >= most) return undefined
    this.#counts.set(client, count + 1)
    return () => {
      const left = (this.#counts.get(client) ?? 1) - 1
      if (left === 0) this.#counts.delete(client)
      else this.#counts.set(client, left)
    }
  }
}

/** What one client may ask. */
export type ClientLimits = Pick<RateLimits, 'rates' | 'concurrent'>

/** A request holds its place until it is over. */
interface Admitted {
  onOver(listener: () => void): void
}

/** Decides whether a request is within its client's limits, now or later. */
export interface Limiter {
  admit(client: string, limits: ClientLimits, request: Admitted, decided: (isAdmitted: boolean) => void): void
}

/** The limiter that has the counts. Other threads ask it. */
export class ClientCounts implements Limiter {
  readonly #rates = new Rates()
  readonly #underWay = new UnderWay()

  admit(client: string, limits: ClientLimits, request: Admitted, decided: (isAdmitted: boolean) => void): void {
    if (limits.concurrent !== undefined) {
      const end = this.#underWay.begin(client, limits.concurrent)
      if (end === undefined) return decided(false)
      request.onOver(end)
    }
    decided(this.#rates.admit(client, limits.rates, performance.now()))
  }
}
