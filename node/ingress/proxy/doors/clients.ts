// Who the client of a request is: the other end of the connection, or whom a trusted proxy names. Pure.
import type { Socket } from 'node:net'
import { type AddressRange, addressNumber, contains, plainAddress } from '../../../objects/address-ranges.ts'
import { type ClientFacts, valuesOf } from '../forwarding.ts'

/** What all requests of a connection have in common. */
export interface Connection extends Omit<ClientFacts, 'host'> {
  /** Its other end is one of these proxies, whose headers count. */
  readonly proxies?: readonly AddressRange[] | undefined
}

/** A connection as its socket alone tells of it. */
export function connectionAt(socket: Socket): Connection {
  return {
    address: (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, ''),
    isEncrypted: 'encrypted' in socket,
    port: socket.localPort ?? 0,
  }
}

/** Whether the text is an address of one of the ranges. */
export function isAmong(ranges: readonly AddressRange[], address: string): boolean {
  const number = addressNumber(address.replace(/%.*/, ''))
  return number !== undefined && contains(ranges, number)
}

const partsOf = (headers: readonly string[], name: string): readonly string[] =>
  valuesOf(headers, name)
    .flatMap((value) => value.split(','))
    .map((part) => part.trim())

/**
 * Each proxy adds whom it heard, so the last address that is no trusted proxy's is the client; what stands before that,
 * the client wrote. What is no address stays the client's name, and is on no list: it must not count as the proxy.
 */
function forwardedFor(headers: readonly string[], proxies: readonly AddressRange[]): string | undefined {
  const withoutPort = (part: string): string => part.replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
  const chain = partsOf(headers, 'x-forwarded-for').map((part) => plainAddress(withoutPort(part)) ?? 'unknown')
  return chain.findLast((address) => !isAmong(proxies, address)) ?? chain[0]
}

/** The client of a request with these headers. */
export function clientOn(connection: Connection, host: string, headers: readonly string[]): ClientFacts {
  const { address, isEncrypted, port, serverName, clientAuthorities, proxies } = connection
  const client = { address, isEncrypted, host, port, serverName, clientAuthorities, scheme: connection.scheme }
  if (proxies === undefined) return client
  const scheme = partsOf(headers, 'x-forwarded-proto').at(-1)?.toLowerCase()
  return {
    ...client,
    address: forwardedFor(headers, proxies) ?? address,
    scheme: scheme === 'http' || scheme === 'https' ? scheme : client.scheme,
  }
}
