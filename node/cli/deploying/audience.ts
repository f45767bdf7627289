// Says who can reach a published port, or a host that has a limit. Pure.
import { privateRanges } from '../../../protocol/base/address-ranges.ts'
import { hostOf, isIn, isIpv4, isPublic } from '../../../protocol/paths/endpoints.ts'
import type { PublishedPort } from '../../deploy/convert/types.ts'
import type { Node, Service } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { withoutGuests } from '../../objects/guest-nodes.ts'
import { outerAddress } from '../../objects/node-address.ts'
import {
  allowlistAnnotation,
  allowsSite,
  interfaceAddresses,
  isGlobalIpv6,
  lanOf,
  noClients,
} from '../../objects/services/allowed-clients.ts'
import { sourceRangesOf } from '../../objects/services/load-balancer.ts'
import { publicAddressAnnotation } from '../../public-dns/model/status.ts'

/** Who can reach a port. */
export interface Audience {
  /** Completes "port 80 is open to". */
  readonly text: string
  readonly isWarning: boolean
}

/** The Nodes of the cluster, and those that run the service. Both are empty if the user may not list them. */
export interface Placement {
  readonly all: readonly Node[]
  readonly running: readonly Node[]
}

const maxNames = 3
const remedy = 'To limit it, set x-shoal.allow to `site` or to address ranges'

const note = (text: string): Audience => ({ text, isWarning: false })
const warning = (text: string): Audience => ({ text, isWarning: true })
const isEverybody = (range: string): boolean => range.endsWith('/0')
const isPublicIpv4 = (address: string): boolean => isIpv4(address) && isPublic(address)

function namesOf(nodes: readonly Node[]): string {
  const names = nodes.slice(0, maxNames).map(({ metadata }) => metadata.name)
  return names.join(', ') + (nodes.length > maxNames ? ` and ${nodes.length - maxNames} more` : '')
}

function isPublicNode(node: Node): boolean {
  const addresses = [outerAddress(node) ?? '', ...interfaceAddresses(node).map(hostOf)]
  return addresses.some(isPublicIpv4) || node.metadata.annotations?.[publicAddressAnnotation] !== undefined
}

function everybodyAt(nodes: readonly Node[]): Audience {
  if (nodes.length === 0) return warning(`everyone who can reach a node, which may be the Internet. ${remedy}`)
  const servers = nodes.filter(isPublicNode)
  if (servers.length > 0) return warning(`the Internet, through ${namesOf(servers)}. ${remedy}`)
  const lan = `the LAN of ${namesOf(nodes)}`
  if (!nodes.flatMap(interfaceAddresses).some(isGlobalIpv6))
    return note(`${lan}, and to any other client that can reach it`)
  return warning(`${lan}, and to the Internet over IPv6 unless your router blocks that. ${remedy}`)
}

function limitedTo(metadata: ObjectMeta, listed: readonly string[], { all, running }: Placement): Audience {
  const ranges = listed.filter((range) => range !== noClients)
  const lan = [...new Set(running.flatMap(lanOf))]
  const site = running.length === 0 ? 'its site' : `the LAN of ${namesOf(running)} (${lan.join(', ') || 'none'})`
  const hasSite = allowsSite(metadata)
  const text = `${[...(hasSite ? [site] : []), ...ranges].join(', ') || noClients} only`
  const older = withoutGuests(all).filter((node) => interfaceAddresses(node).length === 0)
  if (older.length > 0)
    return warning(`${text}, and may stay closed on ${namesOf(older)} until you run \`shoal upgrade\``)
  const isMisplaced = hasSite && running.length > 0 && lan.length === 0
  return isMisplaced ? warning(`${text}. Choose a node in your LAN with deploy.placement.constraints`) : note(text)
}

/** `service` opens the port, as the cluster has it now. A host port has none. */
export function audienceOf({ address }: PublishedPort, service: Service | undefined, placement: Placement): Audience {
  if (address !== undefined) {
    if (address.startsWith('127.') || address === '::1') return note('its own node only')
    const isGlobal = isPublicIpv4(address) || isGlobalIpv6(address)
    return isGlobal ? warning(`the Internet, at ${address}. ${remedy}`) : note(`everyone who can reach ${address}`)
  }
  if (service === undefined) return everybodyAt(placement.running)
  if (service.spec?.type === 'NodePort') return everybodyAt(placement.all)
  const ranges = sourceRangesOf(service)
  const isLimited = (ranges.length > 0 || allowsSite(service.metadata)) && !ranges.some(isEverybody)
  return isLimited ? limitedTo(service.metadata, ranges, placement) : everybodyAt(withoutGuests(placement.all))
}

/** Who can reach the hosts of an Ingress. Undefined if everybody can, which is what a host is for. */
export function hostAudienceOf(metadata: ObjectMeta, placement: Placement): Audience | undefined {
  const ranges = metadata.annotations?.[allowlistAnnotation]?.split(',')
  return ranges === undefined || ranges.some(isEverybody) ? undefined : limitedTo(metadata, ranges, placement)
}

/** The address of a node in its LAN. */
export function lanAddressOf(node: Node | undefined): string | undefined {
  const addresses = [outerAddress(node) ?? '', ...interfaceAddresses(node).map(hostOf)]
  return addresses.find((address) => isIn(address, privateRanges))
}
