// The ClusterRole of a project's users. Unlike `edit` it aggregates nothing, so it allows only writes whose effects
// admission checks (node/objects/team/needs.ts): no custom resources, device claims, proxies or tokens.
import { imagesResource } from '../objects/images/reference.ts'
import type { JsonObject } from '../objects/json.ts'
import { projectRole } from '../objects/team/grants.ts'

const read = ['get', 'list', 'watch']
const write = [...read, 'create', 'update', 'patch', 'delete', 'deletecollection']

const rule = (verbs: readonly string[], group: string, resources: readonly string[]): JsonObject => ({
  verbs,
  apiGroups: [group],
  resources,
})

/** Every cluster has it. */
export const projectClusterRole: JsonObject = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name: projectRole, annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'true' } },
  rules: [
    rule(write, '', ['configmaps', 'persistentvolumeclaims', 'pods', 'secrets', 'services']),
    rule(write, 'apps', ['daemonsets', 'deployments', 'replicasets', 'statefulsets']),
    rule(write, 'autoscaling', ['horizontalpodautoscalers']),
    rule(write, 'batch', ['cronjobs', 'jobs']),
    rule(write, 'coordination.k8s.io', ['leases']),
    rule(write, 'networking.k8s.io', ['ingresses', 'networkpolicies']),
    rule(write, 'policy', ['poddisruptionbudgets']),
    rule(['get', 'update', 'patch'], 'apps', ['deployments/scale', 'replicasets/scale', 'statefulsets/scale']),
    rule(['get', 'create'], '', ['pods/attach', 'pods/eviction', 'pods/exec', 'pods/portforward']),
    rule(['get', 'create', 'update'], imagesResource.group, [imagesResource.resource]),
    rule(read, '', ['endpoints', 'events', 'limitranges', 'namespaces', 'pods/log']),
    rule(read, '', ['replicationcontrollers', 'resourcequotas', 'serviceaccounts']),
    rule(read, 'apps', ['controllerrevisions']),
    rule(read, 'discovery.k8s.io', ['endpointslices']),
    rule(read, 'events.k8s.io', ['events']),
    rule(read, 'metrics.k8s.io', ['pods']),
  ],
}
