// Which endpoints the requests to a Service prefer. Pure.
import type { Service } from '../generated/core-v1.ts'
import { isOfProject } from '../pods/projects.ts'

/** On a Service: `Disabled` asks for no preference. Kubernetes' `Auto` has no effect here. */
export const topologyAnnotation = 'service.kubernetes.io/topology-mode'

/**
 * What the Service says, or for a project its own site. Its own machine would be too narrow a default: behind one
 * entrance, a single replica would get all requests.
 */
export function trafficDistributionOf(service: Service): string | undefined {
  const isDisabled = service.metadata.annotations?.[topologyAnnotation]?.toLowerCase() === 'disabled'
  return service.spec?.trafficDistribution ?? (isOfProject(service) && !isDisabled ? 'PreferSameZone' : undefined)
}
