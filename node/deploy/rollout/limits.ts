// How long a deployment waits for what, and how much it asks at a time.

/** Between two looks at the cluster. */
export const lookEveryMs = 400

/** After a slow look the pause is this many times as long as the look took, up to `longestPauseMs`. */
export const pausePerLook = 3
export const longestPauseMs = 10_000

/** So many objects are checked by the cluster at a time: a project has dozens, and the cluster may be far away. */
export const rehearsalsAtOnce = 8

/** A service that makes no progress for so long has failed, unless --timeout or its healthcheck say otherwise. */
export const defaultTimeoutMs = 300_000

/**
 * A service has failed if it is down again after so many restarts. With the kubelet's back-off that takes half a minute
 * at most.
 */
export const mostRestarts = 2

/** A service has failed if for so long it has no image, no machine, or no leave to make Pods. */
export const stuckMs = 30_000

/** A Job that no service waits for counts as deployed once it has run for so long. */
export const jobRunsMs = 10_000

/** What was deleted must be gone so long after its Pods' grace period, or the deployment fails. */
export const removalMs = 120_000

/** The lock of a deployment that has not renewed it for so long is taken from it. */
export const lockSeconds = 15
export const lockRenewMs = 3_000

/** Requests are repeated for so long while the API does not answer; then the deployment ends where it is. */
export const outageMs = 60_000
export const retryEveryMs = 1_000

/** A request that has no answer after so long is sent again. It is less than `lockSeconds`. */
export const answerMs = 10_000
