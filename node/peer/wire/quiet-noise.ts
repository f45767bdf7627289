// Makes libp2p's encryption see without an exception that it has read everything. By itself it tries to read the length
// of a next message after each one, and where there is none an error is made and caught: a tenth of what a message
// costs. What is sent and received is unchanged.
import type { ConnectionEncrypter, MessageStream, SecureConnectionOptions, SecuredConnection } from '@libp2p/interface'
import { heardOnly } from './heard-only.ts'

type LengthDecoder = (bytes: { readonly byteLength: number }) => number

const lengthBytes = 2
/** As long as any message is at least: too long for what is there, so that the reader waits for more. */
const leastLength = 1

/** The same connection, secured a moment ago. A version without these fields keeps its own ways. */
function quiet(connection: MessageStream): MessageStream {
  const decoder: unknown = Reflect.get(connection, 'decoder')
  if (typeof decoder !== 'object' || decoder === null) return connection
  const decode: unknown = Reflect.get(decoder, 'lengthDecoder')
  if (typeof decode !== 'function') return connection
  const lengthDecoder: LengthDecoder = (bytes) =>
    bytes.byteLength < lengthBytes ? leastLength : Number(Reflect.apply(decode, undefined, [bytes]))
  Reflect.set(decoder, 'lengthDecoder', lengthDecoder)
  return connection
}

/** The same encryption without exceptions. */
export function quietNoise(encrypter: ConnectionEncrypter): ConnectionEncrypter {
  const secureInbound = encrypter.secureInbound.bind(encrypter)
  const secureOutbound = encrypter.secureOutbound.bind(encrypter)
  const hushed = async (secured: Promise<SecuredConnection>): Promise<SecuredConnection> => {
    const made = await secured
    return { ...made, connection: heardOnly(quiet(made.connection)) }
  }
  encrypter.secureInbound = (connection: MessageStream, options?: SecureConnectionOptions) =>
    hushed(secureInbound(connection, options))
  encrypter.secureOutbound = (connection: MessageStream, options?: SecureConnectionOptions) =>
    hushed(secureOutbound(connection, options))
  return encrypter
}
