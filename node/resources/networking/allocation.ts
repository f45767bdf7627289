// Gives out cluster addresses and node ports. It answers a value that was free in the state that it was shown; that the
// value is still free when it is written is a condition of the transaction, so a lost race is tried again, never doubled.
import { allocationTries } from '../limits.ts'
import { allocationExhausted, allocationRefused } from '../errors.ts'
import { required } from '../../../protocol/base/assert.ts'
import { earlierNetwork, type ObjectRanges } from '../../base/cluster-network.ts'
import { addressNumber, type AddressRange, addressRange, addressText, plainAddress } from '../../objects/address-ranges.ts'
import { type Family, familyOf } from '../../objects/services/ip-families.ts'
import { apiAddressOf, dnsAddressOf } from '../../objects/services/fixed-addresses.ts'
import { serviceNetworkIpv6 } from '../../objects/services/service-ranges.ts'
import { goStrings } from '../field-errors.ts'

/** How many addresses at the start of a range are left to those that people choose (KEP-3070). The API's and that of DNS are among them. */
const reservedLow = (addresses: number): number => Math.min(Math.max(16, addresses / 16), 256)
const stride = 2654435761

/** Of a wider range, as IPv6 has them, only so many addresses are drawn; others can be asked for. */
const drawnMost = 2 ** 24

/** Numbers from which values are drawn. */
interface Span {
  readonly first: number
  readonly count: number
}

function* atRandom({ first, count }: Span, seed: number): Generator<number> {
  for (let attempt = 0; attempt < allocationTries && count > 0; attempt += 1) yield first + ((seed + attempt * stride) % count)
}

function* inOrder({ first, count }: Span): Generator<number> {
  for (let offset = 0; offset < count; offset += 1) yield first + offset
}

const keyOfPlain = (address: string): string => `clusterips/${address}`

/** The key of a Service's address: one for all ways to write it. */
export function addressKey(address: string): string {
  return keyOfPlain(plainAddress(address) ?? address)
}

/** The cluster's own network of a family, and its addresses that are never drawn. */
interface OwnNetwork {
  readonly range: AddressRange
  readonly fixed: readonly string[]
}

/** A cluster has two for good. */
const ownNetworks = new Map<string, OwnNetwork>()

function ownNetwork(text: string): OwnNetwork {
  const network = ownNetworks.get(text) ?? { range: required(addressRange(text), 'the network of Services'), fixed: [apiAddressOf(text), dnsAddressOf(text)] }
  ownNetworks.set(text, network)
  return network
}

/** The cluster's own network of a family, then the further ones. These are read only if the first will not do. */
function* networksOf(family: Family, own: AddressRange, further: Iterable<string>): Generator<AddressRange> {
  yield own
  for (const network of further) if (familyOf(network) === family) yield required(addressRange(network), 'a network that was checked')
}

/** Offsets in a network from which addresses are drawn: neither its ends nor, in the cluster's own, those that are left to people. */
function drawnOf({ first, last }: AddressRange, isOwn: boolean): Span {
  const size = Math.min(Number(last - first) + 1, drawnMost)
  const low = isOwn || size > 16 ? reservedLow(size) : 1
  return { first: low, count: size - 1 - low }
}

/** Some candidates of each network at random, then all in order. */
function* candidates(networks: Iterable<AddressRange>, seed: number): Generator<bigint> {
  const tried: (readonly [bigint, Span])[] = []
  for (const network of networks) {
    const span = drawnOf(network, tried.length === 0)
    tried.push([network.first, span])
    for (const offset of atRandom(span, seed)) yield network.first + BigInt(offset)
  }
  for (const [first, span] of tried) for (const offset of inOrder(span)) yield first + BigInt(offset)
}

/**
 * The wanted address, or a free one of the family when `wanted` is empty. `further` are the networks of ServiceCIDRs. Throws
 * allocationRefused or allocationExhausted.
 */
export function allocateAddress(
  wanted: string, isTaken: (key: string) => boolean, seed: number, family: Family = 'IPv4', ranges: ObjectRanges = earlierNetwork, further: Iterable<string> = [],
): string {
  const own = family === 'IPv4' ? ranges.services : serviceNetworkIpv6
  const { range, fixed } = ownNetwork(own)
  const networks = networksOf(family, range, further)
  if (wanted === '') {
    for (const address of candidates(networks, seed).map(addressText)) {
      // A further network may lie over the start of the cluster's own.
      if (!fixed.includes(address) && !isTaken(keyOfPlain(address))) return address
    }
    throw allocationExhausted.make({ range: own })
  }
  // Text that is no address, or one of the other family, is judged by the validation.
  const number = addressNumber(wanted)
  if (number === undefined || familyOf(wanted) !== family) return wanted
  if (!networks.some(({ first, last }) => first < number && number < last)) {
    const outside = `the provided IP (${wanted}) is not in the valid range. The range of valid IPs is ${own}`
    throw refuse(wanted, wanted.startsWith('10.43.') ? `${outside}. ${fromK3s}` : outside)
  }
  if (isTaken(addressKey(wanted))) throw refuse(wanted, 'provided IP is already allocated')
  return wanted
}

const fromK3s =
  "10.43.0.0/16 is k3s's range: remove spec.clusterIP and spec.clusterIPs from the manifest, " +
  'or create a ServiceCIDR for that range to keep the address (docs/from-k3s.md)'

const refuse = (address: string, why: string): Error =>
  allocationRefused.make({ field: 'spec.clusterIPs', value: goStrings([address]), message: `failed to allocate IP ${address}: ${why}` })

/** The wanted port, or a free one when `wanted` is 0. Throws allocationRefused or allocationExhausted. */
export function allocateNodePort(field: string, wanted: number, isTaken: (key: string) => boolean, seed: number, ranges: ObjectRanges = earlierNetwork): number {
  const { first: nodePortFirst, last: nodePortLast } = ranges.nodePorts
  if (wanted === 0) {
    const span = { first: nodePortFirst, count: nodePortLast - nodePortFirst + 1 }
    const isFree = (port: number): boolean => !isTaken(`nodeports/${port}`)
    const port = atRandom(span, seed).find(isFree) ?? inOrder(span).find(isFree)
    if (port !== undefined) return port
    throw allocationExhausted.make({ range: `${nodePortFirst}-${nodePortLast}` })
  }
  if (wanted < nodePortFirst || wanted > nodePortLast) {
    throw allocationRefused.make({ field, value: String(wanted), message: `provided port is not in the valid range. The range of valid ports is ${nodePortFirst}-${nodePortLast}` })
  }
  if (isTaken(`nodeports/${wanted}`)) throw allocationRefused.make({ field, value: String(wanted), message: 'provided port is already allocated' })
  return wanted
}
