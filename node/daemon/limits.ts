// Limits of the composition: waits and sizes that belong to no zone.

/** How long a starting member waits to have caught up before it serves what it has. */
export const catchUpTimeoutMs = 15_000

/** The answer to `shoal leave` is sent before the daemon ends. */
export const farewellMs = 200
/** How long a daemon without any state waits for one before it ends, to be started again. */
export const firstStateTimeoutMs = 3_600_000

/** A daemon that starts waits so long to hear the cluster's time. Then it goes by its machine's clock until it has. */
export const timeKnownMs = 5_000
