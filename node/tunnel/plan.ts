// What the device and the routing table must say so that traffic takes the chosen paths, and the commands that lead
// there. Pure. WireGuard's allowed IPs decide both where a packet goes and from whom it is taken: so no machine can
// send with another one's addresses, but for a relay with those of the machines that it relays for. In a large cluster
// the hub has all addresses that no entry has.
import {
  addressIpv6Of,
  addressOf,
  linkAddressOf,
  linkRangeOf,
  machineNetworkIpv6,
  ownRangeOf,
} from '../../protocol/paths/addresses.ts'
import { safeMtu } from '../../protocol/paths/limits.ts'
import { type MachineId, noRelay } from '../../protocol/paths/types.ts'
import { podNetworkIpv6, podRangeIpv6 } from '../objects/services/ip-families.ts'
import { refusalMetric, routeMetric } from './limits.ts'
import { deviceName, type TunnelSettings } from './types.ts'

/** Another machine. */
export interface Machine {
  readonly id: MachineId
  readonly key: string
  readonly podCidr: string | undefined
}

/** Another machine, and the path to it. */
export interface Destination extends Machine {
  readonly relay: MachineId
  readonly mtu: number
  /** It also takes the traffic for all machines to which there is no path. */
  readonly isHub?: boolean
}

/** This machine's end. */
export type OwnEnd = Pick<TunnelSettings, 'range' | 'pods' | 'hasIpv6'> & { readonly id: MachineId }

/** Allowed IPs, sorted, by the key of the peer. */
export type AllowedIps = ReadonlyMap<string, readonly string[]>

/** What is to be done to a peer's entry beside its allowed IPs: it is made anew, with this endpoint or none. */
export type Resets = ReadonlyMap<string, string | undefined>

const isIpv6 = (network: string): boolean => network.includes(':')

/** The addresses of a machine and of its Pods. */
export function networksOf({ range, hasIpv6 }: OwnEnd, { id, podCidr }: Machine): readonly string[] {
  const pods = podCidr === undefined ? [] : [podCidr, podRangeIpv6(podCidr) ?? []].flat()
  const all = [`${addressOf(range, id)}/32`, `${addressIpv6Of(id)}/128`, ...pods]
  return all.filter((network) => hasIpv6 || !isIpv6(network))
}

/** The addresses of all machines and Pods. The longest prefix wins, so they yield to those of a path. */
const allNetworks = ({ range, pods, hasIpv6 }: OwnEnd): readonly string[] => [
  ownRangeOf(range),
  pods,
  ...(hasIpv6 ? [machineNetworkIpv6, podNetworkIpv6] : []),
]

/**
 * Entries that send nothing and have no timers. They let a machine in that begins a link, also where no hub is reached.
 */
export function restingIps({ range }: OwnEnd, machines: readonly Omit<Machine, 'podCidr'>[]): AllowedIps {
  return new Map(machines.map(({ id, key }) => [key, [`${linkAddressOf(range, id)}/32`]]))
}

/** A machine's link address always belongs to its own entry; the rest to that of its relay, if it has one. */
export function allowedIps(own: OwnEnd, destinations: readonly Destination[]): AllowedIps {
  const ids = new Set(destinations.map(({ id }) => id))
  const byLink = Map.groupBy(destinations, ({ id, relay }) => (relay !== noRelay && ids.has(relay) ? relay : id))
  return new Map(
    destinations.map(({ id, key, isHub = false }) => {
      const carried = (byLink.get(id) ?? []).flatMap((destination) => networksOf(own, destination))
      return [key, [`${linkAddressOf(own.range, id)}/32`, ...carried, ...(isHub ? allNetworks(own) : [])].sort()]
    }),
  )
}

/** Arguments of `wg set`; none if nothing changes. */
export function deviceChange(before: AllowedIps, after: AllowedIps, resets: Resets): readonly string[] {
  const gone = [...before.keys()].filter((key) => !after.has(key)).flatMap((key) => ['peer', key, 'remove'])
  const mayDiffer = [...after].filter(([key, allowed]) => resets.has(key) || before.get(key) !== allowed)
  const changed = mayDiffer.flatMap(([key, allowed]) => {
    const entry = ['peer', key, 'allowed-ips', allowed.join()]
    if (!resets.has(key)) return before.get(key)?.join() === allowed.join() ? [] : entry
    // Only a new entry may begin a handshake at once.
    const endpoint = resets.get(key)
    return ['peer', key, 'remove', ...entry, ...(endpoint === undefined ? [] : ['endpoint', endpoint])]
  })
  return [...gone, ...changed]
}

/** The MTU of each route into the tunnel. IPv6 has none below 1,280. */
export function routesOf(own: OwnEnd, destinations: readonly Destination[]): ReadonlyMap<string, number> {
  const routes = (networks: readonly string[], mtu: number): readonly (readonly [string, number])[] =>
    networks.map((network) => [network, isIpv6(network) ? Math.max(mtu, safeMtu) : mtu])
  return new Map(
    destinations.flatMap((destination) => [
      ...routes(networksOf(own, destination), destination.mtu),
      ...routes(destination.isHub === true ? allNetworks(own) : [], Math.min(destination.mtu, safeMtu)),
    ]),
  )
}

/** Lines for `ip -batch`. */
export function routeChange(
  own: OwnEnd,
  before: ReadonlyMap<string, number>,
  after: ReadonlyMap<string, number>,
): readonly string[] {
  const route = (network: string): string => `${network} dev ${deviceName} metric ${routeMetric}`
  const source = (network: string): string => (isIpv6(network) ? '' : ` src ${addressOf(own.range, own.id)}`)
  const gone = [...before.keys()].filter((network) => !after.has(network))
  const changed = [...after].filter(([network, mtu]) => before.get(network) !== mtu)
  return [
    ...gone.map((network) => `route del ${route(network)}`),
    ...changed.map(([network, mtu]) => `route replace ${route(network)}${source(network)} mtu ${mtu}`),
  ]
}

/** What must never take the default route, where it would travel in clear: also not while the device is gone. */
export const guardedRanges = ({ range, pods, hasIpv6 }: Omit<OwnEnd, 'id'>): readonly string[] => [
  range,
  pods,
  ...(hasIpv6 ? [machineNetworkIpv6, podNetworkIpv6] : []),
]

/** Lines for `ip -batch`. systemd-networkd removes the routes of other programs, except those of this protocol. */
export const guardLines = (own: OwnEnd): readonly string[] =>
  guardedRanges(own).map((network) => `route replace unreachable ${network} metric ${refusalMetric} proto kernel`)

/** The device's addresses, as `ownEndLines` gives them. */
export const ownAddresses = ({ range, id, hasIpv6 }: OwnEnd): readonly string[] => [
  addressOf(range, id),
  linkAddressOf(range, id),
  ...(hasIpv6 ? [addressIpv6Of(id)] : []),
]

/** Lines for `ip -batch` that give the device its addresses. Masquerading takes the first one. */
export function ownEndLines(own: OwnEnd, mtu: number): readonly string[] {
  const { range, id, hasIpv6 } = own
  return [
    `link set ${deviceName} mtu ${mtu} up`,
    `addr replace ${addressOf(range, id)}/32 dev ${deviceName}`,
    `addr replace ${linkAddressOf(range, id)}/32 dev ${deviceName} scope link`,
    ...(hasIpv6 ? [`addr replace ${addressIpv6Of(id)}/128 dev ${deviceName} nodad`] : []),
    `route replace ${linkRangeOf(range)} dev ${deviceName}`,
  ]
}
