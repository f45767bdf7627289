// What the status of a Pod says of its resources: what is allocated, and what is in force. Pure.
import type { Container, ContainerStatus, PodStatus, ResourceRequirements } from '../../objects/generated/core-v1.ts'
import { listOf, podTotals } from '../../objects/pods/totals.ts'
import { type PodView, specOf } from '../view.ts'

type Reported = Pick<ContainerStatus & PodStatus, 'allocatedResources' | 'resources'>

const allocatedOf = (requests: ResourceRequirements['requests'] = {}): Reported =>
  Object.keys(requests).length === 0 ? {} : { allocatedResources: requests }

/** Limits that a container only has from its Pod are not its own to report. */
function ownPart(
  { limits = {}, ...rest }: ResourceRequirements,
  allocated: ResourceRequirements,
): ResourceRequirements {
  const own = Object.entries(limits).filter(([name]) => allocated.limits?.[name] !== undefined)
  return own.length === 0 ? rest : { ...rest, limits: Object.fromEntries(own) }
}

/** Of a container. `resources` is there even if it is empty: by that the API knows that this kubelet can resize. */
export function containerSizeStatus({ resizeInProgress }: PodView, { name, resources = {} }: Container): Reported {
  const actuated = resizeInProgress?.actuated.containers[name]
  return {
    ...allocatedOf(resources.requests),
    resources: actuated === undefined ? resources : ownPart(actuated, resources),
  }
}

/** Of the Pod as a whole. */
export function podSizeStatus({ pod, resizeInProgress }: PodView): Reported {
  const spec = specOf(pod)
  const resources = resizeInProgress === undefined ? spec.resources : resizeInProgress.actuated.pod
  // Whoever counts the Pod adds its overhead to this.
  const requests = podTotals({ spec: { ...spec, overhead: undefined } }, 'requests')
  return { ...allocatedOf(listOf(requests)), ...(resources === undefined ? {} : { resources }) }
}
