// Limits of what guests and followers ask of full peers.

/** How long a guest waits for a full peer to take a client's connection before it tries the next. */
export const passageConnectMs = 1_500
/**
 * Connections of clients of the API that a guest leads on at a time; one more is closed. They all come from its address
 * at full peers, which take about as many before they know who is there (`maxStrangers`).
 */
export const passagesMost = 800
/** Those of one client's address. */
export const passagesOfOneMost = 400
/** How long `shoal status` on a guest waits for a full peer to tell more. */
export const statusAnswerMs = 1_000
/**
 * A follower passes a command on to the next holder if one has not taken the connection in this time, and tries so
 * many.
 */
export const holderConnectMs = 3_000
export const holdersTriedMost = 8
/**
 * How long `shoal status` and `shoal doctor` on a follower wait for a holder, before they show what the machine knows
 * itself.
 */
export const holderAnswerMs = 5_000
/** A leaving guest hears this late that it was removed, or that nobody can do it. */
export const forgottenWithinMs = 15_000
