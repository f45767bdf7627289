// The flags with which Node starts a daemon and an edge process. None changes while a process runs.
// docs/internals/runtime.md has the reason for each.

const commonFlags = ['--no-memory-protection-keys', '--v8-pool-size=1', '--expose-gc', '--flush-baseline-code']

/** The launcher has the same list, and a test compares the two. */
export const daemonFlags: readonly string[] = [
  ...commonFlags,
  '--heap-growing-percent=50',
  '--invocation-count-for-turbofan=60000',
]

/** The size of the semi-spaces holds for the proxy's worker threads too. */
export const edgeFlags: readonly string[] = [
  ...commonFlags,
  '--max-semi-space-size=8',
  '--initial-old-space-size=64',
  '--external-memory-accounted-in-global-limit',
  '--no-warnings',
]
