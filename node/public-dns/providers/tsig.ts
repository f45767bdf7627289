// Signs DNS messages with a shared key and verifies the responses (TSIG, RFC 8945), which dns-packet cannot do.
import { createHmac, timingSafeEqual } from 'node:crypto'
import { providerFailed } from '../errors.ts'
import type { TsigKey } from '../model/settings.ts'

/** The length of a message's header (RFC 1035, 4.1.1). */
export const headerBytes = 12
/** The code of both the class and the type ANY. */
export const anyCode = 255

const additionalCountAt = 10
/** Type, class, TTL and length, between a record's name and its data. */
const recordFieldsBytes = 10
/** The time of signing and the fudge. */
const timersBytes = 8
const tsigType = 250
const fudgeSeconds = 300
const tsigErrors: { readonly [code: number]: string } = {
  16: 'BADSIG, the secret is wrong',
  17: 'BADKEY, the server has no key with this name and algorithm',
  18: 'BADTIME, the clocks differ by more than five minutes',
}

/** Numbers of 16 bits in network order. */
export const uint16 = (...values: readonly number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]))

/** A name in wire format, without compression. */
export const wireName = (name: string): Buffer =>
  Buffer.from([...name.split('.'), ''].flatMap((label) => [label.length, ...Buffer.from(label)]))

const withLength = (bytes: Buffer): Buffer => Buffer.concat([uint16(bytes.length), bytes])

function withAdditionalCount(message: Buffer, change: number): Buffer {
  const copy = Buffer.from(message)
  copy.writeUInt16BE(message.readUInt16BE(additionalCountAt) + change, additionalCountAt)
  return copy
}

/** The MAC of a message without a TSIG error (4.3.3). */
function macOf({ name, algorithm, secret }: TsigKey, message: Buffer, timers: Buffer): Buffer {
  const variables = Buffer.concat([wireName(name), uint16(anyCode, 0, 0), wireName(algorithm), timers, uint16(0, 0)])
  const hmac = createHmac(algorithm.replace('hmac-', ''), Buffer.from(secret, 'base64'))
  return hmac.update(message).update(variables).digest()
}

/** The message with its signature, and the MAC that the response must cover. */
export function sign(message: Buffer, key: TsigKey, nowMs: number): { readonly signed: Buffer; readonly mac: Buffer } {
  const timers = uint16(0, 0, 0, fudgeSeconds)
  timers.writeUIntBE(Math.floor(nowMs / 1_000), 0, 6)
  const mac = macOf(key, message, timers)
  const id = message.readUInt16BE(0)
  const data = Buffer.concat([wireName(key.algorithm), timers, withLength(mac), uint16(id, 0, 0)])
  const record = [wireName(key.name), uint16(tsigType, anyCode, 0, 0), withLength(data)]
  return { signed: Buffer.concat([withAdditionalCount(message, 1), ...record]), mac }
}

function afterName(message: Buffer, start: number): number {
  for (let at = start; ;) {
    const length = message.readUInt8(at)
    const isPointer = length >= 0xc0
    if (isPointer) return at + 2
    at += 1 + length
    if (length === 0) return at
  }
}

function lastRecordAt(message: Buffer): number {
  const questions = message.readUInt16BE(4)
  const records = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(additionalCountAt)
  let at = headerBytes
  for (let index = 0; index < questions; index++) at = afterName(message, at) + 4
  for (let index = 1; index < records; index++) {
    const dataAt = afterName(message, at) + recordFieldsBytes
    at = dataAt + message.readUInt16BE(dataAt - 2)
  }
  return at
}

/** Throws a RangeError if a length or a count leads beyond the end of the response. */
function verify(response: Buffer, requestMac: Buffer, key: TsigKey): string | undefined {
  const recordAt = lastRecordAt(response)
  const isSigned =
    response.readUInt16BE(additionalCountAt) > 0 && response.readUInt16BE(afterName(response, recordAt)) === tsigType
  if (!isSigned) return 'the response is not signed'
  const timersAt = afterName(response, afterName(response, recordAt) + recordFieldsBytes)
  const macAt = timersAt + timersBytes + 2
  const mac = response.subarray(macAt, macAt + response.readUInt16BE(macAt - 2))
  const error = response.readUInt16BE(macAt + mac.length + 2)
  if (error !== 0) return tsigErrors[error] ?? `TSIG error ${error}`
  const covered = Buffer.concat([withLength(requestMac), withAdditionalCount(response.subarray(0, recordAt), -1)])
  const expected = macOf(key, covered, response.subarray(timersAt, timersAt + timersBytes))
  return mac.length === expected.length && timingSafeEqual(mac, expected) ? undefined : 'the signature is wrong'
}

/** Why a response is not validly signed, if so (5.4). Throws SHOAL_DNS_PROVIDER_FAILED if it is malformed. */
export function signatureFault(response: Buffer, requestMac: Buffer, key: TsigKey): string | undefined {
  try {
    return verify(response, requestMac, key)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw providerFailed.make({ reason: 'ProviderUnreachable', detail: 'the response is malformed' }, error)
  }
}
