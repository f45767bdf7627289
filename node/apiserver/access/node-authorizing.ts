// What a node may ask of the API by itself: what its own Pods refer to, its own Node, lease, CSINode and slices of
// devices, and what every node needs. What it may write in them is a matter of admission
// (admission/node-restriction.ts). Guests may follow a few kinds more, and followers all. Pure but for the view of the
// objects. Source: Kubernetes documentation, "Using Node Authorization"; the feature AuthorizeNodeWithSelectors as in
// 1.32.
import { bootstrapPolicy } from '../../identity/bootstrap-policy.ts'
import { covers, rulesOf } from '../../identity/rbac.ts'
import type { AccessAttributes, Decision } from '../../identity/rbac.ts'
import { objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { isMirrorPod, podReferences, volumeSecrets } from '../../objects/pods/references.ts'
import type { PodReferences } from '../../objects/pods/references.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { ResourceSlice } from '../../objects/generated/resource-v1.ts'
import type { VolumeAttachment } from '../../objects/generated/storage-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { customDnsMap } from '../../objects/services/custom-dns.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** A node's request for one Secret. */
export type SecretRequest = Pick<Asked, 'node' | 'namespace' | 'name'>

/** The objects that decide what concerns a node, as this peer has them now. */
export interface NodeView {
  /** The Pods that are bound to a node. */
  podsOn(node: string): Iterable<JsonObject>
  find(group: string, resource: string, namespace: string, name: string): JsonObject | undefined
  /** All PersistentVolumes. */
  volumes(): Iterable<JsonObject>
  /** Whether a feature needs a Secret on the node, though no Pod there refers to it. */
  readonly needsSecret: (asked: SecretRequest, view: NodeView) => boolean
  /** Whether the node's machine is a guest of the cluster. */
  isGuest(node: string): boolean
  /** Whether it is a guest that is trusted. */
  readonly isFollower?: ((node: string) => boolean) | undefined
}

/** A request for a resource by a node. */
interface Asked extends Extract<AccessAttributes, { readonly kind: 'resource' }> {
  readonly node: string
  /** The node to which a list or watch is narrowed by its field selector. */
  readonly selectedNode: string | undefined
}

/** Whether it is allowed, or why not. */
type Rule = (asked: Asked, view: NodeView) => true | string

/**
 * Built in, as the reference has them: kubelets work before the role `system:node` exists, and after somebody changed
 * it.
 */
const uniformRules = rulesOf(
  bootstrapPolicy().find(
    (object) => object['kind'] === 'ClusterRole' && stringIn(object, 'metadata', 'name') === 'system:node',
  ),
)

const leaseNamespace = 'kube-node-lease'
const allowed: Decision = { allowed: true, reason: '' }

/**
 * Whether a node may do what is asked. `selectedNode` is the value of `spec.nodeName` in the request's field selector.
 */
export function decideForNode(
  node: string,
  asked: AccessAttributes,
  selectedNode: string | undefined,
  view: NodeView,
): Decision {
  if (asked.kind === 'path') return { allowed: false, reason: '' }
  if (isForGuests(asked) && view.isGuest(node)) return allowed
  if (isForFollowers(asked) && view.isFollower?.(node) === true) return allowed
  const rule = rules.get(`${asked.group}/${asked.resource}`)
  if (rule === undefined)
    return uniformRules.some((one) => covers(one, asked)) ? allowed : { allowed: false, reason: '' }
  const answer = rule({ ...asked, node, selectedNode }, view)
  return answer === true ? allowed : { allowed: false, reason: answer }
}

/**
 * What the network of a machine follows, and the volumes whose folders it has. Other machines have all that in their
 * own state, and their certificates do without. Of Pods and volumes a guest sees only a part (guest-view.ts).
 */
const followedByGuests: ReadonlySet<string> = new Set([
  '/nodes',
  '/services',
  '/namespaces',
  '/pods',
  '/persistentvolumes',
  'discovery.k8s.io/endpointslices',
  'networking.k8s.io/networkpolicies',
])

function isForGuests({
  verb,
  group,
  resource,
  subresource,
  namespace,
  name,
}: Extract<AccessAttributes, { readonly kind: 'resource' }>): boolean {
  if (subresource !== '') return false
  const kind = `${group}/${resource}`
  const isCustomDns = kind === '/configmaps' && namespace === customDnsMap.namespace && name === customDnsMap.name
  // Admission keeps it to saying how far it is with folders and copies.
  return verb === 'list' || verb === 'watch'
    ? followedByGuests.has(kind) || isCustomDns
    : verb === 'patch' && kind === '/persistentvolumes'
}

const reading: readonly string[] = ['get', 'list', 'watch']

/** A follower serves Ingresses and Gateways, so it reads of a holder what that one reads of its own state. */
const isForFollowers = ({ verb, subresource }: Extract<AccessAttributes, { readonly kind: 'resource' }>): boolean =>
  subresource === '' && reading.includes(verb)

const changing: readonly string[] = ['create', 'update', 'patch']

/** The object is one that concerns the node. */
function related(asked: Asked, isRelated: boolean): true | string {
  if (asked.name === '') return 'No Object name found'
  return isRelated || `no relationship found between node '${asked.node}' and this object`
}

/** Single objects of a namespace, also by list and watch. */
const readable =
  (isRelated: (asked: Asked, view: NodeView) => boolean): Rule =>
  (asked, view) => {
    if (!reading.includes(asked.verb)) return 'can only read resources of this type'
    if (asked.subresource !== '') return 'cannot read subresource'
    if (asked.namespace === '') return 'can only read namespaced object of this type'
    return related(asked, asked.name !== '' && isRelated(asked, view))
  }

const gettable =
  (isRelated: (asked: Asked, view: NodeView) => boolean): Rule =>
  (asked, view) => {
    if (asked.verb !== 'get') return 'can only get individual resources of this type'
    if (asked.subresource !== '') return 'cannot get subresource'
    return related(asked, asked.name !== '' && isRelated(asked, view))
  }

const rules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  [
    '/secrets',
    readable(
      (asked, view) => refers(asked, view, 'secrets') || isSecretOfVolume(asked, view) || view.needsSecret(asked, view),
    ),
  ],
  ['/configmaps', readable((asked, view) => refers(asked, view, 'configMaps'))],
  [
    '/persistentvolumeclaims',
    (asked, view) => {
      if (asked.subresource !== 'status') return gettable((one) => refers(one, view, 'claims'))(asked, view)
      if (asked.verb !== 'update' && asked.verb !== 'patch') return 'can only get/update/patch this type'
      return related(asked, refers(asked, view, 'claims'))
    },
  ],
  [
    '/persistentvolumes',
    gettable((asked, view) => {
      const volume: JsonOf<PersistentVolume> | undefined = view.find('', 'persistentvolumes', '', asked.name)
      const claim = objectIn(volume, 'spec', 'claimRef')
      return refers(
        { ...asked, namespace: stringIn(claim, 'namespace'), name: stringIn(claim, 'name') },
        view,
        'claims',
      )
    }),
  ],
  [
    'storage.k8s.io/volumeattachments',
    gettable(({ node, name }, view) => {
      const attachment: JsonOf<VolumeAttachment> | undefined = view.find(
        'storage.k8s.io',
        'volumeattachments',
        '',
        name,
      )
      return stringIn(attachment, 'spec', 'nodeName') === node
    }),
  ],
  [
    '/serviceaccounts',
    (asked, view) => {
      if (asked.verb !== 'create' || asked.name === '') return 'can only create tokens for individual service accounts'
      if (asked.subresource !== 'token') return 'can only create token subresource of serviceaccount'
      return related(
        asked,
        somePod(
          asked,
          view,
          (pod, namespace) =>
            namespace === asked.namespace && stringIn(pod, 'spec', 'serviceAccountName') === asked.name,
        ),
      )
    },
  ],
  [
    'coordination.k8s.io/leases',
    (asked) => {
      if (!['get', ...changing, 'delete'].includes(asked.verb))
        return 'can only get, create, update, patch, or delete a node lease'
      if (asked.namespace !== leaseNamespace)
        return `can only access leases in the "${leaseNamespace}" system namespace`
      return (
        asked.verb === 'create' ||
        asked.name === asked.node ||
        'can only access node lease with the same name as the requesting node'
      )
    },
  ],
  [
    'storage.k8s.io/csinodes',
    (asked) => {
      if (!['get', ...changing, 'delete'].includes(asked.verb))
        return 'can only get, create, update, patch, or delete a CSINode'
      if (asked.subresource !== '') return 'cannot authorize CSINode subresources'
      return (
        asked.verb === 'create' ||
        asked.name === asked.node ||
        'can only access CSINode with the same name as the requesting node'
      )
    },
  ],
  [
    'resource.k8s.io/resourceclaims',
    gettable((asked, view) =>
      somePod(
        asked,
        view,
        (pod, namespace) => namespace === asked.namespace && deviceClaimsOf(pod).includes(asked.name),
      ),
    ),
  ],
  ['resource.k8s.io/resourceslices', decideSlice],
  ['/nodes', decideNode],
  ['/pods', decidePod],
])

function decideNode({ verb, subresource, node, name }: Asked): true | string {
  if (subresource === 'status') return verb === 'update' || verb === 'patch' || ''
  if (subresource !== '') return ''
  if (changing.includes(verb)) return true
  if (!reading.includes(verb)) return ''
  // Not by the object: a node looks for its own before there is one.
  if (name === node) return true
  return name === ''
    ? `node '${node}' cannot read all nodes, only its own Node object`
    : `node '${node}' cannot read '${name}', only its own Node object`
}

function decidePod(asked: Asked, view: NodeView): true | string {
  const { verb, subresource, node, namespace, name } = asked
  if (subresource === 'status') return verb === 'update' || verb === 'patch' || ''
  if (subresource === 'eviction') return verb === 'create' || ''
  if (subresource !== '') return ''
  if (verb === 'create' || verb === 'delete') return true
  if (!reading.includes(verb)) return ''
  if (verb !== 'get' && asked.selectedNode === node) return true
  if (verb !== 'get' && name === '') return 'can only list/watch pods with spec.nodeName field selector'
  const pod: JsonOf<Pod> | undefined = name === '' ? undefined : view.find('', 'pods', namespace, name)
  return related(asked, stringIn(pod, 'spec', 'nodeName') === node)
}

/** Which Node a new slice is for, admission sees. */
function decideSlice(asked: Asked, view: NodeView): true | string {
  const { verb, subresource, node, name, selectedNode } = asked
  if (subresource !== '') return 'cannot authorize ResourceSlice subresources'
  // A slice may name the pool of another machine, and so hide that one's devices. A kubelet only removes slices.
  if (changing.includes(verb) && view.isGuest(node)) return 'a guest can only read and delete its ResourceSlices'
  if (verb === 'create') return true
  if (verb === 'list' || verb === 'watch' || verb === 'deletecollection') {
    return selectedNode === node || 'can only list/watch/deletecollection resourceslices with nodeName field selector'
  }
  if (!['get', ...changing, 'delete'].includes(verb))
    return 'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection'
  const slice: JsonOf<ResourceSlice> | undefined = view.find('resource.k8s.io', 'resourceslices', '', name)
  return related(asked, stringIn(slice, 'spec', 'nodeName') === node)
}

/** The names of the Pod's claims of devices: those that it names, and those that were made for it. */
const deviceClaimsOf = (pod: JsonOf<Pod>): readonly string[] => [
  ...objectsIn(pod, 'spec', 'resourceClaims').map((entry) => stringIn(entry, 'resourceClaimName')),
  ...objectsIn(pod, 'status', 'resourceClaimStatuses').map((entry) => stringIn(entry, 'resourceClaimName')),
  stringIn(pod, 'status', 'extendedResourceClaimStatus', 'resourceClaimName'),
]

/** Objects of the state are never changed, so each Pod is looked through once. */
const known = new WeakMap<JsonObject, PodReferences>()

function referencesOf(pod: JsonOf<Pod>): PodReferences {
  return known.getOrInsertComputed(pod, () => podReferences(pod))
}

/** Whether this holds for a Pod of the node. One that the node made up itself gives it no rights. */
function somePod({ node }: Asked, view: NodeView, holds: (pod: JsonOf<Pod>, namespace: string) => boolean): boolean {
  for (const pod of view.podsOn(node))
    if (holds(pod, stringIn(pod, 'metadata', 'namespace')) && !isMirrorPod(pod)) return true
  return false
}

const refers = (asked: Asked, view: NodeView, kind: keyof PodReferences): boolean =>
  somePod(asked, view, (pod, namespace) => namespace === asked.namespace && referencesOf(pod)[kind].has(asked.name))

/** Whether a volume that a Pod of the node uses needs the Secret. */
function isSecretOfVolume(asked: Asked, view: NodeView): boolean {
  const secret = `${asked.namespace}/${asked.name}`
  return somePod(asked, view, (pod, namespace) =>
    [...referencesOf(pod).claims].some((name) => {
      const claim: JsonOf<PersistentVolumeClaim> | undefined = view.find('', 'persistentvolumeclaims', namespace, name)
      const volume: JsonOf<PersistentVolume> | undefined = view.find(
        '',
        'persistentvolumes',
        '',
        stringIn(claim, 'spec', 'volumeName'),
      )
      const holder = objectIn(volume, 'spec', 'claimRef')
      return (
        volume !== undefined &&
        stringIn(holder, 'namespace') === namespace &&
        stringIn(holder, 'name') === name &&
        volumeSecrets(volume).includes(secret)
      )
    }),
  )
}
