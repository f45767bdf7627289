// What backups take at most, and what happens then.

/**
 * A bucket gets a long file in parts of this size. It takes 10,000 of them, so no file may be longer than 156 GiB; a
 * longer one is refused when that shows. Larger parts take more memory: one is held at a time.
 */
export const partBytes = 16 * 1024 * 1024
export const partsMost = 10_000

/** Files travel between a peer and the folder of a command in parts of this size. Both sides must agree on it. */
export const clientPartBytes = 1024 * 1024
/** A longer message between them ends the connection. This is a listing of some 400,000 files. */
export const clientMessageMostBytes = 64 * 1024 * 1024

/** What a killed process was writing into a folder is deleted when it is this old. */
export const unfinishedMs = 24 * 3_600_000

/** A request to a bucket that fails is tried so often in all, each time after a longer pause. */
export const bucketAttempts = 4
export const bucketPauseMs = 1_000
/**
 * An attempt is given up after so long without a byte. One that sends a body also gets the time that 16 kB/s need for
 * it.
 */
export const bucketSilenceMs = 300_000
export const uploadLeastBytesPerMs = 16
/**
 * A request that is refused is signed again by the server's time, if that differs by more than this. S3 bears 15
 * minutes.
 */
export const skewLeastMs = 60_000
/** A longer document is refused. A page of a listing has 1,000 keys of at most 1 kB each. */
export const answerMostBytes = 16 * 1024 * 1024

/**
 * Lines of a backup that are compressed together, before that. Larger: a smaller file; smaller: shorter pauses for
 * others.
 */
export const frameBytes = 256 * 1024
/** A frame that says to be longer is refused as damaged. The longest object is 3 MiB. */
export const frameMostBytes = 64 * 1024 * 1024

/**
 * What a restore takes into memory, as JSON; it needs some times as much. More is refused before anything is changed.
 */
export const restoreMostBytes = 512 * 1024 * 1024

/** Shorter passphrases are refused. */
export const passphraseLeast = 12
/** What it costs to try one passphrase: 2^17 blocks, which take 128 MiB of memory and some tenths of a second. */
export const passphraseCost = 17
/** A file that asks for more is refused as damaged, before memory is taken for it. */
export const passphraseCostMost = 20

/** How often backups may be made on a schedule. More often than this they would be most of what a peer does. */
export const everyLeastMs = 5 * 60_000
export const everyMostMs = 30 * 86_400_000
/** How many backups of a schedule are kept unless people say so, and at most. The oldest are deleted. */
export const keepDefault = 30
export const keepMost = 1_000
/** So long the last backup with a volume that later ones lack outlives its retention, unless people say otherwise. */
export const keepRemovedDefault = '90d'
/** One that failed is tried again after this time. */
export const retryMs = 10 * 60_000
/**
 * Thinning stops when a place has refused to remove so many backups: one that gives none up is not asked for thousands
 * each time.
 */
export const refusalsMost = 10

/** A step of a backup that makes no progress for so long is reported. */
export const stalledAfterMs = 60_000
/** After so long it is given up. By then a silent bucket has been asked twice. */
export const progressDeadlineMs = 10 * 60_000
/** A step that does not wait for the place has so much more time: it may fetch a large image from another node. */
export const localStepMs = 60 * 60_000
