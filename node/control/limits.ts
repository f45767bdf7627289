// Limits of the control socket and the commands that it answers.

/** Largest JSON body on the control socket; larger ones are refused. */
export const controlBodyBytes = 1024 * 1024
/** How long a peer may be silent while the content of a volume goes there or comes from there. */
export const volumeSendTimeoutMs = 600_000
/** A leaving peer waits this long for its Pods to be moved. */
export const drainTimeoutMs = 60_000
/** It waits this long for what still runs then, as Pods of DaemonSets that came back. */
export const dismissTimeoutMs = 40_000
/** How often a leaving peer looks whether its Pods are gone. */
export const drainPollMs = 200
/**
 * How long an invitation of guests waits in a cluster that was made a moment ago, until it has agreed that it knows
 * them.
 */
export const newClusterLevelMs = 5_000
/** How often it looks. */
export const levelLookMs = 50
/** Life of a token for the dashboard when nothing else is asked. */
export const dashboardTokenSeconds = 3_600
/**
 * `shoal status` says for so long that a peer lost its log and joined anew: long enough for who looks in the morning.
 */
export const anewShownMs = 24 * 3_600_000
