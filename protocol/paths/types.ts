// What goes into the choice of paths between machines, and what comes out of it.
// A *link* is the WireGuard session of two machines. A *path* is what their traffic takes: their link, or the links of
// both with a relay.

/** A machine's number in the tunnel's range, from 1. */
export type MachineId = number

/** In the place of a relay: the path is the link itself. */
export const noRelay: MachineId = 0

/** Where a machine's WireGuard may be reached. */
export interface Endpoint {
  /** An IPv4 address or a DNS name. */
  readonly host: string
  readonly port: number
}

/** An endpoint, and how to get there. */
export interface Target extends Endpoint {
  readonly transport: 'udp' | 'tcp'
}

/** Another machine, as the cluster has agreed on it. */
export interface PathMember {
  readonly id: MachineId
  /** Its public key. Another one under the same id is another machine. */
  readonly key: string
  /** Whether it may relay, and so read what passes. */
  readonly mayRelay: boolean
  /** Those that do keep their links with each other in a cluster of any size. */
  readonly holdsState?: boolean
  /** What its record says. */
  readonly endpoints: readonly Endpoint[]
}

/** Where this machine is. */
export interface Place {
  /** Its addresses with the lengths of their prefixes: `192.168.1.2/24`. */
  readonly networks: readonly string[]
  /** On which WireGuard listens. */
  readonly port: number
  /** What leads here from outside: the address or name that people gave, and a port that the router has mapped. */
  readonly declared: readonly Endpoint[]
  /** The largest packet that the device takes. */
  readonly mtu: number
}

/** What a machine tells others of where it is. */
export interface Advert {
  /** Its own addresses. */
  readonly local: readonly Endpoint[]
  readonly declared: readonly Endpoint[]
  /** From where its packets come, as machines of other networks see them. */
  readonly reflexive: readonly Endpoint[]
}

/** What the device says of one link. */
export interface LinkSample {
  readonly id: MachineId
  /** A loopback address if the link runs over TCP. */
  readonly endpoint: Endpoint | undefined
  readonly receivedBytes: number
  /** Since the link was last reset. */
  readonly hasHandshake: boolean
}

/** What is kept on disk of the path to one machine, for the next start. */
export interface KeptPath {
  readonly relay: MachineId
  /** What worked last. */
  readonly target: Target | undefined
}

/** What the driver is to do with a link. It ends the session that the link has, and calls `dialled` when it is done. */
export type Dial =
  /** Begin a handshake there. */
  | { readonly kind: 'call'; readonly id: MachineId; readonly target: Target }
  /**
   * The same with packets that die behind the own router: they open its NAT for the other machine, and do not reach
   * that one's router.
   */
  | { readonly kind: 'punch'; readonly id: MachineId; readonly target: Target }
  /** Send nothing any more. */
  | { readonly kind: 'hangUp'; readonly id: MachineId }

/** The kinds of paths, best first. `none`: nothing is heard of the machine. */
export const pathKinds = ['lan', 'direct', 'punched', 'relay', 'tcp', 'relay-tcp', 'none'] as const
export type PathKind = (typeof pathKinds)[number]

/** The path to one machine. */
export interface Path extends KeptPath {
  readonly id: MachineId
  readonly kind: PathKind
  /** The largest packet that is sent on it. */
  readonly mtu: number
  readonly roundTripMs: number | undefined
  /**
   * In a large cluster: it has only just been begun, or nobody looks after it, so its kind says nothing of the network.
   */
  readonly isTentative: boolean
}

/**
 * What stands between a machine and other networks. `port-keeping` and `port-changing` say what is seen from outside
 * while only one machine there has looked; `symmetric` NATs have shown another port to each.
 */
export const natKinds = ['none', 'port-keeping', 'port-changing', 'symmetric', 'udp-blocked', 'unknown'] as const
export type NatKind = (typeof natKinds)[number]
