// How long a drain waits without progress. After that the command cancels it, and the node stays.

/** For a successor to be created and scheduled. */
export const placingMs = 60_000

/** For a successor to become Ready, unless its Deployment has a deadline, and for a disruption budget. */
export const startingMs = 600_000

/** For the DNS provider to remove the node's address. */
export const dnsRemovalMs = 300_000

/** A successor is Ready for at least this long before its predecessor stops, so that all proxies know of it. */
export const successorReadySeconds = 2
