// The times and bounds of comparing histories.

/** A question without an answer is asked again after this long, for as long as something waits for it. */
export const askAgainMs = 250

/** A peer whose history has forked is asked again this often: its disk may have been restored once more. */
export const askForkedMs = 5000

/** A voter or learner tells the others of a new position this often. A rollback by less may go unreported. */
export const tellMs = 2000

/** A mirror tells the voters this often. */
export const mirrorTellMs = 10_000

/** New positions of partners are written to disk this often. */
export const rememberMs = 10_000

/**
 * After its start, a voter takes no part in elections for this long, unless all others have answered.
 * Longer: a later election if a voter is away; shorter: a slow one is not heard in time.
 */
export const startWaitMs = 2000

/** The same for the only voter, which needs nobody to go on and so forks most easily. */
export const soleVoterStartWaitMs = 5000

/** Messages of one peer that wait until the histories are compared. The oldest is dropped; senders repeat them. */
export const maxHeldMessages = 64

/** They are dropped if no answer has come within this time. */
export const holdMs = 5000

/** Terms whose first entry is remembered. A fork before the oldest is found only while the log reaches back to it. */
export const maxRememberedTerms = 256

/** Peers with which histories are compared. Messages of further ones are dropped. */
export const maxPartners = 2048
/** A peer has heard the cluster's time at most this long after it has caught up. */
export const timeHeardMs = 60_000
/** The time at which a rollback was noticed is corrected only if it is too early by at least this. */
export const timeCorrectedMs = 2_000
