// The networks from which Services get addresses: the cluster's own, and those that ServiceCIDRs add. A Service's
// address takes the place of whatever else has it, so a further network must lie apart from all that is in use. Pure.
import { unroutedIPv4, unroutedIPv6 } from '../../../protocol/base/address-ranges.ts'
import type { ObjectRanges } from '../../base/cluster-network.ts'
import { addressRange, overlaps } from '../address-ranges.ts'
import { familyOf, podNetworkIpv6 } from './ip-families.ts'

/** IPv6 addresses of Services, in every cluster. */
export const serviceNetworkIpv6 = 'fd00:10:96::/112'

/** The ServiceCIDR that shows the cluster's own networks. */
export const ownServiceCidr = 'kubernetes'

/** Its `spec.cidrs`. */
export const ownServiceNetworks = ({ services }: ObjectRanges): readonly string[] => [services, serviceNetworkIpv6]

/** On an IPAddress that stands for the address of a Service, with the value `allocatorName`. */
export const managedByLabel = 'ipaddress.kubernetes.io/managed-by'
export const allocatorName = 'ipallocator.k8s.io'

/** Addresses that somebody has: networks, ranges or single ones. */
export interface Occupied {
  /** For people: `the Node a`. */
  readonly by: string
  readonly ranges: readonly string[]
}

/** Addresses that are not routed (RFC 6890). */
const special: Occupied = {
  by: 'special uses',
  ranges: [...Object.values(unroutedIPv4), ...Object.values(unroutedIPv6)],
}

/** What a machine has: its networks as its Node's annotation lists them, and the addresses of its status. */
export const occupiedByNode = (name: string, networks: string, addresses: readonly string[]): Occupied => ({
  by: `the Node ${name}`,
  ranges: [...networks.split(','), ...addresses],
})

/** What a pool gives to load balancers. */
export const occupiedByPool = (name: string, ranges: readonly string[]): Occupied => ({
  by: `the AddressPool ${name}`,
  ranges,
})

/** Why no Service may have an address of the network; undefined if they may. */
export function obstacleTo(cidr: string, ranges: ObjectRanges, others: readonly Occupied[]): string | undefined {
  const network = addressRange(cidr)
  if (network === undefined) return undefined
  const ofCluster = [
    { by: 'Pods', ranges: [ranges.pods, podNetworkIpv6] },
    { by: 'the tunnel', ranges: [ranges.tunnel ?? ''] },
    special,
  ]
  const isInTheWay = (text: string): boolean => {
    const range = addressRange(text)
    return range !== undefined && familyOf(text) === familyOf(cidr) && overlaps(range, network)
  }
  for (const occupied of [...ofCluster, ...others]) {
    const found = occupied.ranges.find(isInTheWay)
    if (found !== undefined) return `${cidr} overlaps ${found}, which is taken by ${occupied.by}`
  }
  return undefined
}
