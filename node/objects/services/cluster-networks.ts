// All addresses behind which a peer, a Pod or a Service of the cluster stands. Pure.
import type { ClusterNetwork } from '../../base/cluster-network.ts'
import type { Node, Service } from '../generated/core-v1.ts'

function ofNode({ spec, status }: Node): readonly string[] {
  const addresses = (status?.addresses ?? []).map(({ address }) => address ?? '')
  return [...addresses, ...(spec?.podCIDRs ?? [])]
}

function ofService({ spec, status }: Service): readonly string[] {
  const balancers = (status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip ?? '')
  return [...(spec?.clusterIPs ?? []), ...(spec?.externalIPs ?? []), ...balancers]
}

/** Addresses, and networks in CIDR notation. */
export function clusterNetworks(
  network: ClusterNetwork,
  nodes: readonly Node[],
  services: readonly Service[],
): readonly string[] {
  return [network.pods, network.services, ...nodes.flatMap(ofNode), ...services.flatMap(ofService)]
}
