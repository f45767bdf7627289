// The kinds that the daemon's own parts read and write, each with its TypeScript type: the key to the typed client.
// Names only; what a kind means is declared in node/resources.
import type {
  ConfigMap, Endpoints, Event, Namespace, Node, PersistentVolume, PersistentVolumeClaim, Pod, ReplicationController, ResourceQuota, Secret, Service, ServiceAccount,
} from '../objects/generated/core-v1.ts'
import type { ControllerRevision, DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../objects/generated/apps-v1.ts'
import type { CronJob, Job } from '../objects/generated/batch-v1.ts'
import type { APIService } from '../objects/generated/apiregistration-v1.ts'
import type { CustomResourceDefinition } from '../objects/generated/apiextensions-v1.ts'
import type { HorizontalPodAutoscaler } from '../objects/generated/autoscaling-v2.ts'
import type { TokenReview } from '../objects/generated/authentication-v1.ts'
import type { SubjectAccessReview } from '../objects/generated/authorization-v1.ts'
import type { CertificateSigningRequest } from '../objects/generated/certificates-v1.ts'
import type { FlowSchema, PriorityLevelConfiguration } from '../objects/generated/flowcontrol-v1.ts'
import type { Lease } from '../objects/generated/coordination-v1.ts'
import type { EndpointSlice } from '../objects/generated/discovery-v1.ts'
import type { PodDisruptionBudget } from '../objects/generated/policy-v1.ts'
import type { Ingress, IngressClass, IPAddress, NetworkPolicy, ServiceCIDR } from '../objects/generated/networking-v1.ts'
import type { DeviceClass, ResourceClaim, ResourceClaimTemplate, ResourceSlice } from '../objects/generated/resource-v1.ts'
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../objects/generated/rbac-v1.ts'
import type { CSIDriver, CSINode, CSIStorageCapacity, StorageClass, VolumeAttachment, VolumeAttributesClass } from '../objects/generated/storage-v1.ts'
import type { VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent } from '../objects/volumes/snapshots.ts'
import type { AddressPool } from '../objects/services/address-pool.ts'
import type { ApiObject } from './types.ts'

/** Where a kind is found in the API. `T` is the type of its objects. */
export interface ResourceType<T extends ApiObject = ApiObject> {
  /** Empty for the core group. */
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly kind: string
  readonly namespaced: boolean
  /** Carries T for the type checker; never there at run time. */
  readonly objectType?: (object: T) => void
}

/** Declares a kind of objects of type T. */
export function resourceType<T extends ApiObject>(group: string, version: string, resource: string, kind: string, namespaced: boolean): ResourceType<T> {
  return { group, version, resource, kind, namespaced }
}

/** `apps/v1`, or `v1` for the core group. */
export function groupVersion(type: { readonly group: string; readonly version: string }): string {
  return type.group === '' ? type.version : `${type.group}/${type.version}`
}

export const namespaces = resourceType<Namespace>('', 'v1', 'namespaces', 'Namespace', false)
export const nodes = resourceType<Node>('', 'v1', 'nodes', 'Node', false)
export const pods = resourceType<Pod>('', 'v1', 'pods', 'Pod', true)
export const services = resourceType<Service>('', 'v1', 'services', 'Service', true)
export const endpoints = resourceType<Endpoints>('', 'v1', 'endpoints', 'Endpoints', true)
export const configMaps = resourceType<ConfigMap>('', 'v1', 'configmaps', 'ConfigMap', true)
export const replicationControllers = resourceType<ReplicationController>('', 'v1', 'replicationcontrollers', 'ReplicationController', true)
export const secrets = resourceType<Secret>('', 'v1', 'secrets', 'Secret', true)
export const serviceAccounts = resourceType<ServiceAccount>('', 'v1', 'serviceaccounts', 'ServiceAccount', true)
export const resourceQuotas = resourceType<ResourceQuota>('', 'v1', 'resourcequotas', 'ResourceQuota', true)
export const persistentVolumes = resourceType<PersistentVolume>('', 'v1', 'persistentvolumes', 'PersistentVolume', false)
export const persistentVolumeClaims = resourceType<PersistentVolumeClaim>('', 'v1', 'persistentvolumeclaims', 'PersistentVolumeClaim', true)
export const events = resourceType<Event>('', 'v1', 'events', 'Event', true)
export const endpointSlices = resourceType<EndpointSlice>('discovery.k8s.io', 'v1', 'endpointslices', 'EndpointSlice', true)
export const deployments = resourceType<Deployment>('apps', 'v1', 'deployments', 'Deployment', true)
export const replicaSets = resourceType<ReplicaSet>('apps', 'v1', 'replicasets', 'ReplicaSet', true)
export const statefulSets = resourceType<StatefulSet>('apps', 'v1', 'statefulsets', 'StatefulSet', true)
export const daemonSets = resourceType<DaemonSet>('apps', 'v1', 'daemonsets', 'DaemonSet', true)
export const controllerRevisions = resourceType<ControllerRevision>('apps', 'v1', 'controllerrevisions', 'ControllerRevision', true)
export const jobs = resourceType<Job>('batch', 'v1', 'jobs', 'Job', true)
export const cronJobs = resourceType<CronJob>('batch', 'v1', 'cronjobs', 'CronJob', true)
export const podDisruptionBudgets = resourceType<PodDisruptionBudget>('policy', 'v1', 'poddisruptionbudgets', 'PodDisruptionBudget', true)
export const horizontalPodAutoscalers = resourceType<HorizontalPodAutoscaler>('autoscaling', 'v2', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler', true)
export const apiServices = resourceType<APIService>('apiregistration.k8s.io', 'v1', 'apiservices', 'APIService', false)
export const flowSchemas = resourceType<FlowSchema>('flowcontrol.apiserver.k8s.io', 'v1', 'flowschemas', 'FlowSchema', false)
export const priorityLevelConfigurations = resourceType<PriorityLevelConfiguration>('flowcontrol.apiserver.k8s.io', 'v1', 'prioritylevelconfigurations', 'PriorityLevelConfiguration', false)
export const certificateSigningRequests = resourceType<CertificateSigningRequest>('certificates.k8s.io', 'v1', 'certificatesigningrequests', 'CertificateSigningRequest', false)
export const leases = resourceType<Lease>('coordination.k8s.io', 'v1', 'leases', 'Lease', true)
export const storageClasses = resourceType<StorageClass>('storage.k8s.io', 'v1', 'storageclasses', 'StorageClass', false)
export const volumeAttachments = resourceType<VolumeAttachment>('storage.k8s.io', 'v1', 'volumeattachments', 'VolumeAttachment', false)
export const volumeAttributesClasses = resourceType<VolumeAttributesClass>('storage.k8s.io', 'v1', 'volumeattributesclasses', 'VolumeAttributesClass', false)
export const csiDrivers = resourceType<CSIDriver>('storage.k8s.io', 'v1', 'csidrivers', 'CSIDriver', false)
export const csiNodes = resourceType<CSINode>('storage.k8s.io', 'v1', 'csinodes', 'CSINode', false)
export const csiStorageCapacities = resourceType<CSIStorageCapacity>('storage.k8s.io', 'v1', 'csistoragecapacities', 'CSIStorageCapacity', true)
export const deviceClasses = resourceType<DeviceClass>('resource.k8s.io', 'v1', 'deviceclasses', 'DeviceClass', false)
export const resourceClaims = resourceType<ResourceClaim>('resource.k8s.io', 'v1', 'resourceclaims', 'ResourceClaim', true)
export const resourceClaimTemplates = resourceType<ResourceClaimTemplate>('resource.k8s.io', 'v1', 'resourceclaimtemplates', 'ResourceClaimTemplate', true)
export const resourceSlices = resourceType<ResourceSlice>('resource.k8s.io', 'v1', 'resourceslices', 'ResourceSlice', false)
export const ingresses = resourceType<Ingress>('networking.k8s.io', 'v1', 'ingresses', 'Ingress', true)
export const ingressClasses = resourceType<IngressClass>('networking.k8s.io', 'v1', 'ingressclasses', 'IngressClass', false)
export const networkPolicies = resourceType<NetworkPolicy>('networking.k8s.io', 'v1', 'networkpolicies', 'NetworkPolicy', true)
export const serviceCidrs = resourceType<ServiceCIDR>('networking.k8s.io', 'v1', 'servicecidrs', 'ServiceCIDR', false)
export const ipAddresses = resourceType<IPAddress>('networking.k8s.io', 'v1', 'ipaddresses', 'IPAddress', false)
export const addressPools = resourceType<AddressPool>('shoal.dev', 'v1alpha1', 'addresspools', 'AddressPool', false)
export const customResourceDefinitions = resourceType<CustomResourceDefinition>('apiextensions.k8s.io', 'v1', 'customresourcedefinitions', 'CustomResourceDefinition', false)
export const clusterRoleBindings = resourceType<ClusterRoleBinding>('rbac.authorization.k8s.io', 'v1', 'clusterrolebindings', 'ClusterRoleBinding', false)
export const roles = resourceType<Role>('rbac.authorization.k8s.io', 'v1', 'roles', 'Role', true)
export const roleBindings = resourceType<RoleBinding>('rbac.authorization.k8s.io', 'v1', 'rolebindings', 'RoleBinding', true)
export const clusterRoles = resourceType<ClusterRole>('rbac.authorization.k8s.io', 'v1', 'clusterroles', 'ClusterRole', false)
export const tokenReviews = resourceType<TokenReview>('authentication.k8s.io', 'v1', 'tokenreviews', 'TokenReview', false)
export const subjectAccessReviews = resourceType<SubjectAccessReview>('authorization.k8s.io', 'v1', 'subjectaccessreviews', 'SubjectAccessReview', false)
export const volumeSnapshots = resourceType<VolumeSnapshot>('snapshot.storage.k8s.io', 'v1', 'volumesnapshots', 'VolumeSnapshot', true)
export const volumeSnapshotContents = resourceType<VolumeSnapshotContent>('snapshot.storage.k8s.io', 'v1', 'volumesnapshotcontents', 'VolumeSnapshotContent', false)
export const volumeSnapshotClasses = resourceType<VolumeSnapshotClass>('snapshot.storage.k8s.io', 'v1', 'volumesnapshotclasses', 'VolumeSnapshotClass', false)
