// The limits of what a Job may ask for, at each of which the write is refused with an Invalid status that names the
// field. Most keep the lists of indexes in its status short. The numbers are those of the Kubernetes API reference.

/** `maxFailedIndexes`. */
export const failedIndexesMost = 100_000

/** Completions above which the next limit holds. */
export const manyCompletions = 100_000

/** Parallelism and `maxFailedIndexes` of a Job with that many completions and a limit of failures for each index. */
export const withManyCompletionsMost = 10_000

/** Rules of a failure policy, and conditions in one rule. */
export const failureRulesMost = 20

/** `succeededIndexes` of a rule. */
export const succeededIndexesMostBytes = 64 * 1024

/** `managedBy`. */
export const managerMostBytes = 63
