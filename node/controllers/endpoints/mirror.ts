// The EndpointSlices of Endpoints that people write for a Service without a selector, such as a database outside the cluster.
// The proxies and DNS read slices only. Pure. Source: Kubernetes concepts, EndpointSlices (EndpointSlice mirroring).
import { plainAddress } from '../../objects/address-ranges.ts'
import { serviceNameLabel } from '../../objects/services/endpoints.ts'
import type { EndpointAddress, Endpoints, Service } from '../../objects/generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { type Family, familyOf } from '../../objects/services/ip-families.ts'
import { controllerReference } from '../../objects/pods/owners.ts'
import { hasDerivedEndpoints, type ResolvedPort } from '../../objects/services/pod-addresses.ts'
import { distribute, keyOfGroup, type SliceGroup, type SlicesPlan } from './distribution.ts'
import { endpointsPerObject } from '../limits.ts'
import { managedByLabel } from './slices.ts'

export const mirroredBy = 'endpointslicemirroring-controller.k8s.io'
const skipLabel = 'endpointslice.kubernetes.io/skip-mirror'
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader'
/** Annotations that speak of the one object only. */
const ownAnnotations = new Set(['endpoints.kubernetes.io/last-change-trigger-time', 'kubectl.kubernetes.io/last-applied-configuration'])

/** Whether these Endpoints are somebody's list of addresses for the Service. */
export function isMirrored(service: Service | undefined, endpoints: Endpoints | undefined): endpoints is Endpoints {
  if (service === undefined || endpoints === undefined || endpoints.metadata.deletionTimestamp !== undefined) return false
  const { labels, annotations } = endpoints.metadata
  return service.spec?.type !== 'ExternalName' && !hasDerivedEndpoints(service) && labels?.[skipLabel] !== 'true' && annotations?.[leaderAnnotation] === undefined
}

/** The changes that make the slices say what the Endpoints say; without Endpoints to mirror there are none. */
export function planMirror(service: Service | undefined, endpoints: Endpoints | undefined, slices: readonly EndpointSlice[]): SlicesPlan {
  if (!isMirrored(service, endpoints)) return { create: [], update: [], delete: slices }
  const { name = '', namespace, labels, annotations = {} } = endpoints.metadata
  return distribute(groupsOf(endpoints), slices, {
    namespace, owner: controllerReference('v1', 'Endpoints', endpoints.metadata),
    labels: { ...labels, [serviceNameLabel]: name, [managedByLabel]: mirroredBy },
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !ownAnnotations.has(key))),
  })
}

function groupsOf(endpoints: Endpoints): Iterable<SliceGroup> {
  const groups = new Map<string, { readonly family: Family; readonly ports: readonly ResolvedPort[]; readonly endpoints: Endpoint[] }>()
  for (const subset of endpoints.subsets ?? []) {
    const ports = (subset.ports ?? []).map(({ name = '', protocol = 'TCP', port, appProtocol }): ResolvedPort => ({ name, protocol, port, appProtocol }))
    const all = [...(subset.addresses ?? []).map((address) => endpointOf(address, true)), ...(subset.notReadyAddresses ?? []).map((address) => endpointOf(address, false))]
    for (const endpoint of all.slice(0, endpointsPerObject)) {
      const family = familyOf(endpoint.addresses[0] ?? '')
      const key = keyOfGroup(family, ports)
      const group = groups.get(key) ?? { family, ports, endpoints: [] }
      group.endpoints.push(endpoint)
      groups.set(key, group)
    }
  }
  return groups.values()
}

/** A slice takes an address in its canonical form only. */
const endpointOf = ({ ip, hostname, nodeName, targetRef }: EndpointAddress, ready: boolean): Endpoint =>
  ({ addresses: [plainAddress(ip) ?? ip], conditions: { ready }, hostname, nodeName, targetRef })
