// How often an OpenID provider is asked for its keys, and how much is remembered of its tokens. All are for each peer
// and provider.

/**
 * Keys are asked for anew with the first token after this long, so that a key which the provider has withdrawn stops
 * counting.
 */
export const keysFreshMs = 5 * 60_000

/** At least this long passes between two fetches. A token with an unknown key waits for the next one. */
export const fetchPauseMs = 2_000

/** The same after a fetch that failed. Meanwhile no token waits: the keys that are known decide. */
export const failedPauseMs = 10_000

/** Tokens whose user is remembered; the oldest is forgotten. */
export const rememberedMost = 2_000

/** A token counts this long before its `nbf`, as in Kubernetes, since the provider's clock may be ahead. */
export const earlyMs = 60_000
