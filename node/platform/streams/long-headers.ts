// Decides which HTTP/1.1 connections may send long headers. A server keeps headers in memory before it knows who sent
// them, so anonymous clients could otherwise fill a small machine with unfinished requests.
import { maxHeaderSize as ordinaryBytes } from 'node:http'
import type { Server, TLSSocket } from 'node:tls'

/** How long headers may be, and on how many connections without a valid client certificate at once. */
export interface LongHeaders {
  readonly bytes: number
  readonly uncertifiedConnections: number
}

/** Allows long headers within the limits. Further connections are served with Node's default of 16 KiB. */
export function allowLongHeaders(server: Server, { bytes, uncertifiedConnections }: LongHeaders): void {
  let taken = 0
  const admit = (socket: TLSSocket): boolean => {
    if (socket.authorized) return true
    if (socket.alpnProtocol === 'h2' || taken >= uncertifiedConnections) return false
    taken++
    socket.once('close', () => taken--)
    return true
  }
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    // Node's own listener, which runs next, sets up the connection's parser from this property.
    Object.assign(server, { maxHeaderSize: admit(socket) ? bytes : ordinaryBytes })
  })
}
