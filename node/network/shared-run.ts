// Lets many callers share the runs of one task, so that they cannot pile up while it is slow.

/**
 * Returns a function that answers with the outcome of a run that begins after the call. One run is in progress at a
 * time, and all who call meanwhile share the next one.
 */
export function sharedRun<Result>(run: () => Promise<Result>): () => Promise<Result> {
  let latest: Promise<unknown> = Promise.resolve()
  let next: Promise<Result> | undefined
  const begin = (): Promise<Result> => {
    next = undefined
    return run()
  }
  return () => {
    if (next !== undefined) return next
    next = latest.then(begin)
    latest = Promise.allSettled([next])
    return next
  }
}
