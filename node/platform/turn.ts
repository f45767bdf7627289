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

let tick = 0
let isTickEnding = false

/** The same number until no promise is left to go on, which is when Node sends what was written to an HTTP answer. Ask after an `await`. */
export function currentTick(): number {
  if (!isTickEnding) {
    isTickEnding = true
    process.nextTick(() => {
      isTickEnding = false
      tick++
    })
  }
  return tick
}

/** After so long, work that can be cut into steps lets sockets and timers go first. */
const longTurnMs = 50
let firstAskedMs: number | undefined

/**
 * What to wait for before the next step of long work; undefined while the turn is young. Steps that only await each other never end the
 * turn by themselves, so no request would be answered until the last of them.
 */
export function afterLongTurn(): Promise<void> | undefined {
  if (firstAskedMs === undefined) {
    firstAskedMs = performance.now()
    atEndOfTurn(() => {
      firstAskedMs = undefined
    })
  }
  return performance.now() - firstAskedMs > longTurnMs ? endOfTurn() : undefined
}
