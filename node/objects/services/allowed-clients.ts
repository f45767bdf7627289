// Limits a Service or an Ingress to the LAN of the site in which its Pods run. The annotation widens the object's
// source ranges, so a node or a cluster that does not know it admits fewer clients, never more. Pure.
import { privateRanges } from '../../../protocol/base/address-ranges.ts'
import { hostOf, isIn, isIpv4, isPublic } from '../../../protocol/paths/endpoints.ts'
import { plainNetwork } from '../address-ranges.ts'
import type { Node } from '../generated/core-v1.ts'
import type { EndpointSlice } from '../generated/discovery-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'
import { placeOf } from '../node-address.ts'
import { endpointsIn } from './endpoints.ts'

/** With the value `true`, the LAN of the Pods' site is admitted in addition to the source ranges. */
export const allowSiteAnnotation = 'shoal.dev/allow-site'

/** The source range of an object that admits only its site: an empty list would admit everybody. */
export const noClients = '127.0.0.1/32'

/** The source ranges of an Ingress. */
export const allowlistAnnotation = 'nginx.ingress.kubernetes.io/allowlist-source-range'

/** With the value `true` on a NetworkPolicy, the `ipBlock`s of its ingress rules match no Pods. */
export const excludePodsAnnotation = 'shoal.dev/ip-blocks-exclude-pods'

/** On a Node: the IPv4 and IPv6 addresses of its interfaces with their prefixes, separated by commas. */
export const addressesAnnotation = 'shoal.dev/addresses'

/** Whether the object admits its site. */
export const allowsSite = ({ annotations }: ObjectMeta): boolean => annotations?.[allowSiteAnnotation] === 'true'

/** The addresses of a node, with their prefixes. None if it runs Shoal 0.2.0 or older. */
export function interfaceAddresses(node: Node | undefined): readonly string[] {
  const listed = node?.metadata.annotations?.[addressesAnnotation]?.split(',') ?? []
  return listed.filter((text) => plainNetwork(text) !== undefined)
}

/** Whether an address in its shortest form is in 2000::/3, which the Internet routes. */
export const isGlobalIpv6 = (address: string): boolean => /^[23][\da-f]{3}:/.test(address)

/** The networks of a node's LAN. A server shares its public networks with strangers, so those do not count. */
export function lanOf(node: Node | undefined): readonly string[] {
  const addresses = interfaceAddresses(node)
  const isServer = addresses.map(hostOf).some((host) => isIpv4(host) && isPublic(host))
  const isLocal = (host: string): boolean =>
    isIpv4(host) ? isIn(host, privateRanges) : !(isServer && isGlobalIpv6(host))
  const networks = addresses.filter((text) => isLocal(hostOf(text)) && !/\/(32|128)$/.test(text))
  return [...new Set(networks.flatMap((text) => plainNetwork(text) ?? []))]
}

/** What one node knows of the Nodes. */
export interface SiteView {
  readonly self: string
  readonly nodeOf?: ((name: string) => Node | undefined) | undefined
}

/** The LAN of this node if one of the endpoints is in its site. Otherwise none. */
export function siteRanges(slices: readonly EndpointSlice[], { self, nodeOf }: SiteView): readonly string[] {
  const own = nodeOf?.(self)
  if (own === undefined) return []
  const serving = slices.flatMap(endpointsIn).flatMap(({ nodeName = '' }) => nodeOf?.(nodeName) ?? [])
  return serving.some((node) => placeOf(node).site === placeOf(own).site) ? lanOf(own) : []
}
