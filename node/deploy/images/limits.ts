// Bounds and waits of building and sending images.

/** A builder that does not say its version within this time counts as absent. */
export const builderAnswerMs = 20_000
/** So many of the last lines of a builder are in the message of its failure. */
export const builderLastLines = 20
/** A long upload says how far it is this often. */
export const uploadProgressMs = 4_000
/** Retries after failures that may pass, such as a peer's restart. The first is at once; after the last it fails. */
export const uploadRetries = { most: 8, firstMs: 500, maxMs: 8_000 } as const
/** The cache has at most so many layers, at 150 bytes each. Those that were not used for the longest time leave it. */
export const cachedLayers = 2_000
/**
 * Beyond any of these an image is saved and not pushed. A push compresses, and sends unchanged layers beside the new
 * ones, so it is faster only if the new layers are small, also as a share of the others.
 */
export const layerPush = { newShare: 0.05, newBytes: 20e6, receivedBytes: 200e6, timeoutMs: 5_000 } as const
