// The numbers by which a large cluster keeps its holders.

/**
 * So many machines hold the state; further trusted ones follow. More: each change is processed and stored more often.
 * Fewer: each serves more followers.
 */
export const defaultHolders = 32

/** A holder that is gone for so long is replaced. Longer than a reboot: its successor has to fetch the whole state. */
export const defaultHolderLostSeconds = 300

/**
 * Between two looks at the holders, and so between two changes of them: each has a machine restart and fetch the state.
 */
export const holdersLookMs = 5_000

/**
 * A holder that lives gives its place up only this long after the last change, when others have copied the images that
 * the last one kept.
 */
export const holdersSettleMs = 120_000
