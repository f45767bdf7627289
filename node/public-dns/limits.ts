// Limits and times of public DNS. They stay well below the rate limits of providers: Cloudflare allows 1,200 requests
// in five minutes.
import type { BackOffLimits } from '../base/back-off.ts'

const minuteMs = 60_000

/** Further hosts get no records, and a problem says so. */
export const maxHosts = 200
/** Further nodes are not published, so that a response fits into one small packet. */
export const maxNodes = 8
/** So many hosts are added or removed in a minute; the others wait. Failovers do not count. */
export const maxHostChangesPerMinute = 20

/** Changes of objects are gathered for this long. */
export const gatherMs = 200
/** The pause after any use of the provider. */
export const providerPauseMs = 1_000
/** The zones are read this often, to find what others have changed. */
export const resyncMs = 10 * minuteMs
/** The same after a write, which may have crossed one of the previous peer, and while a host has a problem. */
export const recheckMs = minuteMs
/** After the provider has failed. */
export const providerBackOff: BackOffLimits = { firstMs: 2_000, maxMs: 5 * minuteMs }
/** A longer Retry-After is cut to this. */
export const maxRetryAfterMs = 60 * minuteMs
/** A listing may lag behind a write. It is repeated after these pauses before it counts against the write. */
export const readBackPausesMs: readonly number[] = [250, 1_000, 3_000]
/** An alarm's list of changed records is cut to this length, so that the status fits into its ConfigMap. */
export const maxAlarmLength = 64_000

/** How long a node must be Ready before it is published again. It doubles with each recent outage. */
export const returnDelay: BackOffLimits = { firstMs: 30_000, maxMs: 15 * minuteMs }
/** Outages are forgotten once the node has served for this long. */
export const outageMemoryMs = 60 * minuteMs
/** The records of a host outlive it by this long: resolvers cache a missing name, which would delay its return. */
export const unusedHostMs = 10 * minuteMs
/** How often a name or URL in a Node's annotation is looked up. */
export const addressLookupMs = minuteMs
/** Such a lookup fails after this long, and the node keeps its addresses. */
export const lookupTimeoutMs = 20_000
/** One message to the name server fails after this long. */
export const requestTimeoutMs = 5_000
