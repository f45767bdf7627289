// Limits of the folders that are kept for `shoal undo`, and of measuring volumes.

/** A folder stays so long whatever the journals say: the other peers need a moment to tell how far theirs reach. */
export const keptLeastMs = 3_600_000
/** What `shoal volume restore` has replaced stays so long, unless the disk is short. */
export const replacedKeptMs = 3 * 24 * 3_600_000
/**
 * Folders of deleted volumes on one peer; beyond that the oldest go. With `sizesMost` it fits into the annotations of a
 * Node.
 */
export const keptMost = 300
/** Sizes that one peer reports; further volumes have none. */
export const sizesMost = 1_500
/** Least time between two measures of a volume. */
export const sizeAgainMs = 60_000
/** The next measure waits so many times as long as the last one took: with millions of files it takes minutes. */
export const sizeRest = 200
export const sizeRestMostMs = 24 * 3_600_000
/** A measure is given up after this time, and the size stays as it was. */
export const sizeTimeoutMs = 30 * 60_000
/** A size is reported anew when it differs by this share: every report is a write that all peers see. */
export const sizeChangeShare = 0.05
