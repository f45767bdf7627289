// Limits of the controllers in this folder: how often they look, and how long they wait.

/** How often the peer that makes backups on the schedule looks whether one is due. */
export const backupLookMs = 5_000
/** How long it waits for agreement on how a backup ended. */
export const backupRecordCommitMs = 5_000
/**
 * A machine whose daemon is silent has this long to show that it runs; what the death of one costs grows by as much.
 */
export const signOfLifeMs = 250
/** How often it looks for requests and Secrets of backups that nothing needs any more. */
export const backupTidyMs = 3_600_000
/** So many of the volumes that a backup lacks are named in its event and in `shoal status`; the others are counted. */
export const lacksNamed = 5

/** The record of a backup names so many claims that it leaves out, and counts the others. */
export const skippedNamed = 200
