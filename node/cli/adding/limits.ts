// The limits of `shoal add`, each with what happens when it is reached.

/**
 * Further machines wait for their turn. Each may ask the inviting peer over one connection, and sshd allows ten
 * sessions on it.
 */
export const maxMachinesAtOnce = 8

/** Then ssh gives up on a host that does not answer. */
export const connectTimeoutSeconds = 20

/** Then ssh closes a connection that nothing uses, so also one that an interrupted command has left. */
export const idleConnectionSeconds = 600

/** Then a step is ended and has failed. The longest ones send 90 MB, and wait for apt on a small machine. */
export const stepTimeoutMs = 30 * 60_000

/** Of what a step prints, the rest is dropped. The status of 1,000 peers fits. */
export const maxOutputChars = 1 << 20

/** Of the errors that a step prints, the end is kept. */
export const maxReasonChars = 600

/** Then the machine is refused, as sudo itself would. */
export const maxPasswordTries = 3

/** An invitation that was not used is void after this long. A daemon gives up joining after five minutes. */
export const invitationTtlSeconds = 600

/** Then a request to the cluster of the kubeconfig has failed. */
export const requestTimeoutMs = 30_000

/**
 * With a longer TMPDIR, /tmp is used. On macOS the path of a socket has at most 103 bytes, of which our names and the
 * suffix that ssh adds take up to 43.
 */
export const maxTemporaryFolderBytes = 60

/** Then an address of the API counts as out of reach. */
export const apiProbeTimeoutMs = 5_000

/** How often the progress of a transfer is printed at most. */
export const transferReportEveryMs = 5_000
