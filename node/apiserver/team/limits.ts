// Limits of personal kubeconfigs, and of what is open in the name of a credential that can be taken back.

/** Personal kubeconfigs that a cluster has at once; a further one is refused. */
export const kubeconfigsMost = 2_000

/** Groups of one of them, and characters of each name; more are refused. */
export const kubeconfigGroupsMost = 32
export const personNameMostChars = 253

/** Watches and shells of such a credential are looked at this often, and ended if it counts no more. */
export const standingCheckMs = 250

/**
 * They also end on a peer that has been without a quorum for this long: it would not hear that the credential was taken
 * back.
 */
export const cutOffMostMs = 10_000

/** The last use of a credential is written at most this often, and tried this often by a peer that cannot write. */
export const lastUseEveryMs = 10 * 60_000
export const lastUseRetryMs = 10_000

/** Each such write deletes up to this many records of expired credentials. */
export const forgottenAtOnce = 100
