// Reads the whole body of a request before a backend is asked, so that a slow client occupies no worker there, and the
// backend learns the length. Source: nginx documentation, `proxy_request_buffering`.
import { randomUUID } from 'node:crypto'
import { type FileHandle, open, statfs, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { Exchange, Sent } from '../exchange.ts'
import { without } from '../forwarding.ts'

/** A longer body goes to a file. */
const maxMemoryBytes = 16_384
/** The files of one thread take at most so much, and at most this part of the space that would be free without them. */
const maxDisk = { bytes: 2 ** 30, partOfFree: 0.05 }

const framingName = /^(?:content-length|transfer-encoding|trailer)$/

/** What was read of one body: its beginning in a file, and what follows in memory. */
interface Buffered {
  file?: { readonly handle: FileHandle; readonly maxTotalBytes: number }
  fileBytes: number
  tail: Buffer
}

async function* replay({ file, fileBytes, tail }: Buffered, rest?: Readable): AsyncGenerator<Buffer> {
  if (file !== undefined && fileBytes > 0) yield* file.handle.createReadStream({ start: 0 })
  yield tail
  if (rest !== undefined) yield* rest
}

/** The buffered bodies of one thread. */
export class RequestBuffers {
  readonly #directory: string
  readonly #maxBytes: number
  #diskBytes = 0

  constructor(directory: string, maxBytes = maxDisk.bytes) {
    this.#directory = directory
    this.#maxBytes = maxBytes
  }

  /**
   * Calls back with the request once its body is whole, or finds no more room: then the rest is streamed. The body must
   * end only if it is whole. Resolves when the exchange is over and the space is free, and rejects if the disk fails.
   */
  async hold(sent: Sent, exchange: Pick<Exchange, 'isOver' | 'onOver'>, ready: (sent: Sent) => void): Promise<void> {
    const buffered: Buffered = { fileBytes: 0, tail: Buffer.alloc(0) }
    const over = Promise.withResolvers<void>()
    exchange.onOver(() => {
      sent.body.destroy()
      over.resolve()
    })
    try {
      const isWhole = await this.#fill(buffered, sent.body)
      if (exchange.isOver) return
      const length = String(buffered.fileBytes + buffered.tail.length)
      const withLength = [...without(sent.headers, (name) => framingName.test(name)), 'Content-Length', length]
      const body = Readable.from(replay(buffered, isWhole ? undefined : sent.body), { objectMode: false })
      body.on('error', over.reject)
      ready({ ...sent, body, headers: isWhole ? withLength : sent.headers })
      await over.promise
    } finally {
      this.#diskBytes -= buffered.fileBytes
      await buffered.file?.handle.close()
    }
  }

  /** False if there is no room for all of the body. */
  async #fill(buffered: Buffered, body: Readable): Promise<boolean> {
    const chunks: AsyncIterable<Buffer> = body.iterator({ destroyOnReturn: false })
    for await (const chunk of chunks) {
      buffered.tail = buffered.tail.length === 0 ? chunk : Buffer.concat([buffered.tail, chunk])
      const { length } = buffered.tail
      if (length <= maxMemoryBytes) continue
      const { handle, maxTotalBytes } = buffered.file ?? (await this.#openFile(buffered))
      if (this.#diskBytes + length > maxTotalBytes) return false
      this.#diskBytes += length
      buffered.fileBytes += length
      await handle.appendFile(buffered.tail)
      buffered.tail = Buffer.alloc(0)
    }
    return true
  }

  /** The file loses its name before anything is written, so a crash leaves no body behind. */
  async #openFile(buffered: Buffered): Promise<NonNullable<Buffered['file']>> {
    const { bavail, bsize } = await statfs(this.#directory)
    const maxTotalBytes = Math.min(this.#maxBytes, (bavail * bsize + this.#diskBytes) * maxDisk.partOfFree)
    const path = join(this.#directory, `request-${randomUUID()}`)
    buffered.file = { handle: await open(path, 'wx+', 0o600), maxTotalBytes }
    await unlink(path)
    return buffered.file
  }
}
