// Time is handed in, so that tests and the simulator can own it. The real clock lives in node/platform.

/** A timer that can be called off; calling it off twice is safe. */
export interface Timer {
  cancel(): void
}

export interface Clock {
  /** Milliseconds since 1970; may jump. In a daemon it is the cluster's time. For what people and API objects see. */
  wallMs(): number
  /** Milliseconds of the boot-time clock: never goes back, runs on during sleep. For durations and leases. */
  bootMs(): number
  /** Calls `run` once after `delayMs`. */
  after(delayMs: number, run: () => void): Timer
  /** A random number from 0 to below 1 that spreads retries. A clock whose runs must be repeatable has none. */
  jitter?(): number
}

/** Where nobody minds half a second, a thread that sleeps is woken once a second for all that is due, and not for each. */
const meetEveryMs = 1_000

/** What is done at the beginnings of seconds by one clock: a single timer for all of it. */
class Meeting {
  readonly #clock: Clock
  /** Each with the time at which it is due, a whole second. */
  readonly #waiting = new Map<() => void, number>()
  #ringsMs = Number.POSITIVE_INFINITY
  #timer: Timer | undefined
  #isRinging = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `run` once, about so long from now. */
  after(delayMs: number, run: () => void): Timer {
    const nowMs = this.#clock.bootMs()
    // By a function of its own: the same may wait more than once.
    const call = (): void => run()
    const dueMs = Math.max(Math.round((nowMs + delayMs) / meetEveryMs) * meetEveryMs, nowMs)
    this.#waiting.set(call, dueMs)
    this.#arm(dueMs, nowMs)
    return { cancel: () => {
      this.#waiting.delete(call)
      if (this.#waiting.size === 0) this.#disarm()
    } }
  }

  #arm(dueMs: number, nowMs: number): void {
    if (this.#isRinging || dueMs >= this.#ringsMs) return
    this.#disarm()
    this.#ringsMs = dueMs
    this.#timer = this.#clock.after(Math.max(0, dueMs - nowMs), () => this.#ring())
  }

  /** Each watch waits here for its bookmark, so there may be thousands: nothing is made for each. */
  #firstDueMs(): number {
    let firstMs = Number.POSITIVE_INFINITY
    this.#waiting.forEach((atMs) => (firstMs = Math.min(firstMs, atMs)))
    return firstMs
  }

  #disarm(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#ringsMs = Number.POSITIVE_INFINITY
  }

  #ring(): void {
    // A timer that was set at the end of a long turn rings early: Node counts from the turn's beginning.
    const untilMs = Math.max(this.#ringsMs, this.#clock.bootMs())
    const due: (() => void)[] = []
    this.#waiting.forEach((atMs, call) => atMs <= untilMs && due.push(call))
    this.#disarm()
    this.#isRinging = true
    try {
      // One may call off another.
      for (const call of due) if (this.#waiting.delete(call)) call()
    } finally {
      this.#isRinging = false
      if (this.#waiting.size > 0) this.#arm(this.#firstDueMs(), this.#clock.bootMs())
    }
  }
}

const meetings = new WeakMap<Clock, Meeting>()

/** Calls `run` once after about `delayMs`, to half a second, together with what else is due then. Less than a second is kept to. */
export function afterAbout(clock: Clock, delayMs: number, run: () => void): Timer {
  if (delayMs < meetEveryMs) return clock.after(delayMs, run)
  const meeting = meetings.get(clock) ?? new Meeting(clock)
  meetings.set(clock, meeting)
  return meeting.after(delayMs, run)
}

/** For what is done again and again: a pause of whole seconds ends at the beginning of one, with all others; any other is kept to. */
export const afterPause = (clock: Clock, pauseMs: number, run: () => void): Timer =>
  (pauseMs % meetEveryMs === 0 ? afterAbout(clock, pauseMs, run) : clock.after(pauseMs, run))

/** Calls `run` every `intervalMs`, the first time after about as long, until it is called off. Whole seconds meet at their beginning. */
export function every(clock: Clock, intervalMs: number, run: () => void): Timer {
  const next = (): Timer => afterPause(clock, intervalMs, turn)
  const turn = (): void => {
    // Armed before the run, which may call it off.
    timer = next()
    run()
  }
  let timer = next()
  return { cancel: () => timer.cancel() }
}

/** Resolves after `delayMs`. */
export const delay = (clock: Clock, delayMs: number): Promise<void> => new Promise((resolve) => void clock.after(delayMs, resolve))

/** The result of `work`, or `late` after `timeoutMs`. The work goes on. */
export function withTimeout<T>(clock: Clock, timeoutMs: number, work: Promise<T>, late: T): Promise<T> {
  const timeout = Promise.withResolvers<T>()
  const timer = clock.after(timeoutMs, () => timeout.resolve(late))
  return Promise.race([work, timeout.promise]).finally(() => timer.cancel())
}

/** Each write asks twice, nearly always for the same second as the one before. */
let lastStamp = { second: Number.NaN, text: '' }

/** RFC 3339 in seconds and UTC, as Kubernetes writes Time. */
export function timestamp(wallMs: number): string {
  const second = Math.floor(Math.trunc(wallMs) / 1000)
  if (second !== lastStamp.second) lastStamp = { second, text: `${new Date(wallMs).toISOString().slice(0, 19)}Z` }
  return lastStamp.text
}

/** RFC 3339 with microseconds, as Kubernetes writes MicroTime. */
export function microTimestamp(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 23)}000Z`
}
