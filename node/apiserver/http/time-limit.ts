// The time that a request has. Most end long before, so that nothing is made for the end of it but a timer: a signal,
// which costs more than many a read, comes only if somebody asks for it.
import type { Clock, Timer } from '../../base/clock.ts'
import { goDurationMs } from '../../base/durations.ts'
import { requestTimeoutMs } from '../limits.ts'
import { badRequest, requestTimeout } from '../status.ts'

/** The time for an ordinary request, which its `timeout` parameter can only shorten. Throws 400 for an invalid one. */
export function allowedMs(query: URLSearchParams): number {
  const text = query.get('timeout') ?? ''
  if (text === '') return requestTimeoutMs
  const askedMs = goDurationMs(text)
  if (askedMs === undefined)
    throw badRequest(`invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(text)}`)
  return askedMs > 0 ? Math.min(askedMs, requestTimeoutMs) : requestTimeoutMs
}

export class TimeLimit {
  readonly #timer: Timer | undefined
  #controller: AbortController | undefined
  #over: Error | undefined
  #abandoned: Error | undefined
  #reject: (error: Error) => void = () => undefined

  /** Without `forMs` there is no limit. */
  constructor(clock: Clock, forMs: number | undefined) {
    this.#timer =
      forMs === undefined
        ? undefined
        : clock.after(forMs, () => this.#end(requestTimeout('request did not complete within the allotted timeout')))
  }

  /** Aborted when the time is over, or nobody waits any more. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    const reason = this.#over ?? this.#abandoned
    if (reason !== undefined) this.#controller.abort(reason)
    return this.#controller.signal
  }

  /** Nobody waits for the answer any more. */
  abandon(reason: Error): void {
    this.#abandoned = reason
    this.#controller?.abort(reason)
  }

  /** What the work answers; throws 504 when the time is over. One work at a time. */
  holds<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#reject = reject
      if (this.#over !== undefined) reject(this.#over)
      work.then(resolve, reject)
    })
  }

  /** The request is done. */
  end(): void {
    this.#timer?.cancel()
  }

  #end(error: Error): void {
    this.#over = error
    this.#controller?.abort(error)
    this.#reject(error)
  }
}
