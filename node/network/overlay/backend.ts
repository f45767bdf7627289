// How packets of Pods get from machine to machine is a back end's business; bridge, address ranges, CNI and forwarding
// are the same for all and know none of it. There are two: VXLAN, and the tunnel (node/tunnel/backend.ts). A back end
// gets every machine's name, so that one with keys or ways of its own finds them by it, and it says how large packets
// may be.
import type { Family } from '../../objects/services/ip-families.ts'

/** The interface that carries this machine's address, and its MTU. */
export interface OutsideInterface {
  readonly name: string
  readonly mtu: number
}

/** A machine that carries Pods. */
export interface OverlayNode {
  readonly name: string
  /** Where the other machines reach it. */
  readonly address: string
  /** `10.244.3.0/24`. */
  readonly podCidr: string
}

/** This machine, as a back end needs to know it. */
export interface OwnEnd extends OverlayNode {
  readonly outside: OutsideInterface
  /** Families of Pods' addresses on this machine. */
  readonly families: readonly Family[]
}

/** One way of carrying Pods' packets between machines. */
export interface OverlayBackend {
  /** What firewalls between the machines must let through, for people. */
  readonly carrier: string
  /** The networks beside those of Pods that it has routes to. */
  readonly networks?: readonly string[]
  /** What is gone of what `setUp` and `connect` made, for the log. */
  missing(): Promise<readonly string[]>
  /**
   * Makes what this machine's packets leave and arrive by, or keeps it if it is right. Resolves to the largest packet
   * that Pods may send.
   */
  setUp(own: OwnEnd): Promise<{ readonly mtu: number }>
  /**
   * Leads packets to the Pods of exactly these machines, of which this is one. After a rejection the next call makes
   * all ways anew.
   */
  connect(others: readonly OverlayNode[]): Promise<void>
}
