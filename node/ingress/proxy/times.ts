// How long the Ingress proxy waits for whom. One value, so that a test can be faster than the limits.
import { ingressCheckEveryMs, ingressConnectTimeoutMs, ingressHeadersTimeoutMs, ingressIdleTimeoutMs, ingressRequestTimeoutMs } from '../../network/limits.ts'

export interface IngressTimes {
  /** For the headers of a request, and for a TLS handshake. */
  readonly headersMs: number
  /** For a client that takes nothing of its answer; and how often the speed of a request's body is looked at. */
  readonly requestMs: number
  /** A connection on which nothing moves. */
  readonly idleMs: number
  /** How often clients are looked at that are slow with headers and requests. */
  readonly checkEveryMs: number
  /** For a backend to accept a connection. */
  readonly connectMs: number
}

export const ingressTimes: IngressTimes = {
  headersMs: ingressHeadersTimeoutMs, requestMs: ingressRequestTimeoutMs, idleMs: ingressIdleTimeoutMs, checkEveryMs: ingressCheckEveryMs,
  connectMs: ingressConnectTimeoutMs,
}

/** The time as a timer can hold it. Node makes 1 ms of all that is longer than 596 hours. */
export const timerMs = (ms: number): number => Math.min(ms, 2 ** 31 - 1)
