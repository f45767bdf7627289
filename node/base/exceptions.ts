// Confines an unexpected exception to the item of a loop that caused it. Loops report here; whoever runs them listens:
// a daemon logs, counts and records events, and a test fails. Like `uncaughtException`, the channel belongs to the
// thread, so that pure code needs no logger. Expected failures (a refused request, a full disk) do not come here.
import { AssertionError } from '../../protocol/base/assert.ts'
import { type BackOffLimits, retryWaitMs } from './back-off.ts'
import type { Clock, Timer } from './clock.ts'
import type { LogFields, Logger } from './logger.ts'
import { outputMarks } from './findings/output-marks.ts'

/** An API object, as far as an event must name it. */
export interface NamedObject {
  readonly apiVersion?: string | undefined
  readonly kind?: string | undefined
  readonly metadata: { readonly [field in 'name' | 'namespace' | 'uid']?: string | undefined }
}

/** Where an exception was caught. */
export interface ExceptionSite {
  /** A constant text, such as `scheduler`: it becomes the label of a metric. */
  readonly loop: string
  /** The item's key, for items that are not objects. */
  readonly item?: string | undefined
  readonly object?: NamedObject | undefined
}

/** An exception that was confined. */
export interface ExceptionReport extends ExceptionSite {
  readonly error: unknown
}

/** The log message of every report. */
export const exceptionMessage = 'an internal error'

/** The same input mostly throws again, so the waits grow long. */
const retryLimits: BackOffLimits = { firstMs: 1_000, maxMs: 60_000 }

const listeners = new Set<(report: ExceptionReport) => void>()
const reported = new WeakSet<Error>()
const fatal = new WeakSet<Error>()
let reportCount = 0

/** Hears every report of this thread until the result is called. */
export function onException(listener: (report: ExceptionReport) => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

/** Whether a call failed because the process or the machine has no file descriptors left. */
export function isOutOfDescriptors(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  // Some of Node's calls, and the programs that it starts, name the code only in the message.
  const code = 'code' in error ? error.code : undefined
  const isOwn = code === 'EMFILE' || code === 'ENFILE' || /\bE[MN]FILE\b|too many open files/i.test(error.message)
  return isOwn || isOutOfDescriptors(error.cause)
}

/** Reports an exception. Throws it again if nobody listens, as in a command: it must never vanish. */
export function reportException(site: ExceptionSite, error: unknown): void {
  if (listeners.size === 0) throw error
  if (error instanceof Error) reported.add(error)
  reportCount++
  for (const listener of listeners) listener({ ...site, error })
}

/** Whether an error shows a mistake in the code, and not a failure of the world around it. */
export function isUnexpected(error: unknown): error is Error {
  if (error instanceof AssertionError || error instanceof ReferenceError) return true
  // These are V8's. Other RangeErrors say that a limit of size or time was reached.
  if (error instanceof RangeError) return /^(Invalid |Maximum call stack|Division by|The number )/.test(error.message)
  if (!(error instanceof TypeError)) return false
  // fetch wraps failures of the network in a TypeError, and Node refuses malformed input with one that has a code.
  return 'code' in error ? error.code === 'ERR_INVALID_ARG_TYPE' : error.cause === undefined
}

/** For loops that handle and retry all failures themselves: reports the unexpected ones, each once. */
export function reportIfUnexpected(site: ExceptionSite, error: unknown): void {
  if (listeners.size > 0 && isUnexpected(error) && !reported.has(error)) reportException(site, error)
}

/** Runs code that should never throw. If it does, that is reported, and the result is `fallback`. */
export function isolated<T>(site: ExceptionSite, run: () => T, fallback: T): T {
  try {
    return run()
  } catch (error) {
    reportException(site, error)
    return fallback
  }
}

/**
 * For a computation over many items that has no side effects. If it throws, the items that make it throw are found by
 * bisection, reported and left out. Throws if it fails even without any item.
 */
export function withoutFailing<Item, Result>(
  items: readonly Item[],
  compute: (items: readonly Item[]) => Result,
  siteOf: (item: Item) => ExceptionSite,
): { readonly result: Result; readonly failed: ReadonlySet<Item> } {
  const failed = new Set<Item>()
  let good: { readonly items: readonly Item[]; readonly result: Result } | undefined
  const add = (more: readonly Item[]): Result => {
    const tried = good === undefined ? more : [...good.items, ...more]
    try {
      good = { items: tried, result: compute(tried) }
    } catch (error) {
      good ??= { items: [], result: compute([]) }
      const [first] = more
      if (more.length > 1) {
        add(more.slice(0, more.length >> 1))
        add(more.slice(more.length >> 1))
      } else if (first !== undefined) {
        failed.add(first)
        reportException(siteOf(first), error)
      }
    }
    return good.result
  }
  return { result: add(items), failed }
}

/** Retries with a back-off, for loops that otherwise run only when something changes. */
export class ExceptionRetries {
  readonly #clock: Clock
  readonly #waiting = new Map<string, { readonly failures: number; readonly timer: Timer }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `run`. If that reports an exception, `again` is called later, unless the key is attempted before. */
  attempt<T>(key: string, run: () => T, again: () => void): T {
    const countBefore = reportCount
    const result = run()
    // Mostly nothing waits, and a look-up would hash each new key.
    const earlier = this.#waiting.size === 0 ? undefined : this.#waiting.get(key)
    if (earlier !== undefined) this.forget(key)
    if (reportCount === countBefore) return result
    const failures = (earlier?.failures ?? 0) + 1
    const timer = this.#clock.after(retryWaitMs(this.#clock, retryLimits, failures), again)
    this.#waiting.set(key, { failures, timer })
    return result
  }

  /** Calls off the retry of one key. */
  forget(key: string): void {
    this.#waiting.get(key)?.timer.cancel()
    this.#waiting.delete(key)
  }

  /** Calls off all retries. */
  cancel(): void {
    for (const { timer } of this.#waiting.values()) timer.cancel()
    this.#waiting.clear()
  }
}

/**
 * A logger that also reports the unexpected errors in the field `error`, at any level. Many loops catch everything, log
 * it and retry; this way none of them hides a mistake among its expected failures.
 */
export function reportingLogger(inner: Logger, zone = 'daemon'): Logger {
  const at =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (message: string, fields?: LogFields): void => {
      if (fields?.['error'] !== undefined) reportIfUnexpected({ loop: zone, item: message }, fields['error'])
      inner[level](message, fields)
    }
  return {
    child: (name, fields) => reportingLogger(inner.child(name, fields), name),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
  }
}

/** Runs a step of consensus or the store that must not stay half done: what it throws ends the daemon. */
export function fatalOnException(run: () => void): void {
  try {
    run()
  } catch (error) {
    rethrowAsFatal(error)
  }
}

/** For the failure of a step after which the daemon cannot go on: unless somebody catches it, it ends the daemon. */
export function rethrowAsFatal(error: unknown): never {
  if (error instanceof Error) fatal.add(error)
  throw error
}

/** Whether the error has passed through {@link rethrowAsFatal}. */
export const isMarkedFatal = (error: Error): boolean => fatal.has(error)

/** The reason of the event that tells of an exception. */
export const exceptionReason = 'InternalError'

/** An exception is shown for so long after it last happened: longer than any loop waits before a retry. */
export const exceptionShownMs = 20 * 60_000

/** What a person can do about it. */
export const exceptionRemedy =
  'This is a bug in Shoal; other objects are not affected. ' +
  "Change or recreate the object, and report the bug with the stack trace in that daemon's log."

const maxLineLength = 400

/** One line of bounded length: messages of errors may quote objects, and guests write events too. */
export const oneLine = (text: string): string => text.slice(0, maxLineLength).replace(/\p{Cc}+/gu, ' ')

/** `Internal error in scheduler (Node box): TypeError: …` */
export function describeException({ loop, item, object, error }: ExceptionReport): string {
  const key = [object?.metadata.namespace, object?.metadata.name].filter(Boolean).join('/')
  const subject = object === undefined ? item : `${object.kind ?? 'object'} ${key}`
  return oneLine(`${outputMarks.exception}${loop}${subject === undefined ? '' : ` (${subject})`}: ${String(error)}`)
}
