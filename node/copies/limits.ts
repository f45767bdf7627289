// The limits and times of the copies of volumes.

const minuteMs = 60_000
const dayMs = 86_400_000

/** So many volumes of one peer are copied at a time; others wait their turn. */
export const roundsAtOnce = 3
/** So many of them may bring a holder its first copy, which can take hours. */
export const firstRoundsAtOnce = roundsAtOnce - 1
/** So many volumes of a project share one instant. Each has two small processes meanwhile. */
export const maxVolumesPerInstant = 16
/** So many of them run restic at a time. */
export const groupTurns = 2
/** A volume waits so long for a backup's requests to reach the others of its project, and looks so often. */
export const companionPatienceMs = 30_000
export const companionLookMs = 1_000
/** More volumes than this that wait at once are looked at when the others are done. */
export const roundsCapacity = 10_000
/**
 * After a failed round the next attempt follows so soon; the pause doubles up to the second time, and is never longer
 * than the interval.
 */
export const retryFirstMs = 5_000
export const retryMostMs = 15 * minuteMs
/** An attempt at a full holder may send much in vain, so there the pause grows up to this time. */
export const retryFullMostMs = 60 * minuteMs
/** A hook that takes longer is ended, and the round has failed. */
export const hookTimeoutMs = 10 * minuteMs
/**
 * A volume counts as unchanged only if nothing was written so long before. A write to a mapped file shows in its times
 * only after the kernel has written the page before.
 */
export const quietMinutes = 1
/** What a failure or damage says in the record is cut to this length. */
export const reasonChars = 300

/** Thinning keeps so many of the last copies, */
export const keptLast = 4
/** and the last one of so many hours, days and weeks that have one, */
export const keptPeriods: readonly { readonly periodMs: number; readonly count: number }[] = [
  { periodMs: 60 * minuteMs, count: 24 },
  { periodMs: dayMs, count: 7 },
  { periodMs: 7 * dayMs, count: 4 },
]
/** and for so long the last one from before the volume lost more than half of its size. */
export const keptBeforeShrinkingMs = 90 * dayMs
/**
 * A holder that is full, and is not replaced, gives up so many of its oldest copies with each attempt from this one on.
 * The last ones stay.
 */
export const cutBackSnapshots = 4
export const cutBackFromTries = 6
/** A repository is pruned once so many of its snapshots were thinned out, and with each check. */
export const pruneAtSnapshots = 12
/** So often a part of a repository's data is read again, */
export const checkEveryMs = dayMs
/** and all of it in so many checks. */
export const checkParts = 30

/** At most so many machines are asked to read one copy on trial. */
export const maxReaders = 3
/** If trial reads take longer, the copies are recorded meanwhile: only those in the record can be recovered. */
export const slowReadMs = minuteMs
/** A repository's first trial restore waits so long, since a new volume is still empty. */
export const firstTrialAfterMs = 10 * minuteMs
/** A trial restore ends after this time. What it has extracted by then counts as a sample. */
export const trialExtractMs = 2 * minuteMs
/** A sound repository that one in another format has replaced stays until the new one has as long a history. */
export const keptSupersededMs = 28 * dayMs

/** A repository that takes copies, and cannot be read in so many checks in a row, counts as damaged. */
export const unreadableChecks = 3
/** So many damaged repositories of a volume stay on one holder, as a last resort. */
export const keptDamaged = 2

/**
 * A holder that has got no copy for so long, in so many attempts, is replaced if there is another. A reboot takes less.
 */
export const holderPatienceMs = 30 * minuteMs
export const holderPatienceTries = 3
/** It is not chosen again for so long. */
export const avoidedMs = dayMs
/** A volume that was moved, or has come back, keeps the copies from before for so long. */
export const keptSourcesMs = 7 * dayMs
/** So often holders are asked what they have, to remove what nobody needs. */
export const sweepEveryMs = 60 * minuteMs
/** The first wait after a holder did not answer. It doubles each time. */
export const sweepRetryMs = 15_000

/**
 * A holder takes no data that would leave less than this share of its disk free, or less than so many bytes on a large
 * one.
 */
export const reserveShare = 0.15
export const reserveMostBytes = 20 * 2 ** 30
/**
 * A holder that lives, and is silent so long within a request, has failed. It may be passing a file on to a bucket over
 * a slow line.
 */
export const holderSilentMs = 15 * minuteMs
/** One that cannot be connected to within this time, too. */
export const holderConnectMs = 10_000
/** Restic's files have some 16 MiB; a larger one than this is refused. */
export const fileMostBytes = 256 * 2 ** 20
/** A longer listing is refused: it would be that of more than 10 TiB. */
export const listingMostBytes = 64 * 2 ** 20
/**
 * The repositories of a guest's volume may take, on each holder, so many times what its claim asks for, and this
 * besides. More is refused.
 */
export const guestSizeFactor = 10
export const guestExtraBytes = 2 ** 30
/** For that, each file counts as at least so large: small ones use up inodes. */
export const guestFileLeastBytes = 64 * 2 ** 10
