// Limits and times of ordering certificates. They are chosen to stay below the rate limits of Let's Encrypt.

const minuteMs = 60_000
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** A wait that grows by `factor` with each failure. */
export interface Backoff {
  readonly firstMs: number
  readonly factor: number
  readonly mostMs: number
}

/**
 * After the authority has refused: four tries in the first hour, where Let's Encrypt allows five failed validations.
 */
export const afterRefusal: Backoff = { firstMs: minuteMs, factor: 4, mostMs: 6 * hourMs }
/** After it could not be reached, or had a fault of its own. */
export const afterOutage: Backoff = { firstMs: 5_000, factor: 2, mostMs: 15 * minuteMs }
/** A longer Retry-After is cut to this. */
export const retryAfterMostMs = 8 * dayMs
/** No wait is longer, even if the clocks of the peers differ a little. One that seems so is ended. */
export const waitMostMs = retryAfterMostMs + hourMs

/** One request to the authority is given up after this time, or at this size of its answer. */
export const requestTimeoutMs = 30_000
export const answerMostBytes = 1 << 20
/** Of the authority's words, so many go into a message. */
export const detailMostCharacters = 500

/** Names in one certificate; the others are told that they need another Secret. */
export const mostNames = 100
/**
 * Certificates for the same names within `duplicatesWithinMs`, or within their lifetime if that is shorter. The next
 * one waits.
 */
export const mostDuplicates = 4
export const duplicatesWithinMs = 7 * dayMs

/** A new name waits so long for one of the same Secret that has a certificate and has begun to fail. */
export const failingNameMs = hourMs

/** Between two looks at an order, unless the authority says otherwise; the older the order, the longer. */
export const orderPollLeastMs = 1_000
export const orderPollMostMs = minuteMs
/** After the API has refused a Secret, as a full quota does. */
export const refusedSecretMs = minuteMs
/** An order that takes longer counts as failed. */
export const orderMostMs = 2 * hourMs

/**
 * Between two questions for renewal information (RFC 9773, 4.3): the bounds of Retry-After, and the time without one.
 */
export const renewalAskLeastMs = minuteMs
export const renewalAskMostMs = dayMs
export const renewalAskUsualMs = 6 * hourMs

/** One question to DNS, which is asked twice, and one request to an address of a name. */
export const lookupTimeoutMs = 3_000
export const probeTimeoutMs = 5_000
/** Of a name's addresses, so many are tried. */
export const mostAddresses = 32
/** The proxies may need a moment for a new host: it is tried for so long, with this pause, before people are told. */
export const firstProbeMs = 8_000
export const firstProbePauseMs = 1_000
/** Between two checks of a name that does not lead to the cluster; the longer it has not, the longer. */
export const checkLeastMs = 5_000
export const checkMostMs = 5 * minuteMs
/**
 * How long an inconclusive check delays a first order, by the number of validations that have failed. After the last,
 * the name waits for a successful check or for `shoal acme retry`.
 */
export const inconclusiveWaitsMs: readonly number[] = [minuteMs, hourMs, dayMs]
/** After this part of a certificate's lifetime, no check delays its renewal. */
export const urgentRenewalPart = 3 / 4

/** Changes of Ingresses, Gateways and routes gather for so long before it is worked out what they want. */
export const gatherMs = 200
/** No wait is longer without a look at the wall clock, which may have been set meanwhile. */
export const sleepMostMs = hourMs

/** A new host waits so long for its DNS record before it is looked up: resolvers would cache that it is missing. */
export const dnsRecordWaitMs = 30_000
/** After this time, the authority is asked to validate DNS-01 records even if this peer does not see them. */
export const propagationMaxMs = 10 * minuteMs
