// The core in the caller's thread, for tests: it gives the same link as the worker thread that the daemon has
// (worker-thread.ts), so that nothing else knows which it is.
import { Core, type CoreDeps } from '../../../node/peer/thread/core.ts'
import type { CoreOptions, Link, Order, Report } from '../../../node/peer/types.ts'

/** Runs the core in this thread. */
export function startInline(deps: CoreDeps): (options: CoreOptions, ended: (why: string) => void) => Link<Order, Report> {
  return (options, ended) => {
    const { left, right } = memoryLinks<Order, Report>()
    const core = new Core({ ...deps, abort: (why) => { deps.abort(why); ended(why) } }, options, right)
    void core.start()
    return { ...left, close: () => left.close().then(() => core.halt()) }
  }
}

/** Two ends in one thread. Messages arrive later, never within `send`, as between real threads. */
function memoryLinks<A, B>(): { readonly left: Link<A, B>; readonly right: Link<B, A> } {
  const toRight = new Channel<A>()
  const toLeft = new Channel<B>()
  return {
    left: { send: (message) => toRight.push(message), onMessage: (receive) => toLeft.listen(receive), close: () => toLeft.close() },
    right: { send: (message) => toLeft.push(message), onMessage: (receive) => toRight.listen(receive), close: () => toRight.close() },
  }
}

class Channel<T> {
  #waiting: T[] = []
  #receive: ((message: T) => void) | undefined
  #closed = false

  push(message: T): void {
    if (this.#closed) return
    this.#waiting.push(message)
    if (this.#waiting.length === 1) queueMicrotask(() => this.#drain())
  }

  listen(receive: (message: T) => void): void {
    this.#receive = receive
    this.#drain()
  }

  close(): Promise<void> {
    this.#closed = true
    this.#waiting = []
    return Promise.resolve()
  }

  #drain(): void {
    if (this.#receive === undefined) return
    const batch = this.#waiting
    this.#waiting = []
    for (const message of batch) {
      if (!this.#closed) this.#receive(message)
    }
  }
}
