// A file counts as saved only when it was read again, and had the bytes that were written.
import { createHash } from 'node:crypto'

/** Sums up bytes as they pass. */
export class Written {
  readonly #sum = createHash('sha256')
  #sizeBytes = 0

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** The same bytes. */
  async *passing(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      this.#add(chunk)
      yield chunk
    }
  }

  /** How what is read differs from what has passed; undefined if it does not. */
  async differenceTo(content: AsyncIterable<Uint8Array>): Promise<string | undefined> {
    const read = new Written()
    for await (const chunk of content) read.#add(chunk)
    if (read.#sizeBytes !== this.#sizeBytes)
      return `${this.#sizeBytes} bytes were written, and ${read.#sizeBytes} are read back`
    return read.#sum.digest().equals(this.#sum.copy().digest())
      ? undefined
      : 'other bytes are read back than were written'
  }

  #add(chunk: Uint8Array): void {
    this.#sum.update(chunk)
    this.#sizeBytes += chunk.length
  }
}
