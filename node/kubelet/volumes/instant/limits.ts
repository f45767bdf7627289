// The limits of taking a volume as of one instant.

/** Pods are thawed after this long, whatever happens; that instant is given up. */
export const freezeMostMs = 10_000
/**
 * Pods stay frozen for at least one tick of the file system's clock (HZ=100), so that the next write gives a file
 * another time.
 */
export const freezeLeastMs = 10
/** Under cgroup v1, a group that is not frozen after so many steps of about a millisecond is thawed and frozen again. */
export const firstAttemptSteps = 50
/** It stays thawed for this share of the failed attempt's steps, so that its processes get a CPU. */
export const thawedStepsShare = 0.2
/** A freeze waits this long for containers that are just being started; then that instant is given up. */
export const startsPatienceMs = 30_000
/** Containers whose Pods are gone are waited for so long, and looked at so often. */
export const stopsPatienceMs = 30_000
export const stopsLookMs = 200
/** A probe or a hook that failed while its container was frozen is repeated so often; then its failure counts. */
export const disturbedRepeats = 2

/** Passes while the Pods run end with one that has copied for no longer than this, */
export const shortPassMs = 250
/** or that took more than this share of the one before, */
export const passProgressShare = 0.75
/** or with this many. */
export const livePassesMost = 5
/**
 * A file that changed less than this before a pass is looked at again in the next: a write sets its time first, and
 * then takes a while.
 */
export const settleMs = 1_000
/** While Pods are frozen, smaller files are copied though they could share blocks: sharing waits for the disk. */
export const cloneLeastBytes = 1024 * 1024
/**
 * About so fast two files in memory are compared. A file whose reflink was slower is compared from then on, as long as
 * it is being written.
 */
export const compareBytesPerMs = 3_000_000

/** A staging folder leaves this share of its disk free, so that no Pod is evicted for it; otherwise it is given up. */
export const spareDiskShare = 0.15
/** On a fuller disk a pass may still take this share of what is free. */
export const triflingFreeShare = 0.01

/** So much of what a hook or a program said stands in a message. */
export const saidMostChars = 500

/** An open file that was written so recently is likely to change again, so it is staged without being read in place. */
export const busyFileMs = 60_000
/** Events are read so often. The kernel keeps 16,384 by default. */
export const eventsPollMs = 20
/** One volume takes at most this share of fs.inotify.max_user_watches, which it shares with Pods that run as root. */
export const watchesShare = 0.5
/** Beyond so many changed paths, a further change counts for its whole directory. */
export const maxChangedPaths = 50_000
/** The last pass is made so many times at most if a process that is not frozen disturbs it. */
export const maxLastPasses = 3
