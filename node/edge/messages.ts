// What the daemon and the edge process say to each other over a unix socket, and how it is framed: a length of four
// bytes, then JSON, or V8's serialization for tables. Tables pass only between processes of the same build.
// `hello`, `replace`, `successor`, `ping` and `pong` also pass between versions: their fields may only be added to.
import type { Socket } from 'node:net'
import { deserialize, serialize } from 'node:v8'
import type { LogFields } from '../base/logger.ts'
import type { Program } from '../platform/detached/program.ts'
import type { ZoneNews } from '../network/dns/zone-copy.ts'
import type { IngressOrder, IngressReport } from '../ingress/proxy/host.ts'
import type { SiteCounts } from '../ingress/model/traffic/types.ts'

/** The version of the messages that pass between versions of Shoal. */
export const edgeProtocol = 1

/** What an edge process is started with. */
export interface EdgeSettings {
  /** For its socket; see files.ts. */
  readonly directory: string
  /** The daemon's. */
  readonly dataDirectory: string
  readonly nodeName: string
  readonly domain: string
  readonly dnsAddress: string
  readonly dnsPort: number
}

/** From the daemon. */
export type EdgeOrder =
  | { readonly kind: 'ping' }
  | { readonly kind: 'replace'; readonly program: Program }
  | { readonly kind: 'zone'; readonly news: ZoneNews }
  | { readonly kind: 'ingress'; readonly order: IngressOrder }

/** The first message of the edge process. */
export interface Hello {
  readonly kind: 'hello'
  readonly protocol: number
  /** The hash of its program; empty if it asks to be replaced. */
  readonly identity: string
  readonly servesDns: boolean
  readonly servesIngress: boolean
}

/** A line for the daemon's log. */
export interface LogLine {
  readonly severity: 'warn' | 'error'
  readonly message: string
  readonly fields: LogFields
}

/** What has happened since the last ping. */
export interface Pong {
  readonly kind: 'pong'
  /** By their source. */
  readonly dnsAnswers: readonly (readonly [source: string, count: number])[]
  readonly log: readonly LogLine[]
  /** Absent until the proxy runs. */
  readonly traffic?: readonly SiteCounts[] | undefined
}

/** From the edge process. `serving`: it has all tables and sockets. `successor` has no pid if none could be started. */
export type EdgeReport =
  | Hello
  | Pong
  | { readonly kind: 'successor'; readonly pid: number | undefined }
  | { readonly kind: 'dns-listening' }
  | { readonly kind: 'serving' }
  | { readonly kind: 'proxy'; readonly report: IngressReport }

const lengthBytes = 4
/** V8's format begins with this byte, and no JSON does. */
const serializedMark = 0xff

/** Sends one message. */
export function send(socket: Socket, message: EdgeOrder | EdgeReport): void {
  const isTable = message.kind === 'zone' || message.kind === 'ingress'
  const body = isTable ? serialize(message) : Buffer.from(JSON.stringify(message))
  const length = Buffer.alloc(lengthBytes)
  length.writeUInt32BE(body.length)
  socket.write(Buffer.concat([length, body]))
}

/** Calls back with each whole message. One that its sender did not finish has no effect. */
export function receive<T extends EdgeOrder | EdgeReport>(socket: Socket, received: (message: T) => void): void {
  let bodyBytes: number | undefined
  // The event `close` follows, on which both sides act.
  socket.on('error', () => socket.destroy())
  socket.on('readable', () => {
    while (!socket.destroyed) {
      const wantedBytes = bodyBytes ?? lengthBytes
      const bytes: Buffer | null = socket.read(wantedBytes)
      if (bytes === null || bytes.length < wantedBytes) return
      if (bodyBytes === undefined) {
        bodyBytes = bytes.readUInt32BE()
        continue
      }
      bodyBytes = undefined
      received(bytes[0] === serializedMark ? deserialize(bytes) : JSON.parse(bytes.toString()))
    }
  })
}
