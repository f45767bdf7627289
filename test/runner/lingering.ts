// Mocha loads this for every run. It ends a run whose tests are over but which something keeps alive, such as the
// processes of a `before` hook that ran out of time. Mocha's own `--exit` would hide such a leak; here it is a failure
// that names what was left.

/** Enough for sockets and child processes that are closing, on a busy machine too. */
const lingerMs = Number(process.env['SHOAL_TEST_LINGER_MS'] ?? 90_000)

/** Mocha calls it once, after the last test and hook. */
export function mochaGlobalTeardown(): void {
  setTimeout(() => {
    const left = [...new Set(process.getActiveResourcesInfo())].join(', ')
    console.error(
      `The tests are over, but ${lingerMs / 1000} s later these still keep the process alive: ${left}. End them in an after hook.`,
    )
    // Mocha has a listener that sets the status by the tests alone; this one comes after it.
    process.on('exit', () => {
      process.exitCode = 1
    })
    process.exit()
  }, lingerMs).unref()
}
