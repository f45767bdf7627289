// The shapes of API objects as far as the dashboard looks at them. Everything that a server may leave out is optional.
// Types only, and names of kinds with their paths; what the fields mean is in the Kubernetes API reference.
import type { ReportedFinding } from '../base/findings/finding.ts'

export interface Meta {
  readonly name: string
  readonly namespace?: string
  readonly uid: string
  readonly resourceVersion: string
  readonly creationTimestamp?: string
  readonly deletionTimestamp?: string
  readonly labels?: { readonly [key: string]: string }
  readonly annotations?: { readonly [key: string]: string }
  readonly ownerReferences?: readonly { readonly kind: string; readonly name: string; readonly uid?: string; readonly controller?: boolean }[]
}

export interface Item {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata: Meta
}

export interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime?: string | null
}

interface StateDetail {
  readonly reason?: string
  readonly message?: string
  readonly exitCode?: number
  readonly startedAt?: string | null
  readonly finishedAt?: string | null
}

export interface ContainerStatus {
  readonly name: string
  readonly ready: boolean
  readonly restartCount: number
  readonly image: string
  readonly state?: { readonly running?: StateDetail; readonly waiting?: StateDetail; readonly terminated?: StateDetail }
  readonly lastState?: { readonly terminated?: StateDetail }
}

interface PodTemplate {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: { readonly containers?: readonly { readonly name: string; readonly image: string }[] }
}

/** Of labels, as workloads have it. */
export interface Selector {
  readonly matchLabels?: { readonly [label: string]: string }
  readonly matchExpressions?: readonly { readonly key: string; readonly operator: string; readonly values?: readonly string[] }[]
}

export interface Container {
  readonly name: string
  readonly image: string
  readonly ports?: readonly { readonly containerPort: number; readonly protocol?: string }[]
  readonly resources?: { readonly limits?: { readonly [resource: string]: string } }
  /** `Always` makes a sidecar of an init container. */
  readonly restartPolicy?: string
}

export interface Pod extends Item {
  readonly spec?: {
    readonly nodeName?: string
    readonly containers: readonly Container[]
    readonly initContainers?: readonly Container[]
    readonly volumes?: readonly { readonly name: string; readonly persistentVolumeClaim?: { readonly claimName: string } }[]
  }
  readonly status?: {
    readonly phase?: string
    readonly reason?: string
    readonly message?: string
    readonly podIP?: string
    readonly conditions?: readonly Condition[]
    readonly containerStatuses?: readonly ContainerStatus[]
    readonly initContainerStatuses?: readonly ContainerStatus[]
  }
}

export interface Node extends Item {
  readonly spec?: { readonly unschedulable?: boolean }
  readonly status?: {
    readonly conditions?: readonly Condition[]
    readonly addresses?: readonly { readonly type: string; readonly address: string }[]
    readonly capacity?: { readonly [resource: string]: string }
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly containerRuntimeVersion?: string; readonly osImage?: string; readonly kernelVersion?: string }
  }
}

/** Deployments, StatefulSets, DaemonSets, Jobs and CronJobs, as far as they are alike. */
export interface Workload extends Item {
  readonly spec?: {
    readonly replicas?: number
    readonly completions?: number
    readonly suspend?: boolean
    readonly schedule?: string
    readonly selector?: Selector
    readonly template?: PodTemplate
    readonly jobTemplate?: { readonly metadata?: Pick<Meta, 'labels' | 'annotations'>; readonly spec?: { readonly template?: PodTemplate } }
  }
  readonly status?: {
    readonly replicas?: number
    readonly readyReplicas?: number
    readonly updatedReplicas?: number
    readonly desiredNumberScheduled?: number
    readonly numberReady?: number
    readonly succeeded?: number
    readonly failed?: number
    /** Pods of a Job, or the Jobs of a CronJob. */
    readonly active?: number | readonly unknown[]
    readonly lastScheduleTime?: string
    readonly conditions?: readonly Condition[]
  }
}

export interface Claim extends Item {
  readonly spec?: { readonly storageClassName?: string; readonly volumeName?: string; readonly accessModes?: readonly string[]; readonly resources?: { readonly requests?: { readonly storage?: string } } }
  readonly status?: { readonly phase?: string; readonly capacity?: { readonly storage?: string }; readonly conditions?: readonly Condition[] }
}

export interface Service extends Item {
  readonly spec?: {
    readonly type?: string
    readonly clusterIP?: string
    readonly selector?: { readonly [label: string]: string }
    readonly ports?: readonly { readonly name?: string; readonly port: number; readonly protocol?: string; readonly nodePort?: number }[]
  }
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] } }
}

export interface EndpointSlice extends Item {
  readonly endpoints?: readonly {
    readonly addresses: readonly string[]
    readonly conditions?: { readonly ready?: boolean }
    readonly nodeName?: string
    readonly targetRef?: { readonly kind?: string; readonly name?: string; readonly namespace?: string }
  }[] | null
}

export interface KubeEvent extends Item {
  readonly type?: string
  readonly reason?: string
  readonly message?: string
  readonly count?: number
  readonly firstTimestamp?: string | null
  readonly lastTimestamp?: string | null
  readonly eventTime?: string | null
  readonly involvedObject: { readonly kind?: string; readonly name?: string; readonly namespace?: string; readonly uid?: string }
}

export interface Autoscaler extends Item {
  readonly spec?: { readonly minReplicas?: number; readonly maxReplicas?: number; readonly scaleTargetRef?: { readonly kind: string; readonly name: string } }
  readonly status?: { readonly currentReplicas?: number; readonly desiredReplicas?: number; readonly conditions?: readonly Condition[] }
}

/** What `/shoal/peers` answers. */
export interface PeersView {
  readonly cluster: string
  readonly incarnation: number
  readonly term: number
  readonly leader: string
  readonly revision: number
  readonly peers: readonly {
    readonly name: string
    readonly address: string
    /** Base address of its API. */
    readonly apiServer?: string
    /** Of the peer that answers, and of no other. */
    readonly pid?: number
    readonly role: string
    readonly state: string
    readonly lag?: number
    readonly zone?: string
    readonly trouble?: string
  }[]
  /** Sentences about all machines, where `peers` has only some, or followers. */
  readonly census?: readonly string[]
  readonly works: readonly { readonly work: string; readonly peer: string }[]
  readonly views?: readonly { readonly name: string; readonly answers: boolean; readonly sees: readonly string[]; readonly misses: readonly string[] }[]
  /** In a cluster with a tunnel: the path of each pair, also in words. */
  readonly paths?: readonly { readonly between: readonly [string, string]; readonly kind: string; readonly words: string; readonly roundTrip: string }[]
  readonly findings?: readonly ReportedFinding[]
}

/** A kind and its place in the API. */
export interface Kind {
  readonly kind: string
  readonly root: string
  readonly resource: string
}

export const kinds = {
  pods: { kind: 'Pod', root: '/api/v1', resource: 'pods' },
  nodes: { kind: 'Node', root: '/api/v1', resource: 'nodes' },
  services: { kind: 'Service', root: '/api/v1', resource: 'services' },
  events: { kind: 'Event', root: '/api/v1', resource: 'events' },
  endpointSlices: { kind: 'EndpointSlice', root: '/apis/discovery.k8s.io/v1', resource: 'endpointslices' },
  deployments: { kind: 'Deployment', root: '/apis/apps/v1', resource: 'deployments' },
  statefulSets: { kind: 'StatefulSet', root: '/apis/apps/v1', resource: 'statefulsets' },
  daemonSets: { kind: 'DaemonSet', root: '/apis/apps/v1', resource: 'daemonsets' },
  jobs: { kind: 'Job', root: '/apis/batch/v1', resource: 'jobs' },
  cronJobs: { kind: 'CronJob', root: '/apis/batch/v1', resource: 'cronjobs' },
  claims: { kind: 'PersistentVolumeClaim', root: '/api/v1', resource: 'persistentvolumeclaims' },
  autoscalers: { kind: 'HorizontalPodAutoscaler', root: '/apis/autoscaling/v2', resource: 'horizontalpodautoscalers' },
} as const satisfies { readonly [name: string]: Kind }

/** A kind as the server's discovery has it. */
export interface ServedKind extends Kind {
  /** Empty for the core group. */
  readonly group: string
  readonly isNamespaced: boolean
  readonly verbs: readonly string[]
  /** As people type it: `cm`, `deploy`. */
  readonly shortNames: readonly string[]
}

/** Where the menu leads to for the kinds that share a list. */
const lists: { readonly [resource: string]: string } = {
  deployments: 'workloads', statefulsets: 'workloads', daemonsets: 'workloads', jobs: 'workloads', cronjobs: 'workloads',
  persistentvolumeclaims: 'volumes', horizontalpodautoscalers: 'autoscalers',
}

/** The page with the list of a kind. */
export const listOf = ({ resource }: Pick<Kind, 'resource'>): string => `/${lists[resource] ?? resource}`

/** The page of one object; Nodes are in no namespace. */
export const pageOf = ({ resource }: Kind, namespace: string, name: string, tab = ''): string =>
  [resource, namespace, name, tab].filter((part) => part !== '').map((part) => `/${encodeURIComponent(part)}`).join('')

/** Stands for no namespace, or the core group, where something has to stand. */
const none = '-'

/** The list of any kind, or the page of one of its objects. Kinds with pages of their own are found there as well. */
export function anyPageOf({ group, resource }: Pick<ServedKind, 'group' | 'resource'>, namespace = '', name = '', tab = ''): string {
  const place = [group === '' ? none : group, resource, ...(name === '' ? [] : [namespace === '' ? none : namespace, name]), ...(tab === '' ? [] : [tab])]
  return `/kinds/${place.map(encodeURIComponent).join('/')}`
}

/** Reads what {@link anyPageOf} writes after `/kinds`. */
export function anyPlace([group = '', resource = '', namespace = '', name = '', tab = '']: readonly string[]): { readonly group: string; readonly resource: string; readonly namespace: string; readonly name: string; readonly tab: string } {
  return { group: group === none ? '' : group, resource, namespace: namespace === none ? '' : namespace, name, tab }
}

/** A selector of labels as the API takes it in a query. */
export function selectorText({ matchLabels = {}, matchExpressions = [] }: Selector): string {
  const words: { readonly [operator: string]: string } = { In: 'in', NotIn: 'notin' }
  return [
    ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`),
    ...matchExpressions.map(({ key, operator, values = [] }) => (operator === 'Exists' ? key : operator === 'DoesNotExist' ? `!${key}` : `${key} ${words[operator] ?? ''} (${values.join(',')})`)),
  ].join(',')
}

/** The path of a kind, of a namespace's, of one object, of its subresource. */
export function pathOf(kind: Kind, namespace?: string, name?: string, subresource?: string): string {
  const within = namespace === undefined || namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`
  const rest = [name, subresource].filter((part) => part !== undefined).map((part) => `/${encodeURIComponent(part)}`).join('')
  return `${kind.root}${within}/${kind.resource}${rest}`
}

/** Which objects of a kind are meant. */
export interface Selection {
  readonly namespace?: string | undefined
  readonly name?: string | undefined
  /** A field selector. */
  readonly fields?: string | undefined
  /** A label selector. */
  readonly labels?: string | undefined
}

/** The path of their list. Names of roles and the like may hold what has a meaning in a field selector. */
export function selectedPath(kind: Kind, { namespace, name, fields, labels }: Selection): string {
  const fieldSelector = name === undefined ? fields : `metadata.name=${name.replaceAll(/[\\,=]/g, '\\$&')}`
  const query = Object.entries({ fieldSelector, labelSelector: labels }).flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${encodeURIComponent(value)}`]))
  return `${pathOf(kind, namespace)}${query.length === 0 ? '' : `?${query.join('&')}`}`
}
