// Bounds and waits of building and sending images.

/** A builder that does not say its version within this time counts as absent. */
export const builderAnswerMs = 20_000
/** So many of the last lines of a builder are in the message of its failure. */
export const builderLastLines = 20
/** A long upload says how far it is this often. */
export const uploadProgressMs = 4_000
/** Retries after failures that may pass, such as a peer's restart. The first is at once; after the last it fails. */
export const uploadRetries = { most: 8, firstMs: 500, maxMs: 8_000 } as const
