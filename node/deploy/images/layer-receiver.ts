// The part of a registry that `docker push` needs to hand over layers. It listens on the loopback address, serves no
// content, takes no manifest, and identifies each layer by the digest of the bytes that arrived.
// Source: OCI Distribution Specification, "Pushing a blob in chunks".
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { assert } from '../../../protocol/base/assert.ts'
import type { SavedLayer } from './packing.ts'
import { measureLayer } from './saved-image.ts'

/** Where layers go, and who is told. */
export interface ReceiverOptions {
  readonly folder: string
  /** For all layers together, without compression. */
  readonly maxBytes: number
  readonly onLayer: (layer: SavedLayer) => void
  /** A layer was damaged, too large or cut off. */
  readonly onFailure: () => void
}

/** See the head of this file. */
export class LayerReceiver implements AsyncDisposable {
  readonly #options: ReceiverOptions
  readonly #server = createServer((request, response) => this.#answer(request, response))
  readonly #repository = `shoal-${randomUUID()}`
  readonly #uploads: Promise<void>[] = []
  /** The paths of the blobs whose upload has ended. */
  readonly #blobs = new Set<string>()
  #receivedBytes = 0

  constructor(options: ReceiverOptions) {
    this.#options = options
  }

  /** Returns the image name to push. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    const address = this.#server.address()
    assert(address !== null && typeof address === 'object', 'the receiver has a port')
    return `127.0.0.1:${address.port}/${this.#repository}`
  }

  /** Nothing is written to the folder afterwards. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections()
    await Promise.all(this.#uploads)
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const [path = '', query] = (request.url ?? '').split('?')
    const blobs = `/v2/${this.#repository}/blobs/`
    const headers = {
      location: path,
      range: '0-0',
      'content-length': 0,
      'docker-upload-uuid': 'layer',
    }
    const reply = (status: number): void => void response.writeHead(status, headers).end()
    if (path !== `${blobs}uploads/`) return reply(path === '/v2/' || this.#blobs.has(path) ? 200 : 404)
    if (request.method === 'PATCH') {
      this.#uploads.push(this.#receive(request).then(() => reply(202), this.#options.onFailure))
    } else if (request.method === 'PUT') {
      this.#blobs.add(`${blobs}${new URLSearchParams(query).get('digest')}`)
      reply(201)
    } else reply(202)
  }

  /** Docker sends a whole layer in one request. */
  async #receive(request: IncomingMessage): Promise<void> {
    const file = join(this.#options.folder, `layer-${this.#uploads.length}`)
    await pipeline(request, createGunzip(), (chunks) => this.#withinLimit(chunks), createWriteStream(file))
    this.#options.onLayer(await measureLayer(file))
  }

  async *#withinLimit(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      this.#receivedBytes += chunk.length
      if (this.#receivedBytes > this.#options.maxBytes) throw new RangeError('the layers exceed their limit')
      yield chunk
    }
  }
}
