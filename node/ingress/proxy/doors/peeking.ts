// Reads the first bytes of a connection to decide who serves it, and puts back what that one must read itself.
import type { Socket } from 'node:net'

/**
 * What some bytes say: a value and how many of them belong to it alone, that more are needed, or that they are
 * something else.
 */
export type Peeked<T> = { readonly value: T; readonly usedBytes: number } | 'incomplete' | 'invalid'

/**
 * Calls back once `read` knows. A connection that begins otherwise, ends, or is too slow is closed. `read` bounds what
 * is kept.
 */
export function peek<T>(
  socket: Socket,
  timeoutMs: number,
  read: (bytes: Buffer) => Peeked<T>,
  known: (value: T) => void,
): void {
  let bytes: Buffer = Buffer.alloc(0)
  const close = (): void => void socket.destroy()
  const timer = setTimeout(close, timeoutMs)
  const over = (): void => {
    clearTimeout(timer)
    socket.off('data', more).off('end', close).off('close', over)
  }
  const more = (chunk: Buffer): void => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
    const peeked = read(bytes)
    if (peeked === 'incomplete') return
    if (peeked === 'invalid') return close()
    over()
    socket.pause()
    if (peeked.usedBytes < bytes.length) socket.unshift(bytes.subarray(peeked.usedBytes))
    known(peeked.value)
  }
  socket.on('data', more).once('end', close).once('close', over).resume()
}

/** Whether the bytes are the beginning of a text, or begin with it. */
export const mayBeginWith = (bytes: Buffer, text: Buffer): boolean =>
  bytes.subarray(0, text.length).equals(text.subarray(0, bytes.length))

const preface = Buffer.from('PRI * HTTP/2.0')

/** Whether a connection without TLS speaks HTTP/2 with prior knowledge. RFC 9113, section 3.4. */
export function readPreface(bytes: Buffer): Peeked<boolean> {
  if (!mayBeginWith(bytes, preface)) return { value: false, usedBytes: 0 }
  return bytes.length < preface.length ? 'incomplete' : { value: true, usedBytes: 0 }
}
