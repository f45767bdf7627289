// How a peer paces a backup or a restore, so that it goes on serving others meanwhile.
import type { PaceOptions } from './pace.ts'

/** A backup reads so many objects before it looks whether others should get their turn. */
export const backupPortion = 250
/**
 * How it gives way to others. A cluster of 100,000 objects is saved within 10 s on two processors that three peers
 * share.
 */
export const backupPace: PaceOptions = { workMs: 4, restMs: 18, restMostMs: 36 }
/** So often it begins anew when history has forgotten its revision, which takes 64 MiB of changes within seconds. */
export const backupAttempts = 3

/** A restore plans so many objects before others get their turn. */
export const restorePortion = 50
/** It writes so many objects, or so many bytes of them, in one transaction. Fewer: slower; more: others wait longer. */
export const restoreWrites = 64
export const restoreWriteBytes = 256 * 1024
/**
 * After each of them it rests, so that the peers serve others, whose writes wait in the same line; and while it reads
 * and plans, as a backup does.
 */
export const restoreWritePace: PaceOptions = { workMs: 0, restMs: 15, restMostMs: 30 }
export const restorePace: PaceOptions = { workMs: 4, restMs: 6, restMostMs: 12 }
export const restoreCommitMs = 30_000
/** An object that others write meanwhile is planned so often before it is given up. */
export const restoreAttempts = 5
export const restorePauseMs = 200
/** So many objects are listed one by one; the others are only counted. */
export const restoreLinesMost = 1_000

/** How often a backup looks whether the copies of its volumes are there. */
export const volumesLookMs = 500
/** How often it checks meanwhile that the place still responds. */
export const placeProbeMs = 60_000
/**
 * So long it waits for a volume that is held up, and then lacks it: while people wait, and on a schedule, where a
 * reboot should do no harm.
 */
export const shortPatienceMs = 10_000
export const longPatienceMs = 10 * 60_000
/** So long a single backup waits for copies that are under way. */
export const singleTimeoutMs = 23 * 3_600_000
