// The times of leases and assignments. They belong together: a peer stops what must be unique before anyone may replace it.
// 8 s of lease from the asking, 2 s to stop, and a margin for clocks that run apart make the 12.4 s of the takeover.

/** A peer asks the leader this often. */
export const leaseAskPeriodMs = 2000
/** A lease is valid for this long from the moment of asking. */
export const leaseMs = 8000
/** Within this time after the end of its lease a peer has stopped its unique Pods. */
export const leaseStopMs = 2000
/** This long after the leader's last answer others may replace them: lease, stop, the drift of clocks and the warden's period. */
export const takeoverMs = 12_400
/** A holder without progress for this long loses its work. */
export const progressMs = 10_000
/** Requests that wait for the majority, one a peer; the newest one replaces the one before it. */
export const maxWaitingPeers = 2048
/** Requests whose asking time a holder remembers; the oldest is forgotten, and an answer to it counts for nothing. */
export const maxAskedLeases = 8
/** The same of a machine that may ask several relays at a time: as many as it asks in the time of a lease. */
export const maxRelayedAsks = 32
/** A relay asks the leader at most this often. Shorter: more messages for the leader; longer: less is left of a lease when it comes. */
export const bulkPeriodMs = 500
/** The leader begins a round of heartbeats for the bulks that have come at most this often. */
export const bulkRoundMs = 100
/** A relay passes a request on for so long after it came: until the machine has asked twice more, if it lives. */
export const relayKeepsMs = 2 * leaseAskPeriodMs
/** Bulks whose requests a relay remembers, as many as it sends in the time of a lease. An answer to an older one counts for nothing. */
export const maxAskedBulks = leaseMs / bulkPeriodMs
/** Bulks that wait at the leader. More are dropped, and their machines ask again. */
export const maxWaitingBulks = 1024
