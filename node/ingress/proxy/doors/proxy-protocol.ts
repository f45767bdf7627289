// The header by which a load balancer says whose connection it passes on, in version 1 (a line of text) and 2 (binary).
// Pure.
// Source: HAProxy, "The PROXY protocol", sections 2.1, 2.2 and 2.2.6.
import { addressText, plainAddress } from '../../../objects/address-ranges.ts'
import { mayBeginWith, type Peeked } from './peeking.ts'

const textStart = Buffer.from('PROXY ')
const longestLineBytes = 107
const signature = Buffer.from('\r\n\r\n\0\r\nQUIT\n')
const fixedBytes = 16
const [local, proxied] = [0x20, 0x21]
const [overIpv4, overIpv6] = [0x11, 0x21]
/** PP2_TYPE_SSL, and PP2_CLIENT_SSL in the first byte of its value. */
const tlsField = { type: 0x20, flag: 0x01 }
const httpsPort = 443

function readText(bytes: Buffer): Peeked<string | undefined> {
  const end = bytes.subarray(0, longestLineBytes).indexOf('\r\n')
  if (end < 0) return bytes.length < longestLineBytes ? 'incomplete' : 'invalid'
  const line = bytes.toString('latin1', 0, end)
  const usedBytes = end + 2
  if (/^PROXY UNKNOWN( |$)/.test(line)) return { value: undefined, usedBytes }
  const value = plainAddress(/^PROXY TCP[46] (\S+) \S+ \d{1,5} \d{1,5}$/.exec(line)?.[1] ?? '')
  return value === undefined ? 'invalid' : { value, usedBytes }
}

function readBinary(bytes: Buffer): Peeked<string | undefined> {
  if (bytes.length < fixedBytes) return 'incomplete'
  const [command, transport] = [bytes.readUInt8(12), bytes.readUInt8(13)]
  if (command !== local && command !== proxied) return 'invalid'
  const usedBytes = fixedBytes + bytes.readUInt16BE(14)
  if (bytes.length < usedBytes) return 'incomplete'
  if (command === local || (transport !== overIpv4 && transport !== overIpv6)) return { value: undefined, usedBytes }
  const addressBytes = transport === overIpv4 ? 4 : 16
  // Two addresses and two ports.
  if (usedBytes < fixedBytes + 2 * addressBytes + 4) return 'invalid'
  const source = bytes.subarray(fixedBytes, fixedBytes + addressBytes)
  return {
    value: transport === overIpv4 ? source.join('.') : addressText(BigInt(`0x${source.toString('hex')}`)),
    usedBytes,
  }
}

/** The client's address; undefined where the balancer speaks for itself, as in its health checks. */
export function readProxyHeader(bytes: Buffer): Peeked<string | undefined> {
  if (mayBeginWith(bytes, textStart)) return readText(bytes)
  return mayBeginWith(bytes, signature) ? readBinary(bytes) : 'invalid'
}

/** For a valid header with addresses. Version 1 and many balancers have no field for TLS, so port 443 also counts. */
function cameByTls(header: Buffer): boolean {
  if (mayBeginWith(header, textStart)) return header.toString('latin1').endsWith(` ${httpsPort}\r\n`)
  const portAt = fixedBytes + 2 * (header[13] === overIpv4 ? 4 : 16) + 2
  // Each further field has a type, two bytes of length, and a value.
  for (let at = portAt + 2; at + 3 < header.length; at += 3 + header.readUInt16BE(at + 1)) {
    if (header[at] === tlsField.type) return (header.readUInt8(at + 3) & tlsField.flag) !== 0
  }
  return header.readUInt16BE(portAt) === httpsPort
}

/** The client's address, and whether it reached the balancer by TLS. */
export function readProxiedClient(bytes: Buffer): Peeked<{ address: string; usesTls: boolean } | undefined> {
  const header = readProxyHeader(bytes)
  if (typeof header === 'string') return header
  const { value: address, usedBytes } = header
  if (address === undefined) return { value: undefined, usedBytes }
  return { value: { address, usesTls: cameByTls(bytes.subarray(0, usedBytes)) }, usedBytes }
}
