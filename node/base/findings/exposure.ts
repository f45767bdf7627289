// What `shoal doctor` reports about the ports that can be reached from outside the cluster.

/** A port of a node, for one family of addresses. */
export interface OpenPort {
  /** As `8080/tcp`, or `any`. */
  readonly port: string
  readonly family: 'IPv4' | 'IPv6'
  /** What the node's address can be reached from. */
  readonly network: 'Internet' | 'LAN'
  /** The limits on its clients, such as address ranges. Empty if it has none. */
  readonly only: readonly string[]
  /** The namespace that has opened it. Empty for Shoal and other programs of the node. */
  readonly project: string
  /** An object or a program. */
  readonly openedBy: string
}

/** The open ports of a node, or why they are not known. */
export type NodeExposure =
  | { readonly node: string; readonly ports: readonly OpenPort[] }
  | { readonly node: string; readonly unchecked: string }
