// The kinds that explanations read, each with its place in the API and its type. Browsers load this, and they have no
// typed client.
import type {
  Gateway,
  GatewayClass,
  GrpcRoute,
  HttpRoute,
  ListenerSet,
  ReferenceGrant,
  TransportRoute,
} from '../ingress/model/gateway/types.ts'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../objects/generated/apps-v1.ts'
import type { CronJob, Job } from '../objects/generated/batch-v1.ts'
import type {
  ConfigMap,
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from '../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../objects/generated/discovery-v1.ts'
import type { ObjectMeta } from '../objects/generated/meta-v1.ts'
import type { Ingress, IngressClass, NetworkPolicy } from '../objects/generated/networking-v1.ts'
import type { StorageClass } from '../objects/generated/storage-v1.ts'

/** An object of any kind. */
export interface Item {
  readonly metadata: ObjectMeta
}

/** A kind whose objects are of the type T. */
export interface Kind<T extends Item = Item> {
  readonly kind: string
  /** `/api/v1`, `/apis/apps/v1`. */
  readonly root: string
  readonly resource: string
  /** Carries T for the type checker; never there at run time. */
  readonly object?: T
}

/** What the routes of Gateway API have in common. */
export interface Route extends Pick<HttpRoute, 'metadata' | 'status'> {
  readonly kind?: string | undefined
  readonly spec: Pick<HttpRoute['spec'], 'parentRefs' | 'hostnames'> & {
    readonly rules?: readonly Pick<NonNullable<HttpRoute['spec']['rules']>[number], 'backendRefs'>[] | undefined
  }
}

const inGroup =
  (root: string) =>
  <T extends Item>(kind: string, resource: string): Kind<T> => ({ kind, root, resource })
const core = inGroup('/api/v1')
const apps = inGroup('/apis/apps/v1')
const batch = inGroup('/apis/batch/v1')
const networking = inGroup('/apis/networking.k8s.io/v1')
const gateway = inGroup('/apis/gateway.networking.k8s.io/v1')

export const kinds = {
  namespaces: core<Namespace>('Namespace', 'namespaces'),
  nodes: core<Node>('Node', 'nodes'),
  pods: core<Pod>('Pod', 'pods'),
  services: core<Service>('Service', 'services'),
  events: core<Event>('Event', 'events'),
  secrets: core<Secret>('Secret', 'secrets'),
  configMaps: core<ConfigMap>('ConfigMap', 'configmaps'),
  claims: core<PersistentVolumeClaim>('PersistentVolumeClaim', 'persistentvolumeclaims'),
  volumes: core<PersistentVolume>('PersistentVolume', 'persistentvolumes'),
  deployments: apps<Deployment>('Deployment', 'deployments'),
  replicaSets: apps<ReplicaSet>('ReplicaSet', 'replicasets'),
  statefulSets: apps<StatefulSet>('StatefulSet', 'statefulsets'),
  daemonSets: apps<DaemonSet>('DaemonSet', 'daemonsets'),
  jobs: batch<Job>('Job', 'jobs'),
  cronJobs: batch<CronJob>('CronJob', 'cronjobs'),
  ingresses: networking<Ingress>('Ingress', 'ingresses'),
  ingressClasses: networking<IngressClass>('IngressClass', 'ingressclasses'),
  policies: networking<NetworkPolicy>('NetworkPolicy', 'networkpolicies'),
  gatewayClasses: gateway<GatewayClass>('GatewayClass', 'gatewayclasses'),
  gateways: gateway<Gateway>('Gateway', 'gateways'),
  httpRoutes: gateway<HttpRoute>('HTTPRoute', 'httproutes'),
  grpcRoutes: gateway<GrpcRoute>('GRPCRoute', 'grpcroutes'),
  tlsRoutes: gateway<TransportRoute>('TLSRoute', 'tlsroutes'),
  tcpRoutes: gateway<TransportRoute>('TCPRoute', 'tcproutes'),
  udpRoutes: gateway<TransportRoute>('UDPRoute', 'udproutes'),
  listenerSets: gateway<ListenerSet>('ListenerSet', 'listenersets'),
  grants: inGroup('/apis/gateway.networking.k8s.io/v1beta1')<ReferenceGrant>('ReferenceGrant', 'referencegrants'),
  slices: inGroup('/apis/discovery.k8s.io/v1')<EndpointSlice>('EndpointSlice', 'endpointslices'),
  storageClasses: inGroup('/apis/storage.k8s.io/v1')<StorageClass>('StorageClass', 'storageclasses'),
} as const

/** The API group of a kind; empty for the core group. */
export const groupOf = ({ root }: Kind): string => (root.startsWith('/apis/') ? (root.split('/')[2] ?? '') : '')

/** As kubectl takes a kind without doubt: `configmaps`, `deployments.apps`. */
export const fullResource = (kind: Kind): string =>
  groupOf(kind) === '' ? kind.resource : `${kind.resource}.${groupOf(kind)}`
