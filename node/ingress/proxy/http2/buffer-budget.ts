// Bounds what HTTP/2 streams buffer together. Flow control bounds each stream, but windows that are large enough for
// distant visitors would let a few dozen stalled connections fill a small node.
import { availableParallelism } from 'node:os'
import type { Duplex } from 'node:stream'
import { memoryCapacityBytes } from '../../../platform/memory/capacity.ts'
import { bufferBudgetBytes, bufferCheckEveryMs } from '../limits.ts'

/** Whoever is cut off as a whole: a visitor's connection, or a stream to a backend. */
export interface BufferOwner {
  destroy(error: Error): void
}

/** Has a timer only while it has streams. */
export class BufferBudget {
  readonly #maxBytes: number
  readonly #owners = new Map<Duplex, BufferOwner>()
  #timer: NodeJS.Timeout | undefined

  constructor(maxBytes = bufferBudgetBytes(availableParallelism(), memoryCapacityBytes())) {
    this.#maxBytes = maxBytes
  }

  /** Counts the stream's buffers until it is removed. */
  add(stream: Duplex, owner: BufferOwner): void {
    this.#owners.set(stream, owner)
    this.#timer ??= setTimeout(() => this.#check(), bufferCheckEveryMs).unref()
  }

  remove(stream: Duplex): void {
    this.#owners.delete(stream)
  }

  #check(): void {
    this.#timer = this.#owners.size > 0 ? this.#timer?.refresh() : undefined
    const held = new Map<BufferOwner, number>()
    let excessBytes = -this.#maxBytes
    for (const [stream, owner] of this.#owners) {
      const bytes = stream.readableLength + stream.writableLength
      if (bytes > 0) held.set(owner, (held.get(owner) ?? 0) + bytes)
      excessBytes += bytes
    }
    for (const [owner, bytes] of [...held].toSorted(([, a], [, b]) => b - a)) {
      if (excessBytes <= 0) return
      excessBytes -= bytes
      owner.destroy(new Error('the buffers of HTTP/2 are full'))
    }
  }
}
