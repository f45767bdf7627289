// The name that a client of TLS asks for, read from its first message without answering it. Pure.
// Sources: RFC 8446, sections 4.1.2 (ClientHello) and 5.1 (records); RFC 6066, section 3 (server_name).
import { ingressHelloBytes } from '../../../network/limits.ts'
import type { Peeked } from './peeking.ts'

const handshakeRecord = 22
const clientHello = 1
const recordHeadBytes = 5
const messageHeadBytes = 4
/** The version and the random bytes. */
const fixedBytes = 34
const serverNameExtension = 0
/** All are read again with each packet. Clients send one, and those that hide from censors a few dozen. */
const mostRecords = 128

/** The body of the first message, which may be spread over several records. */
function firstMessage(bytes: Buffer): Buffer | 'incomplete' | 'invalid' {
  let message = Buffer.alloc(0)
  for (let at = 0, records = 1; at + recordHeadBytes <= bytes.length; records++) {
    if (bytes[at] !== handshakeRecord || records > mostRecords) return 'invalid'
    const end = at + recordHeadBytes + bytes.readUInt16BE(at + 3)
    if (end > bytes.length) break
    message = Buffer.concat([message, bytes.subarray(at + recordHeadBytes, end)])
    at = end
    if (message.length < messageHeadBytes) continue
    if (message[0] !== clientHello) return 'invalid'
    const length = messageHeadBytes + message.readUIntBE(1, 3)
    if (message.length >= length) return message.subarray(messageHeadBytes, length)
  }
  return bytes.length > ingressHelloBytes ? 'invalid' : 'incomplete'
}

/** A field that begins with its length, and what follows it. What is cut short is empty. */
function split(bytes: Buffer, lengthBytes: number): readonly [field: Buffer, rest: Buffer] {
  const end = bytes.length < lengthBytes ? 0 : lengthBytes + bytes.readUIntBE(0, lengthBytes)
  return [bytes.subarray(lengthBytes, end), bytes.subarray(Math.max(end, lengthBytes))]
}

/** The name as it was sent; empty if none was. */
export function readServerName(bytes: Buffer): Peeked<string> {
  const hello = firstMessage(bytes)
  if (typeof hello === 'string') return hello
  const [, afterSession] = split(hello.subarray(fixedBytes), 1)
  const [, afterCiphers] = split(afterSession, 2)
  const [, afterCompressions] = split(afterCiphers, 1)
  let [extensions] = split(afterCompressions, 2)
  while (extensions.length >= 4) {
    const [data, rest] = split(extensions.subarray(2), 2)
    if (extensions.readUInt16BE(0) === serverNameExtension) {
      const [names] = split(data, 2)
      const [name] = split(names.subarray(1), 2)
      // OpenSSL refuses it too, and throws when a certificate is checked for it.
      if (name.includes(0)) return 'invalid'
      return { value: name.toString('latin1'), usedBytes: 0 }
    }
    extensions = rest
  }
  return { value: '', usedBytes: 0 }
}
