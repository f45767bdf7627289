// The only way to skip a test: with a reason, which the last lines of a test run repeat.

/** Ends the running test as skipped. Use it only if the machine lacks something that cannot be installed. */
export function skipBecause(context: Mocha.Context, reason: string): never {
  context.runnable().title += ` (skipped: ${reason})`
  context.skip()
}
