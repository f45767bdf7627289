// Which EndpointSlices a Service should have, as changes to those that it has: one endpoint a Pod, grouped by family and by the
// numbers that the Service's ports have on the Pods. Pure. Source: Kubernetes concepts, EndpointSlices (labels, conditions).
import type { Node, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { Endpoint, EndpointHints, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { zoneOf } from '../../objects/node-address.ts'
import { controllerReference } from '../../objects/pods/owners.ts'
import { serviceNameLabel } from '../../objects/services/endpoints.ts'
import { familiesOf, type Family } from '../../objects/services/ip-families.ts'
import { isHeadless, type PodAddress, podAddresses, type ResolvedPort } from './addresses.ts'
import { distribute, keyOfGroup, type SliceGroup, type SlicesPlan } from './distribution.ts'

export const managedByLabel = 'endpointslice.kubernetes.io/managed-by'
export const managedBy = 'endpointslice-controller.k8s.io'
export const headlessLabel = 'service.kubernetes.io/headless'

export interface SlicesView {
  readonly service: Service
  readonly pods: readonly Pod[]
  /** For zones. */
  readonly node: (name: string) => Node | undefined
  /** The Service's slices that this controller manages. */
  readonly slices: readonly EndpointSlice[]
}

/** The changes that make the slices true. */
export function planSlices(view: SlicesView): SlicesPlan {
  const { namespace } = view.service.metadata
  return distribute(groupsOf(view), view.slices, { namespace, owner: controllerReference('v1', 'Service', view.service.metadata), labels: sliceLabels(view.service) })
}

/** Endpoints by family and ports. A family without any still has one slice, empty: the Service is known to have none. */
function groupsOf(view: SlicesView): Iterable<SliceGroup> {
  const groups = new Map<string, { readonly family: Family; readonly ports: readonly ResolvedPort[]; readonly endpoints: Endpoint[] }>()
  for (const family of familiesOf(view.service)) {
    const addresses = podAddresses(view.service, view.pods, family)
    if (addresses.length === 0) groups.set(keyOfGroup(family, []), { family, ports: [], endpoints: [] })
    for (const address of addresses) {
      const key = keyOfGroup(family, address.ports)
      const group = groups.get(key) ?? { family, ports: address.ports, endpoints: [] }
      group.endpoints.push(endpointOf(address, view.node, view.service.spec?.trafficDistribution))
      groups.set(key, group)
    }
  }
  return groups.values()
}

function sliceLabels(service: Service): { readonly [key: string]: string } {
  const { [headlessLabel]: _, ...own } = service.metadata.labels ?? {}
  const headless = isHeadless(service) ? { [headlessLabel]: '' } : {}
  return { ...own, ...headless, [serviceNameLabel]: service.metadata.name ?? '', [managedByLabel]: managedBy }
}

function endpointOf(address: PodAddress, node: (name: string) => Node | undefined, distribution: string | undefined): Endpoint {
  const zone = address.nodeName === undefined ? undefined : zoneOf(node(address.nodeName))
  const { ready, serving, terminating, nodeName, hostname, target } = address
  const hints = ready ? hintsOf(distribution, zone, nodeName) : undefined
  return { addresses: [address.address], conditions: { ready, serving, terminating }, hostname, nodeName, targetRef: target, zone, ...(hints && { hints }) }
}

/** For whom an endpoint is meant. Every distribution prefers the zone: that is where `PreferSameNode` goes if a Node has no endpoint. */
function hintsOf(distribution: string | undefined, zone: string | undefined, nodeName: string | undefined): EndpointHints | undefined {
  if (distribution === undefined) return undefined
  const forZones = zone === undefined ? undefined : { forZones: [{ name: zone }] }
  return distribution === 'PreferSameNode' && nodeName !== undefined ? { ...forZones, forNodes: [{ name: nodeName }] } : forZones
}
