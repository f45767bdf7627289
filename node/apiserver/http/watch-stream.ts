// A watch on its way to a client. It makes no promise for an event: with a thousand watchers these cost more than the
// packets.
import type { WatchFrame, WatchFrames } from '../call.ts'
import type { Sink } from '../exchange.ts'
import type { Paced, WatchPace } from '../flow/watch-pace.ts'
import { answerPieceBytes } from '../limits.ts'

/** What is sent where, and how. */
export interface WatchStreamDeps {
  readonly frames: WatchFrames
  readonly sink: Sink
  readonly pace: WatchPace
  /** `isFirst`: no object was sent yet. */
  readonly render: (frame: WatchFrame, isFirst: boolean) => Uint8Array
}

/** Sends all frames, as fast as the client takes them in. Resolves at their end, or when the client is gone. */
export async function streamWatch(deps: WatchStreamDeps): Promise<void> {
  try {
    await new Promise<void>((resolve, reject) => new WatchStream(deps, resolve, reject).wake())
    deps.sink.end()
  } finally {
    deps.frames.close()
  }
}

class WatchStream implements Paced {
  restsUntilMs = Number.NEGATIVE_INFINITY
  wroteMs = Number.NEGATIVE_INFINITY
  readonly #deps: WatchStreamDeps
  readonly #ended: () => void
  readonly #failed: (error: unknown) => void
  #isFirst = true

  constructor(deps: WatchStreamDeps, ended: () => void, failed: (error: unknown) => void) {
    this.#deps = deps
    this.#ended = ended
    this.#failed = failed
  }

  readonly wake = (): void => this.#deps.pace.wake(this)

  write(): number {
    try {
      return this.#writePiece()
    } catch (error) {
      this.#failed(error)
      return 0
    }
  }

  #writePiece(): number {
    const { frames, render, sink } = this.#deps
    const lines: Uint8Array[] = []
    for (let sizeBytes = 0; sizeBytes < answerPieceBytes;) {
      const frame = frames.take()
      if (frame === undefined || frame === 'end') return this.#writeLast(lines, frame === 'end')
      const line = render(frame, this.#isFirst)
      if (frame.kind === 'object') this.#isFirst = false
      lines.push(line)
      sizeBytes += line.length
    }
    this.#goOnAfter(sink.send(lines))
    return 0
  }

  #writeLast(lines: readonly Uint8Array[], isEnd: boolean): number {
    const room = lines.length === 0 ? undefined : this.#deps.sink.send(lines)
    if (isEnd) this.#ended()
    else if (room === undefined) this.#deps.frames.whenMore(this.wake)
    else this.#goOnAfter(room)
    return room === undefined ? lines.length : 0
  }

  #goOnAfter(room: Promise<boolean> | undefined): void {
    if (room === undefined) this.wake()
    else void room.then((isOpen) => (isOpen ? this.wake() : this.#ended()))
  }
}
