// Keeps a client on the Internet from passing for a local one if its address cannot be preserved. The tunnel carries
// only a node's own addresses, so the entry node translates the client to a reserved address of its Pod range, and the
// endpoint's node translates that to a public one. Pure text.
import { carrierNatRange, privateRanges, uniqueLocalRange } from '../../../protocol/base/address-ranges.ts'
import { required } from '../../../protocol/base/assert.ts'
import { addressRange, addressText } from '../../objects/address-ranges.ts'
import type { Family } from '../../objects/services/ip-families.ts'

/**
 * What the endpoint sees. Some libraries take the ranges for documentation and benchmarks for private, so this is from
 * the retired anycast range of 6to4 (RFC 7526), and the same behind the prefix of NAT64 (RFC 6052).
 */
export const standInAddress = { IPv4: '192.88.99.99', IPv6: '64:ff9b::c058:6363' } as const

/** In nft's words: the part of the source address within a node's Pod range, and the values that no Pod has. */
export const hostParts = {
  IPv4: { source: 'ip saddr & 0.0.0.255', standIn: '0.0.0.255', node: '0.0.0.0' },
  IPv6: {
    source: 'ip6 saddr & ::ffff:ffff:ffff:ffff',
    standIn: '::ffff:ffff:ffff:fffe',
    node: '::ffff:ffff:ffff:ffff',
  },
} as const

/** The ranges of one family. */
export interface PodRanges {
  readonly family: Family
  readonly podCidr: string
  readonly clusterCidr: string
}

/** The source NAT rules of the entry node and of the endpoint's node. */
export function standInRules({ family, podCidr, clusterCidr }: PodRanges): Record<'leaving' | 'arriving', string> {
  const isIpv4 = family === 'IPv4'
  const ip = isIpv4 ? 'ip' : 'ip6'
  const { source, standIn } = hostParts[family]
  const local = isIpv4 ? [...privateRanges, carrierNatRange] : [uniqueLocalRange]
  const fromInternet = `iifname != "shoal*" fib saddr type != local ${ip} saddr != { ${local.join(', ')} }`
  const { last } = required(addressRange(podCidr), 'a Pod range')
  const reserved = addressText(isIpv4 ? last : last - 1n)
  return {
    leaving: `ct status dnat oifname "shoal.*" ${fromInternet} snat to ${reserved}`,
    arriving: `${ip} saddr ${clusterCidr} ${source} == ${standIn} snat to ${standInAddress[family]}`,
  }
}
