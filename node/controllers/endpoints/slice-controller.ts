// Keeps the EndpointSlices of every Service that selects Pods. It manages only slices that carry its own label;
// slices made by people are left alone.
import type { WorkResult } from '../../base/work-queue.ts'
import { together } from '../../client/informer.ts'
import { nodes as nodeType, pods as podType, services as serviceType } from '../../client/resource-types.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { hasDerivedEndpoints } from '../../objects/services/pod-addresses.ts'
import { SliceWriter } from './slice-writer.ts'
import { managedBy, planSlices } from './slices.ts'
import { podsOfService, watchServicesAndPods } from './watch.ts'

/** The EndpointSlice controller. */
export function endpointSliceController(deps: ControllerDeps): Controller {
  const services = deps.informers.of(serviceType)
  const pods = deps.informers.of(podType)
  const nodes = deps.informers.of(nodeType)
  const writer = new SliceWriter(deps, managedBy)

  const reconcile = async (key: string): Promise<WorkResult> => {
    const service = services.cache.get(key)
    // Of a Service that is gone the garbage collector would remove them too, later.
    if (service === undefined) await writer.carryOut({ create: [], update: [], delete: writer.of(key) })
    if (service === undefined || !hasDerivedEndpoints(service) || service.metadata.deletionTimestamp !== undefined) return settled
    await writer.carryOut(planSlices({ service, pods: podsOfService(service, pods), node: (name) => nodes.cache.get(name), slices: writer.of(key) }))
    return settled
  }

  const watch = (sink: KeySink): (() => void) => together(watchServicesAndPods(services, pods, sink), writer.watch(sink))
  return { name: 'endpointslice', watch, reconcile }
}
