// The resources of a Pod that is still plain JSON, as the API server has it, in the type that totals.ts and quality.ts
// compute with.
import { has, objectIn, objectsIn, stringIn } from '../access.ts'
import type { Container, ContainerStatus, Pod, PodSpec, PodStatus, ResourceRequirements } from '../generated/core-v1.ts'
import type { JsonObject } from '../json.ts'
import type { JsonOf } from '../typed-json.ts'
import type { ResourceList } from './totals.ts'

const listOutline = (list: JsonObject): ResourceList =>
  Object.fromEntries(Object.entries(list).map(([name, amount]) => [name, String(amount)]))

function resourcesOutline(holder: JsonObject): ResourceRequirements | undefined {
  if (!has(holder, 'resources')) return undefined
  return {
    requests: listOutline(objectIn(holder, 'resources', 'requests')),
    limits: listOutline(objectIn(holder, 'resources', 'limits')),
  }
}

const containerOutline = (container: JsonOf<Container>): Container => ({
  name: stringIn(container, 'name'),
  restartPolicy: stringIn(container, 'restartPolicy'),
  resources: resourcesOutline(container),
})

/** Of a spec, what says how much it needs. */
export const specOutline = (spec: JsonOf<PodSpec>): PodSpec => ({
  containers: objectsIn(spec, 'containers').map(containerOutline),
  initContainers: objectsIn(spec, 'initContainers').map(containerOutline),
  resources: resourcesOutline(spec),
  overhead: listOutline(objectIn(spec, 'overhead')),
})

const reportOutline = (report: JsonOf<ContainerStatus>): ContainerStatus => ({
  name: stringIn(report, 'name'),
  image: '',
  imageID: '',
  ready: false,
  restartCount: 0,
  resources: resourcesOutline(report),
  allocatedResources: listOutline(objectIn(report, 'allocatedResources')),
})

const statusOutline = (status: JsonOf<PodStatus>): PodStatus => ({
  conditions: objectsIn(status, 'conditions').map((one) => ({
    type: stringIn(one, 'type'),
    status: stringIn(one, 'status'),
    reason: stringIn(one, 'reason'),
  })),
  containerStatuses: objectsIn(status, 'containerStatuses').map(reportOutline),
  initContainerStatuses: objectsIn(status, 'initContainerStatuses').map(reportOutline),
  resources: resourcesOutline(status),
  allocatedResources: listOutline(objectIn(status, 'allocatedResources')),
})

/** Of a Pod, what says how much it needs and how much it has been granted. */
export const podOutline = (pod: JsonOf<Pod>): Pick<Pod, 'spec' | 'status'> => ({
  spec: specOutline(objectIn(pod, 'spec')),
  status: statusOutline(objectIn(pod, 'status')),
})
