// A backup folder on the machine of a command, as the peer sees it. It can be opened only on the peer that the command
// is connected to, and only while it is. Nothing of it is stored on that peer.
import { PassThrough, Readable } from 'node:stream'
import { messageOf } from '../../../base/errors.ts'
import { folderNotConnected, placeFailed } from '../../errors.ts'
import { clientPartBytes } from '../../limits.ts'
import { inParts } from '../bucket.ts'
import type { ByteRange, Kept, Place } from '../types.ts'
import { decodeMessages, encodeMessage, type Message, noData, type Operation, type Outcome } from './messages.ts'

/** In the order in which they have connected. */
const connected = new Set<ClientPlace>()

/** Makes a folder available until `replies` ends. Answers the requests to send to the command. */
export function connectFolder(address: string, replies: AsyncIterable<Uint8Array>): Readable {
  const place = new ClientPlace(address)
  connected.add(place)
  void place.receive(replies).then(() => connected.delete(place))
  return place.requests
}

/** The folder at this address. Throws SHOAL_FOLDER_NOT_CONNECTED. */
export function connectedFolder(address: string): Place {
  // An earlier connection may be dead without having been closed.
  const place = [...connected].findLast((one) => one.address === address)
  if (place === undefined) throw folderNotConnected.make({ address })
  return place
}

class ClientPlace implements Place {
  readonly address: string
  readonly requests = new PassThrough()
  readonly #waiting = new Map<number, (reply: Message<Outcome>) => void>()
  #lastId = 0
  #whyClosed: string | undefined

  constructor(address: string) {
    this.address = address
  }

  /** Passes each reply to its request. When they end, all requests fail. Never rejects. */
  async receive(replies: AsyncIterable<Uint8Array>): Promise<void> {
    let failure = 'the command on that machine has ended'
    try {
      for await (const reply of decodeMessages<Outcome>(replies)) this.#waiting.get(reply.id)?.(reply)
    } catch (error) {
      failure = `the connection to that machine was lost (${messageOf(error)})`
    }
    this.#whyClosed = failure
    for (const [id, resolve] of this.#waiting) resolve({ id, header: { failure }, data: noData })
    this.requests.end()
  }

  async save(name: string, content: AsyncIterable<Uint8Array>): Promise<number> {
    const upload = ++this.#lastId
    let sizeBytes = 0
    try {
      for await (const part of inParts(content, clientPartBytes)) {
        await this.#ask({ kind: 'write', name, upload }, part)
        sizeBytes += part.length
      }
    } catch (error) {
      await this.#send({ kind: 'discard', name, upload })
      throw error
    }
    await this.#ask({ kind: 'commit', name, upload })
    return sizeBytes
  }

  async copy(from: string, to: string): Promise<void> {
    await this.#ask({ kind: 'copy', name: to, from })
  }

  async open(name: string, { start, end }: ByteRange = { start: 0, end: Infinity }): Promise<Readable> {
    const read = async (from: number): Promise<Uint8Array> => {
      const range = { start: from, end: Math.min(end, from + clientPartBytes - 1) }
      return (await this.#ask({ kind: 'read', name, range })).data
    }
    // A missing file is reported by this call, and not by the stream.
    let part = await read(start)
    async function* parts(): AsyncGenerator<Uint8Array> {
      yield part
      for (let from = start + part.length; part.length === clientPartBytes && from <= end; from += part.length) {
        part = await read(from)
        yield part
      }
    }
    return Readable.from(parts(), { objectMode: false })
  }

  async list(prefix: string): Promise<readonly Kept[]> {
    return (await this.#ask({ kind: 'list', name: prefix })).header.files ?? []
  }

  async listBelow(folder: string): Promise<readonly Kept[]> {
    return (await this.#ask({ kind: 'listBelow', name: folder })).header.files ?? []
  }

  async folders(folder: string): Promise<readonly string[]> {
    return (await this.#ask({ kind: 'folders', name: folder })).header.folders ?? []
  }

  async remove(name: string): Promise<void> {
    await this.#ask({ kind: 'remove', name })
  }

  async removeBelow(folder: string): Promise<void> {
    await this.#ask({ kind: 'removeBelow', name: folder })
  }

  async #ask(operation: Operation, data?: Uint8Array): Promise<Message<Outcome>> {
    const reply = await this.#send(operation, data)
    const { failure } = reply.header
    if (failure === undefined) return reply
    throw placeFailed.make({ address: this.address, doing: `access ${operation.name}`, reason: failure })
  }

  async #send(header: Operation, data: Uint8Array = noData): Promise<Message<Outcome>> {
    const id = ++this.#lastId
    if (this.#whyClosed !== undefined) return { id, header: { failure: this.#whyClosed }, data: noData }
    const reply = new Promise<Message<Outcome>>((resolve) => this.#waiting.set(id, resolve))
    this.requests.write(encodeMessage({ id, header, data }))
    return reply.finally(() => this.#waiting.delete(id))
  }
}
