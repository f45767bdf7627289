// How long each step of a shutdown may take. Together they stay below the five minutes that systemd gives
// (node/cli/installing/systemd/shoal-shutdown.service). A step whose time is over is left as it is, and the next one
// begins.

/** For the Node to say that it takes no Pods, and for others to lead and do the works. */
export const handOverMs = 20_000

/** For Pods elsewhere to serve in the place of those that are about to end. */
export const replacementMs = 60_000

/** For the node's address to leave public DNS. This and the next run at the same time as the two steps above. */
export const dnsRemovalMs = 20_000

/** For resolvers to forget the address. A longer TTL is not waited out. */
export const dnsTtlMaxMs = 60_000

/**
 * The longest grace period of ordinary Pods, of those of DaemonSets, which they may need to their end, and of critical
 * ones.
 */
export const stageSeconds = { ordinary: 120, daemons: 30, critical: 30 } as const

/** Beyond the grace period: for a kill, and for volumes to be let go. */
export const stageSlackMs = 5_000

/** For requests under way to end, and the last statuses to be written. */
export const lastRequestsMs = 1_000

/** How often a step looks whether it is done. */
export const shutdownLookMs = 100

/** How soon a vote that was lent for a shutdown is asked back again. */
export const voteBackRetryMs = 1_000
