// Datagrams in a TCP connection, each behind two bytes of length as in RFC 4571: how WireGuard's packets travel where
// UDP does not. They are encrypted and authenticated already, and nothing here looks into them.
import { createSocket, type Socket } from 'node:dgram'

/** The first bytes of such a connection. libp2p's, on the same port, begin with the byte 0x13. */
export const framesGreeting = Buffer.from('shoal wireguard 1\n')

const lengthBytes = 2
/**
 * If more than this waits to be written, datagrams are dropped, as on any full line. More: longer delays under load.
 */
const waitingMostBytes = 256 * 1024
/** A burst from one read of the connection must fit. */
const socketBufferBytes = 2 * 1024 * 1024

/** A socket for a connection's datagrams. One that cannot be sent is lost like any other. */
export function datagramSocket(): Socket {
  return createSocket({ type: 'udp4', recvBufferSize: socketBufferBytes, sendBufferSize: socketBufferBytes }).on(
    'error',
    () => undefined,
  )
}

/** Answers a function that takes the bytes of a connection, and calls `receive` with each whole datagram. */
export function frameReader(receive: (datagram: Uint8Array) => void): (bytes: Uint8Array) => void {
  let rest = Buffer.alloc(0)
  return (bytes) => {
    rest = Buffer.concat([rest, bytes])
    while (rest.length >= lengthBytes) {
      const end = lengthBytes + rest.readUInt16BE(0)
      if (rest.length < end) return
      receive(rest.subarray(lengthBytes, end))
      rest = rest.subarray(end)
    }
  }
}

/** Where frames are written. */
export interface FrameSink {
  readonly write: (bytes: Uint8Array) => void
  readonly waitingBytes: () => number
}

/** Answers a function that takes datagrams, and writes all of one turn of the loop at once. */
export function frameWriter({ write, waitingBytes }: FrameSink): (datagram: Uint8Array) => void {
  let batch: Uint8Array[] = []
  const flush = (): void => {
    const bytes = Buffer.concat(batch)
    batch = []
    write(bytes)
  }
  return (datagram) => {
    if (waitingBytes() > waitingMostBytes) return
    const length = Buffer.allocUnsafe(lengthBytes)
    length.writeUInt16BE(datagram.length)
    if (batch.push(length, datagram) === 2) setImmediate(flush)
  }
}
