// What the tunnel is told of its machine and of the others, and what it says of itself.
import type { Endpoint, NatKind, PathKind } from '../../protocol/paths/types.ts'

/** Name of the WireGuard device. */
export const deviceName = 'shoal.wg'

/** Exists while wireguard-go provides the device. */
export const userspaceSocket = `/var/run/wireguard/${deviceName}.sock`

/** A machine that has a place in the tunnel. */
export interface TunnelMember {
  readonly name: string
  /** Its own address in the tunnel. */
  readonly address: string
  /** WireGuard's public key. */
  readonly key: string
  /** Trusted machines may. */
  readonly mayRelay: boolean
  readonly holdsState: boolean
  readonly endpoints: readonly Endpoint[]
}

/** What does not change while the daemon runs. */
export interface TunnelSettings {
  readonly address: string
  readonly privateKey: string
  readonly publicKey: string
  /** WireGuard's UDP port. */
  readonly port: number
  /** The addresses at which it may be reached; all if empty. */
  readonly listensAt: readonly string[]
  /** The cluster's ranges. */
  readonly range: string
  readonly pods: string
  readonly services: string
  readonly hasIpv6: boolean
  /** Where paths are kept for the next start. */
  readonly file: string
}

/** The path from a machine to another one, for people. */
export interface PathView {
  /** Name of the other machine. */
  readonly to: string
  readonly kind: PathKind
  /** Name of the relay. */
  readonly via?: string
  readonly roundTripMs?: number
  /** The largest packet that is sent on it. */
  readonly mtu: number
}

/** How a machine's end of the tunnel stands. */
export interface TunnelView {
  readonly nat: NatKind
  /** Whether its router has mapped the port. */
  readonly isMapped: boolean
  /** Why the device is not as it should be. */
  readonly trouble?: string
  readonly paths: readonly PathView[]
}
