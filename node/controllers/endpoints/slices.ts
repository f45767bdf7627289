// Which EndpointSlices a Service should have, as changes to those that it has: one endpoint a Pod, grouped by family and by the
// numbers that the Service's ports have on the Pods. Pure. Source: Kubernetes concepts, EndpointSlices (labels, conditions).
import type { Node, Pod, Service } from '../../objects/generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { controllerReference } from '../../objects/pods/owners.ts'
import { headlessLabel, managedBy, managedByLabel, serviceNameLabel } from '../../objects/services/endpoints.ts'
import { familiesOf, type Family } from '../../objects/services/ip-families.ts'
import { endpointOf, isHeadless, podAddresses, type ResolvedPort } from '../../objects/services/pod-addresses.ts'
import { trafficDistributionOf } from '../../objects/services/traffic.ts'
import { distribute, keyOfGroup, type SliceGroup, type SlicesPlan } from './distribution.ts'

export { headlessLabel, managedBy, managedByLabel }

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
      group.endpoints.push(endpointOf(address, view.node, trafficDistributionOf(view.service)))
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
