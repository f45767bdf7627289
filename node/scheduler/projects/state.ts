// Looks up what the scheduler must know of projects in its informers.
import type { Informers } from '../../client/informers.ts'
import { ingresses, persistentVolumeClaims, services } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import { servesHost } from '../../objects/pods/projects.ts'
import type { ProjectState } from '../types.ts'

const index = 'project'
const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? '']

/** Call it before the informers start. */
export function projectState(informers: Informers): ProjectState {
  const claims = informers.of(persistentVolumeClaims)
  const backends = informers.of(services)
  const routes = informers.of(ingresses)
  claims.addIndex(index, byNamespace)
  backends.addIndex(index, (service) => (servesHost(service) ? byNamespace(service) : []))
  routes.addIndex(index, byNamespace)
  return {
    claimsIn: (namespace) => claims.cache.byIndex(index, namespace),
    hasHost: (namespace) => [backends, routes].some(({ cache }) => cache.countByIndex(index, namespace) > 0),
  }
}
