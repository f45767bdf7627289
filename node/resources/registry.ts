// The list of the kinds that are served from declarations. To add a kind is to add its file and a line here.
// Custom resources are not in it: their declarations are objects of the cluster.
import { addressPools } from './networking/address-pool.ts'
import { apiServices } from './api-service.ts'
import { certificateSigningRequests } from './access/certificate-signing-request.ts'
import { clusterRoleBindings } from './access/cluster-role-binding.ts'
import { clusterRoles } from './access/cluster-role.ts'
import { configMaps } from './config-map.ts'
import { controllerRevisions } from './workloads/controller-revision.ts'
import { cronJobs } from './workloads/cron-job.ts'
import { csiDrivers } from './storage/csi-driver.ts'
import { csiNodes } from './storage/csi-node.ts'
import { csiStorageCapacities } from './storage/csi-storage-capacity.ts'
import { customResourceDefinitions } from './custom/custom-resource-definition.ts'
import { daemonSets } from './workloads/daemon-set.ts'
import { deployments } from './workloads/deployment.ts'
import { deviceClasses, resourceClaims, resourceClaimTemplates, resourceSlices } from './devices/kinds.ts'
import { endpoints } from './networking/endpoints.ts'
import { endpointSlices } from './networking/endpoint-slice.ts'
import { events, newEvents } from './events/event.ts'
import { jobs } from './workloads/job.ts'
import { firstHorizontalPodAutoscalers } from './workloads/horizontal-pod-autoscaler-v1.ts'
import { flowSchemas } from './sharing/flow-schema.ts'
import { horizontalPodAutoscalers } from './workloads/horizontal-pod-autoscaler.ts'
import { ingressClasses } from './networking/ingress-class.ts'
import { ingresses } from './networking/ingress.ts'
import { ipAddresses } from './networking/ip-address.ts'
import { leases } from './lease.ts'
import { limitRanges } from './sharing/limit-range.ts'
import { namespaces } from './namespace.ts'
import { networkPolicies } from './networking/network-policy.ts'
import { nodes } from './node.ts'
import { persistentVolumeClaims } from './storage/persistent-volume-claim.ts'
import { persistentVolumes } from './storage/persistent-volume.ts'
import { pods } from './pod/pod.ts'
import { podDisruptionBudgets } from './workloads/pod-disruption-budget.ts'
import { podTemplates } from './workloads/pod-template.ts'
import { priorityClasses } from './sharing/priority-class.ts'
import { priorityLevelConfigurations } from './sharing/priority-level-configuration.ts'
import { replicaSets } from './workloads/replica-set.ts'
import { replicationControllers } from './workloads/replication-controller.ts'
import { resourceQuotas } from './sharing/resource-quota.ts'
import { roleBindings } from './access/role-binding.ts'
import { roles } from './access/role.ts'
import { runtimeClasses } from './runtime-class.ts'
import { secrets } from './access/secret.ts'
import { serviceAccounts } from './access/service-account.ts'
import { serviceCidrs } from './networking/service-cidr.ts'
import { services } from './networking/service.ts'
import { statefulSets } from './workloads/stateful-set.ts'
import { storageClasses } from './storage/storage-class.ts'
import {
  mutatingAdmissionPolicies, mutatingAdmissionPolicyBindings, validatingAdmissionPolicies, validatingAdmissionPolicyBindings,
} from './admission/admission-policies.ts'
import { volumeAttachments } from './storage/volume-attachment.ts'
import { volumeAttributesClasses } from './storage/volume-attributes-class.ts'
import { mutatingWebhooks, validatingWebhooks } from './admission/webhook-configuration.ts'
import type { ResourceDefinition } from './types.ts'

/** All kinds, in the order in which discovery shows them. */
export const resources: readonly ResourceDefinition[] = [
  configMaps, endpoints, events, limitRanges, namespaces, nodes, persistentVolumeClaims, persistentVolumes, pods, podTemplates, replicationControllers, resourceQuotas, secrets, serviceAccounts, services,
  mutatingAdmissionPolicies, mutatingAdmissionPolicyBindings, mutatingWebhooks, validatingAdmissionPolicies, validatingAdmissionPolicyBindings, validatingWebhooks,
  customResourceDefinitions,
  controllerRevisions, daemonSets, deployments, replicaSets, statefulSets,
  cronJobs, jobs,
  horizontalPodAutoscalers, firstHorizontalPodAutoscalers,
  certificateSigningRequests,
  apiServices,
  flowSchemas, priorityLevelConfigurations,
  leases,
  endpointSlices,
  newEvents,
  runtimeClasses,
  podDisruptionBudgets,
  ingressClasses, ingresses, ipAddresses, networkPolicies, serviceCidrs,
  clusterRoleBindings, clusterRoles, roleBindings, roles,
  deviceClasses, resourceClaims, resourceClaimTemplates, resourceSlices,
  priorityClasses,
  csiDrivers, csiNodes, csiStorageCapacities, storageClasses, volumeAttachments, volumeAttributesClasses,
  addressPools,
]

const byName = new Map(resources.map((definition) => [`${definition.group}/${definition.version}/${definition.resource}`, definition]))
const byKind = new Map(resources.map((definition) => [`${definition.group}/${definition.version}/${definition.kind}`, definition]))

/** The kind served under that resource name (`apps`, `v1`, `deployments`; the group is empty for core), or undefined. */
export const resourceByName = (group: string, version: string, resource: string): ResourceDefinition | undefined => byName.get(`${group}/${version}/${resource}`)

/** The kind of that name (`apps`, `v1`, `Deployment`), or undefined. */
export const resourceByKind = (group: string, version: string, kind: string): ResourceDefinition | undefined => byKind.get(`${group}/${version}/${kind}`)
