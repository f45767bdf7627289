// What the kernel must know so that Pods of different machines reach each other: one VXLAN device, and for each other machine
// a route to its Pods, a neighbour and a forwarding entry. Pure. Addresses follow from Pod CIDRs, so nothing is negotiated. IPv6
// packets of Pods go the same way, by routes of their own; between the machines the tunnel is IPv4.
import { addressRange, addressText, plainAddress } from '../../../objects/address-ranges.ts'
import { podRangeIpv6 } from '../../../objects/services/ip-families.ts'
import type { OverlayNode } from '../backend.ts'
import { hardwareAddress, networkAddress } from '../ranges.ts'

/** What must be there for one other machine. */
export interface OverlayPeer {
  readonly address: string
  readonly podCidr: string
  /** The first address of its Pod CIDR: its VXLAN device. */
  readonly gateway: string
  readonly mac: string
}

/** Name of the VXLAN device. */
export const deviceName = 'shoal.vx'
export const vxlanId = 42
export const vxlanPort = 8472

/** Whether the device, as `ip -d link show` describes it, speaks from this address: that of a machine that has moved does not. */
export const speaksFrom = (shown: string, address: string, outside: string): boolean => shown.includes(` local ${address} dev ${outside} `)

/** The device's hardware address. */
export const macOf = (podCidr: string): string => hardwareAddress(podCidr, 0)

/** The IPv6 address of a machine's VXLAN device: one of its Pods' range that the address manager does not come to, as it counts from below. */
export function deviceAddressIpv6(podCidr: string): string | undefined {
  const range = addressRange(podRangeIpv6(podCidr) ?? '')
  return range === undefined ? undefined : addressText(range.last)
}

/** What is wanted for every machine but this one. */
export function overlayPeers(nodes: readonly OverlayNode[], self: string): readonly OverlayPeer[] {
  return nodes
    // The API takes any text as a Node's address, and here it becomes part of commands.
    .map((node) => ({ ...node, address: plainAddress(node.address) ?? '' }))
    .filter((node) => node.name !== self && node.address !== '' && node.podCidr !== '')
    .map((node) => ({ address: node.address, podCidr: node.podCidr, gateway: networkAddress(node.podCidr), mac: macOf(node.podCidr) }))
    .sort((a, b) => (a.podCidr < b.podCidr ? -1 : 1))
}

interface Way {
  readonly podCidr: string
  readonly gateway: string
}

/** A route for each family. */
export function waysTo({ podCidr, gateway }: OverlayPeer, isDual: boolean): readonly Way[] {
  const [second, device] = isDual ? [podRangeIpv6(podCidr), deviceAddressIpv6(podCidr)] : []
  return [{ podCidr, gateway }, ...(second === undefined || device === undefined ? [] : [{ podCidr: second, gateway: device }])]
}

function without(peers: readonly OverlayPeer[], others: readonly OverlayPeer[]): readonly OverlayPeer[] {
  const keyOf = ({ podCidr, address }: OverlayPeer): string => `${podCidr} ${address}`
  const keys = new Set(others.map(keyOf))
  return peers.filter((peer) => !keys.has(keyOf(peer)))
}

/** Lines for `ip -batch -` and `bridge -batch -` that lead from one set of peers to another. `isDual`: for IPv6 as well. */
export function overlayChange(before: readonly OverlayPeer[], after: readonly OverlayPeer[], isDual = false): { readonly ip: readonly string[]; readonly bridge: readonly string[] } {
  const gone = without(before, after)
  const come = without(after, before)
  return {
    ip: [
      ...gone.flatMap((peer) => waysTo(peer, isDual)).flatMap(({ podCidr, gateway }) => [`route del ${podCidr} dev ${deviceName}`, `neigh del ${gateway} dev ${deviceName}`]),
      ...come.flatMap((peer) => waysTo(peer, isDual).flatMap(({ podCidr, gateway }) => [
        `neigh replace ${gateway} lladdr ${peer.mac} dev ${deviceName} nud permanent`,
        `route replace ${podCidr} via ${gateway} dev ${deviceName} onlink`,
      ])),
    ],
    bridge: [
      ...gone.map((peer) => `fdb del ${peer.mac} dev ${deviceName} dst ${peer.address}`),
      ...come.map((peer) => `fdb replace ${peer.mac} dev ${deviceName} dst ${peer.address}`),
    ],
  }
}
