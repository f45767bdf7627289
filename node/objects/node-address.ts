// Where a Node is: the address under which other machines reach it, and its zone.
import { isIn, isPublic } from '../../protocol/paths/endpoints.ts'
import type { Node } from './generated/core-v1.ts'
import { holdsState, isGuestNode, withoutGuests } from './guest-nodes.ts'

/** The first InternalIP of the Node's status; undefined while it has none. */
export const internalAddress = (node: Node | undefined): string | undefined => node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address

/** Names of all Nodes by that address; of those without one, the last is under the empty address. */
export const nodesByAddress = (nodes: readonly Node[]): ReadonlyMap<string, string> => new Map(nodes.map((node) => [internalAddress(node) ?? '', node.metadata.name ?? '']))

/** The failure domain that the Node says it is in. */
export const zoneOf = (node: Node | undefined): string | undefined => node?.metadata.labels?.[zoneLabel]

export const zoneLabel = 'topology.kubernetes.io/zone'
/** On a Node: the zone that its kubelet has set last. If the label says another, people have set that, and it stays. */
export const zoneAnnotation = 'shoal.dev/zone'
/** On the Node of a machine in the tunnel: its addresses outside it with their prefixes, separated by commas. */
export const networksAnnotation = 'shoal.dev/networks'

/** The first ExternalIP, which only Nodes in the tunnel have; else the InternalIP. */
export const outerAddress = (node: Node | undefined): string | undefined => node?.status?.addresses?.find(({ type }) => type === 'ExternalIP')?.address ?? internalAddress(node)

/** Names of the Nodes that cannot announce an address, because it belongs to the network of others; none if it belongs to nobody's. */
export function strangersTo(address: string, nodes: readonly Node[]): readonly string[] {
  const isAtHome = (node: Node): boolean => isIn(address, node.metadata.annotations?.[networksAnnotation]?.split(',') ?? [])
  return withoutGuests(nodes).some(isAtHome) ? nodes.filter((node) => !isAtHome(node)).map(({ metadata }) => metadata.name ?? '') : []
}

/** Whether a Node in the tunnel is reached from the Internet. */
export const isOnInternet = (node: Node): boolean => outerAddress(node) !== internalAddress(node) && isPublic(outerAddress(node) ?? '')

/** Where a machine stands. */
export interface Place {
  readonly name: string | undefined
  readonly isGuest: boolean
  readonly isPublic: boolean
  readonly site: string | undefined
}

/** The place of a Node. The site that its kubelet has found comes first: people may label one home as several zones. */
export function placeOf(node: Node): Place {
  const { name, annotations } = node.metadata
  const site = annotations?.[zoneAnnotation] ?? zoneOf(node)
  return { name, site, isGuest: isGuestNode(node), isPublic: isOnInternet(node) }
}

/**
 * The name of the only public machine, if all others stand behind one line: they cannot tell its death from the loss
 * of that line. Guests do not count, since they neither vote nor serve visitors.
 */
export function lonePublicMachine(nodes: readonly Node[]): string | undefined {
  const trusted = nodes.map(placeOf).filter(({ isGuest }) => !isGuest)
  const [server, ...moreServers] = trusted.filter(({ isPublic }) => isPublic)
  const sites = new Set(trusted.filter(({ isPublic }) => !isPublic).flatMap(({ site }) => site ?? []))
  return moreServers.length === 0 && sites.size <= 1 ? server?.name : undefined
}

/** Followers add their addresses to a list only up to this length: it stands in every Ingress and Gateway, and goes into DNS. */
const listedAddressesMost = 32

const addressesOf = (nodes: readonly Node[]): readonly string[] => [...new Set(nodes.flatMap((node) => outerAddress(node) ?? []))].sort()

/**
 * The addresses of the nodes that are Ready and serve whoever comes from outside, in a fixed order. If some are public, those of homes are
 * left out; in a large cluster also most of those that do not hold the state.
 */
export function readyAddresses(nodes: readonly Node[]): readonly string[] {
  const full = withoutGuests(nodes)
  const ready = (full.some(isOnInternet) ? full.filter(isOnInternet) : full).filter((node) => node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true)
  const ofHolders = addressesOf(ready.filter(({ metadata }) => holdsState(metadata.labels)))
  const others = addressesOf(ready).filter((address) => !ofHolders.includes(address))
  return [...ofHolders, ...others.slice(0, Math.max(0, listedAddressesMost - ofHolders.length))].sort()
}
