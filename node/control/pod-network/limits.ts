// The limits of the Pod network check: how long its steps may take, and how many probes run.

/** A question between peers times out after 5 s. A step that takes longer than this is answered as pending. */
export const pendingAfterMs = 2_000

/** A machine whose step is still pending after this long counts as not checked. */
export const stepTimeoutMs = 15_000

/** A probe that is not stopped, because the machine that asked for it has failed, ends after this long. */
export const probeLifetimeMs = 60_000

/** A probe reports a failure after it has tried for this long. */
export const trySeconds = 8

/** Each probe tries this many others, so up to five machines all pairs are tried. */
export const maxTargets = 4

/** A machine runs probes for this many others at a time, and refuses more. */
export const maxProbes = 3
