// What `shoal init` decides about a cluster's network: how packets travel between machines, and which addresses and
// ports the cluster takes. The ranges never change afterwards. Pure.

/** `wireguard` encrypts and works through NAT; `vxlan` does neither. */
export const overlays = ['wireguard', 'vxlan'] as const
export type OverlayKind = (typeof overlays)[number]

/** Both ends belong to it. */
export interface PortRange {
  readonly first: number
  readonly last: number
}

/** The ranges of Kubernetes objects. */
export interface ObjectRanges {
  /** An IPv4 CIDR; each Node gets a /24 of it. */
  readonly pods: string
  /** An IPv4 CIDR. Its first address is that of the API, its tenth that of DNS. */
  readonly services: string
  readonly nodePorts: PortRange
  /**
   * An IPv4 CIDR from which each machine gets its addresses in the tunnel. Absent in a cluster that never had a tunnel.
   */
  readonly tunnel?: string
}

export interface ClusterNetwork extends ObjectRanges {
  readonly overlay: OverlayKind
}

/** Of every cluster that was made before these could be chosen. */
export const earlierNetwork: ClusterNetwork = {
  overlay: 'vxlan',
  pods: '10.244.0.0/16',
  services: '10.96.0.0/16',
  nodePorts: { first: 30_000, last: 32_767 },
}

/** Room for 2,046 machines, which take two addresses each. */
export const defaultTunnelRange = '10.248.0.0/20'

/** Of a new cluster. The Pods' range has room for 1,024 machines. */
export const defaultNetwork: ClusterNetwork = {
  ...earlierNetwork,
  overlay: 'wireguard',
  pods: '10.244.0.0/14',
  tunnel: defaultTunnelRange,
}
