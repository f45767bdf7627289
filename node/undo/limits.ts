// Limits of `shoal diff` and `shoal undo`: how far they look, and how long they wait.

/** How often a peer looks whether the Secrets in its journal have to be encrypted anew. */
export const journalKeysLookMs = 60_000
/** Requests of one program that says nothing of its calls are one change if no more than this is between them. */
export const sameCallMs = 2_000
/**
 * What the cluster deletes follows from something within this time. Of earlier causes `shoal diff --since` does not
 * know.
 */
export const causeSpanMs = 30 * 60_000
/**
 * Changes of single objects that `shoal diff` and `shoal undo` look through; of more than these the older half is
 * passed over.
 */
export const changedObjectsMost = 200_000
/** An object that returns waits so long for its kind to be served, whose definition has just returned. */
export const kindServedMs = 15_000
export const kindServedPollMs = 250
/** How often a plan is made while the cluster goes on deleting; the last one counts. */
export const plansMost = 4
/** A workload whose files another one gets must be gone after so long, or the undo ends before it starts that one. */
export const stoppedMs = 10 * 60_000
export const stoppedPollMs = 250
/** How often an object is written while its status keeps changing. After that, the step fails. */
export const maxUpdateAttempts = 10
