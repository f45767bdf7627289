// A client that costs as little as Node allows, since it shares the processors with what it measures: HTTP/1.1 over
// kept TLS connections, requests that were made before, and of an answer no more is read than its status and its
// length.
import { once } from 'node:events'
import { connect, type ConnectionOptions, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import type { Access } from '../kubeconfig-access.ts'

const headEnd = '\r\n\r\n'
const lengthName = 'content-length: '
/** What ends an answer whose length is not told. No JSON has it. */
const lastChunk = Buffer.from('0\r\n\r\n')
/** Of everybody: what arrives is used before anybody else reads. */
const shared = Buffer.allocUnsafe(256 * 1024)

export interface Address {
  readonly host: string
  readonly port: number
}

const contexts = new WeakMap<Access, SecureContext>()

/** One for all connections: to parse the keys costs more than a handshake, and leaves garbage for the measurement. */
function contextOf(access: Access): SecureContext {
  const context =
    contexts.get(access) ?? createSecureContext({ ca: access.ca, cert: access.certificate, key: access.key })
  contexts.set(access, context)
  return context
}

/**
 * Opens a connection whose bytes go to `arrived`; they are gone when it returns. Whoever needs no access is not asked
 * who he is either.
 */
async function open(
  address: Address,
  access: Access | undefined,
  arrived: (bytes: Buffer) => void,
): Promise<TLSSocket> {
  const known = access === undefined ? { rejectUnauthorized: false } : { secureContext: contextOf(access) }
  // The types of Node leave out that connect() of tls takes this as that of net does.
  const options: ConnectionOptions & { readonly onread: object } = {
    ...address,
    ...known,
    onread: {
      buffer: shared,
      callback: (size: number) => {
        arrived(shared.subarray(0, size))
        return true
      },
    },
  }
  const socket = connect(options)
  socket.setNoDelay(true)
  await once(socket, 'secureConnect')
  return socket
}

interface Waiting {
  readonly resolve: (status: number) => void
  readonly reject: (error: Error) => void
}

/** A connection with one request under way at a time. */
export class RawConnection {
  #socket: TLSSocket | undefined
  #waiting: Waiting | undefined
  #status = 0
  #leftBytes = 0
  /** The beginning of a head whose end has not arrived. */
  #head: Buffer | undefined
  /** The last bytes of an answer in chunks. */
  #tail = Buffer.alloc(0)
  #kept: Buffer[] | undefined

  static async open(address: Address, access: Access | undefined): Promise<RawConnection> {
    const connection = new RawConnection()
    const socket = await open(address, access, (bytes) => connection.#arrived(bytes))
    socket.on('error', (error) => connection.#failed(error))
    socket.on('close', () => connection.#failed(new Error('the connection was closed')))
    connection.#socket = socket
    return connection
  }

  /** Sends a request; answers the status once the whole answer is there. */
  ask(request: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject }
      if (this.#socket?.writable === true) this.#socket.write(request)
      else this.#failed(new Error('the connection was closed'))
    })
  }

  /** The same, with the answer's bytes as they came. Throws if it is no success. */
  async whole(request: Uint8Array): Promise<Buffer> {
    this.#kept = []
    const status = await this.ask(request)
    const bytes = Buffer.concat(this.#kept)
    this.#kept = undefined
    if (status >= 300) throw new Error(`answered ${bytes.toString()}`)
    return bytes
  }

  close(): void {
    this.#socket?.destroy()
  }

  #failed(error: Error): void {
    this.#waiting?.reject(error)
    this.#waiting = undefined
  }

  #arrived(bytes: Buffer): void {
    this.#kept?.push(Buffer.from(bytes))
    if (this.#leftBytes === Infinity) return this.#chunked(bytes)
    if (this.#leftBytes > 0) this.#leftBytes -= bytes.length
    else {
      const all = this.#head === undefined ? bytes : Buffer.concat([this.#head, bytes])
      const end = all.indexOf(headEnd)
      this.#head = end === -1 ? Buffer.from(all) : undefined
      if (end === -1) return
      const head = all.toString('latin1', 0, end)
      this.#status = Number(head.slice(9, 12))
      const length = head.toLowerCase().indexOf(lengthName)
      if (length === -1) return this.#chunked(all.subarray(end + headEnd.length))
      this.#leftBytes = end + headEnd.length + Number.parseInt(head.slice(length + lengthName.length), 10) - all.length
    }
    if (this.#leftBytes > 0) return
    this.#waiting?.resolve(this.#status)
  }

  #chunked(bytes: Buffer): void {
    this.#tail = Buffer.concat([this.#tail, bytes.subarray(-lastChunk.length)]).subarray(-lastChunk.length)
    this.#leftBytes = this.#tail.equals(lastChunk) ? 0 : Infinity
    if (this.#leftBytes > 0) return
    this.#tail = Buffer.alloc(0)
    this.#waiting?.resolve(this.#status)
  }
}

/** Line feeds of one event: after the length of its chunk, in its end, and after the chunk. */
const lineFeeds = 3

/** A watch that notes when each event was there. */
export class RawWatch {
  /** On the clock of `performance`, in the order of the events. */
  readonly arrivalsMs: number[] = []
  #lineFeeds = 0
  #socket: TLSSocket | undefined

  /** Resolves once the watch has begun. */
  static async open(address: Address, access: Access | undefined, request: Uint8Array): Promise<RawWatch> {
    const watch = new RawWatch()
    let begun = (_head: string): void => undefined
    const head = new Promise<string>((resolve) => (begun = resolve))
    let isBegun = false
    watch.#socket = await open(address, access, (bytes) => {
      if (isBegun) return watch.#arrived(bytes)
      isBegun = true
      begun(bytes.toString('latin1'))
    })
    watch.#socket.on('error', () => undefined)
    watch.#socket.write(request)
    const text = await head
    if (!text.startsWith('HTTP/1.1 200') || !text.endsWith(headEnd)) throw new Error(`the watch began with ${text}`)
    return watch
  }

  close(): void {
    this.#socket?.destroy()
  }

  #arrived(bytes: Buffer): void {
    for (let at = bytes.indexOf(10); at !== -1; at = bytes.indexOf(10, at + 1)) {
      this.#lineFeeds++
      if (this.#lineFeeds % lineFeeds === lineFeeds - 1) this.arrivalsMs.push(performance.now())
    }
  }
}

const digits = 6
const numberMark = '#'.repeat(digits)
const newMark = '+'.repeat(digits)

/**
 * A request that is made once. Only numbers in it change: the one that is asked for, at `######`, and at `++++++` one
 * that never was there before.
 */
export class Template {
  readonly bytes: Buffer
  readonly #numbers: readonly number[]
  readonly #news: readonly number[]
  #uses = 0

  constructor(method: string, path: string, body?: object, type = 'application/json') {
    const text = body === undefined ? '' : JSON.stringify(body)
    const about = body === undefined ? '' : `Content-Type: ${type}\r\nContent-Length: ${Buffer.byteLength(text)}\r\n`
    this.bytes = Buffer.from(
      `${method} ${path} HTTP/1.1\r\nHost: shoal\r\nUser-Agent: bench\r\nAccept: application/json\r\n${about}\r\n${text}`,
    )
    const places = (mark: string): readonly number[] =>
      this.bytes
        .toString('latin1')
        .split(mark)
        .slice(0, -1)
        .map((part, at, parts) => parts.slice(0, at).reduce((sum, { length }) => sum + length + digits, part.length))
    this.#numbers = places(numberMark)
    this.#news = places(newMark)
  }

  /** A request of its own, for a client that changes its numbers again and again. */
  copy(): (number: number) => Uint8Array {
    const bytes = Buffer.from(this.bytes)
    const write = (places: readonly number[], number: number): void => {
      if (places.length === 0) return
      const text = String(number).padStart(digits, '0')
      for (const place of places) bytes.write(text, place, 'latin1')
    }
    return (number) => {
      write(this.#numbers, number)
      write(this.#news, this.#uses++)
      return bytes
    }
  }
}
