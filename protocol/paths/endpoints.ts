// IPv4 addresses and endpoints as the choice of paths needs them: which are in the own network, which are public, and
// which may be dialled at all. Pure.
import { carrierNatRange, privateRanges, unroutedIPv4 } from '../base/address-ranges.ts'
import { hostMostChars } from './limits.ts'
import type { Endpoint } from './types.ts'

const octet = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'
const ipv4 = new RegExp(`^${octet}(?:\\.${octet}){3}$`)
/** The last label begins with a letter, so that no resolver reads the name as a number. */
const dnsName = /^(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?\.)*[a-z](?:[a-z\d-]{0,61}[a-z\d])?$/

const privateNetworks = [...privateRanges, carrierNatRange]
const specialNetworks = Object.values(unroutedIPv4)

/** Whether the text is an IPv4 address. */
export const isIpv4 = (host: string): boolean => ipv4.test(host)

/** Whether the text is an IPv4 address or a DNS name in small letters. */
export const isHost = (host: string): boolean => isIpv4(host) || (host.length <= hostMostChars && dnsName.test(host))

/** The number of an IPv4 address. */
export const ipv4Number = (address: string): number =>
  address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)

/** The inverse of `ipv4Number`. */
export const ipv4Text = (number: number): string => [24, 16, 8, 0].map((shift) => (number >>> shift) & 0xff).join('.')

/** `192.168.1.2` of `192.168.1.2/24`. */
export const hostOf = (network: string): string => network.split('/')[0] ?? ''

/** The number of a network's first address, and how many it has. */
export function extentOf(network: string): { readonly first: number; readonly size: number } {
  const size = 2 ** (32 - Number(network.split('/')[1] ?? 32))
  const number = ipv4Number(hostOf(network))
  return { first: number - (number % size), size }
}

function isWithin(host: string, extents: readonly ReturnType<typeof extentOf>[]): boolean {
  if (!isIpv4(host)) return false
  const number = ipv4Number(host)
  return extents.some(({ first, size }) => number >= first && number < first + size)
}

/** Whether the host is an address of one of the networks. */
export const isIn = (host: string, networks: readonly string[]): boolean => isWithin(host, networks.map(extentOf))

const notPublic = [...privateNetworks, ...specialNetworks].map(extentOf)

/** Whether the host may be reached from other networks; a name is taken to be. */
export const isPublic = (host: string): boolean => !isWithin(host, notPublic)

/** Whether the address is none of another machine. */
export const isSpecial = (host: string): boolean => isIn(host, specialNetworks)

/** Whether the endpoint is that of a link over TCP, whose datagrams a local socket takes. */
export const isLoopback = ({ host }: Endpoint): boolean => host.startsWith('127.')

/** The address that reaches all machines of a network; undefined for one of two addresses or fewer. */
export function broadcastOf(network: string): string | undefined {
  const { first, size } = extentOf(network)
  return size > 2 ? ipv4Text(first + size - 1) : undefined
}

/** `host:port`. */
export const endpointText = ({ host, port }: Endpoint): string => `${host}:${port}`

/** The first of each kind, in their order. */
export function distinct<Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly Item[] {
  const keys = items.map(keyOf)
  return items.filter((item, at) => keys.indexOf(keyOf(item)) === at)
}
