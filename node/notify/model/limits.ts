// The delays and bounds of the problem history and of notifications. docs/notifications.md states most of them.

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs

/** The pause between two looks at the cluster. A problem is recorded when two in a row have seen it. */
export const roundMs = 20_000
/** The same after a change of a node's health. By then its works have moved. */
export const hurriedRoundMs = 5_000
/** A problem causes a message when it has been present for this long in total. */
export const lastingMs = 3 * minuteMs
/** A problem of this age joins a message that goes out anyway: it probably has the same cause. */
export const joiningMs = minuteMs
/** A problem is resolved when it has stayed away for this long. Each relapse doubles the time. */
export const hold = { firstMs: 3 * minuteMs, maxMs: 30 * minuteMs } as const
/** A problem that returns within this time after its end is flapping, and starts with a longer hold. */
export const flappingMs = 60 * minuteMs
/** A resolved problem waits this long at most for others that have ended, so that they share a message. */
export const gatheringMs = 3 * minuteMs
/** A new Service of a project may lack its workload for this long. */
export const firstDeploymentMs = 15 * minuteMs
/** A daemon that has not run for this long records that as a problem. */
export const downtimeMs = 2 * minuteMs

/** Problems are forgotten this long after their end. */
export const historyMs = 30 * dayMs
/** Beyond this size of the history, short problems are forgotten first, and then old ones. */
export const maxHistoryBytes = 512 * 1024
/** Further problems at one time are only counted. */
export const maxOpenProblems = 100
/** Longer lines are cut. */
export const maxLineLength = 300

/** A receiver gets at most one message in this time. */
export const messagePauseMs = minuteMs
/** A receiver that has not accepted a message after this time has failed. */
export const sendTimeoutMs = 20_000
/** The pause after a failure. Even with jitter, it leaves time for the attempt of another peer. */
export const retry = { firstMs: minuteMs, maxMs: 2 * minuteMs } as const
/** A receiver is not told of problems that ended longer ago. */
export const lateDeliveryMs = dayMs
/**
 * A receiver's host is looked up every `refreshMs`, or `retryMs` after a failure. A delivery takes that answer if the
 * resolver fails, or is silent for `patienceMs`. After `maxAgeMs` it fails instead: the address may have a new owner.
 */
export const knownAddresses = { refreshMs: 60 * minuteMs, retryMs: minuteMs, patienceMs: 3_000, maxAgeMs: 7 * dayMs }
/** `shoal notify add` refuses more. */
export const maxReceivers = 20
/** The interval of a ping. */
export const pingSeconds = { usual: 60, min: 60, max: 86_400 } as const
