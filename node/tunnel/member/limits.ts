// Limits of a cluster member's use of the tunnel.

/** A member that the tunnel has not reached for this long is dialled outside it as well. */
export const detourAfterMs = 8_000
/**
 * How often the DNS name of --address is resolved, and how often the machine is asked whether it is one that sleeps.
 */
export const nameCheckMs = 60_000
export const describeEveryMs = 60_000
/**
 * A daemon follows a change of its place in the tunnel after this long: a state that catches up passes through older
 * places.
 */
export const placeSettleMs = 300
/** A machine takes the zone of its site once that has stayed the same for this long. */
export const siteSettleMs = 3_000
/**
 * How long the other members have to say how their paths stand: for `shoal status`, for `shoal doctor`, and in a move.
 */
export const statusPathsMs = 1_500
export const doctorAnswerMs = 5_000
export const moveAnswerMs = 10_000
/** `shoal doctor` asks again for this long, and this often, before it reports no path between members that answer. */
export const missingPathMs = 5_000
export const missingPathPauseMs = 500
/** Of a machine's networks so many are looked at when the tunnel's range is chosen. */
export const offeredNetworksMost = 256
