// How an `ipBlock` of an ingress rule treats source addresses in the Pod network, which may stand for a Pod, a node or
// a client on the Internet (../clients/stand-in.ts). Pure text.
import { addressRange, overlaps } from '../../objects/address-ranges.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { hostParts } from '../clients/stand-in.ts'
import type { Peers } from './model.ts'

/** The alternatives by which a packet comes from the block. `inBlock` matches its addresses. */
export function sourceMatches(
  { cidr, excludesPods }: Extract<Peers, { kind: 'network' }>,
  inBlock: string,
  clusterCidr: string,
): readonly string[] {
  const [block, pods] = [cidr, clusterCidr].map((text) => addressRange(text))
  if (block === undefined || pods === undefined || !overlaps(block, pods)) return [inBlock]
  const family = familyOf(cidr)
  const { source, standIn, node } = hostParts[family]
  const outside = `${family === 'IPv4' ? 'ip' : 'ip6'} saddr != ${clusterCidr}`
  const inside = excludesPods === true ? `${source} == ${node}` : `${source} != ${standIn}`
  // Of a client behind the stand-in, all that is known is that it has some address.
  const unknown = cidr.endsWith('/0') ? [`${source} == ${standIn}`] : []
  return [outside, inside, ...unknown].map((match) => `${match} ${inBlock}`)
}
