// The end of a turn of the event loop: what is put off until then sees everything that arrived in the same turn. Work that
// costs the same for one input as for many (a message to a thread, a packet, a sync of the disk) waits for it.

/** Calls `run` after the sockets and ports that are readable now were read, and before the loop sleeps. */
export function atEndOfTurn(run: () => void): void {
  setImmediate(run)
}

let ending: Promise<void> | undefined

/**
 * Resolves at the end of the turn, for all who ask in it at once. So they go on side by side: each takes one step, up to its next `await`,
 * before any takes the second. With a timer of its own each would run as far as it can before the next begins.
 */
export function endOfTurn(): Promise<void> {
  ending ??= new Promise((resolve) => atEndOfTurn(() => {
    ending = undefined
    resolve()
  }))
  return ending
}
