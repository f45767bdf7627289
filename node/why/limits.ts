// How much an explanation tells, and how long it has patience with what may pass by itself.

/** Of the ways in which the Pods of one workload fail, so many are explained; the others show once these are mended. */
export const mostPodsExplained = 5
/** So many names, Nodes or objects are listed; the others are counted. */
export const mostListed = 5

/** A Pod that has not started after this time is in trouble. A large image may take minutes to arrive. */
export const longestStartMs = 5 * 60_000
/** A Pod that runs and is not Ready for longer than this is in trouble. */
export const longestUnreadyMs = 2 * 60_000
/** What controllers and the scheduler have not done after this time, they will not do by themselves. */
export const longestSettlingMs = 15_000
/** What is still there so long after it should have gone is stuck. */
export const longestDeletionMs = 60_000
/** A Pod whose container was restarted within this time is looked at, though it is Ready. */
export const recentRestartMs = 10 * 60_000
/**
 * What a peer has reported by an event counts for so long: no event says that it is over, and some are repeated every
 * five minutes.
 */
export const recentEventMs = 6 * 60_000
/** A certificate with less than this share of its lifetime left is about to expire. */
export const expiringShare = 0.1
