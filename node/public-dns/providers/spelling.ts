// One spelling for names and addresses, so that they can be compared as text.
import { isIPv6, SocketAddress } from 'node:net'

/** In lower case and without the final dot. */
export const canonicalName = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** An IPv6 address in its shortest form (RFC 5952). Other texts stay as they are. */
export const canonicalAddress = (address: string): string =>
  isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address
