// Limits of the edge process, and what happens at each.

/** A replaced process finishes open requests, downloads and WebSockets for this long; then it closes them. */
export const drainMostMs = 1_800_000
/** How often the daemon asks the process whether it is alive. */
export const pingEveryMs = 5_000
/** After this long without an answer it is killed and started again. Time spent waiting for a CPU does not count. */
export const silentMostMs = 8_000
/** A new process that does not open its socket in this time is killed. */
export const startMostMs = 60_000
/** A successor that gets no answer about a socket in this time ends, and the daemon checks the old process again. */
export const inheritMostMs = 15_000
/** How often the daemon looks for the socket of a new process. */
export const startPollMs = 20
/** The back-off for a process that ends again and again. The first restart does not wait. */
export const restartBackOff = { firstMs: 250, maxMs: 8_000 } as const
/** After this many failures with no process serving the daemon's tables in between, the Node is not Ready. */
export const failuresMost = 5
/** A process that ran for this long resets the back-off. */
export const steadyMs = 30_000
/** Without a daemon, the process checks this often whether it is still wanted. */
export const checkEveryMs = 250
/** It waits this long for a daemon's control socket. */
export const probeTimeoutMs = 5_000
/** Log lines that are kept for a daemon that is away or hangs; later ones are dropped. */
export const keptLogLines = 100
/** So much of the end of what a process wrote to standard error goes into the daemon's log. */
export const lastWordsChars = 4_000
