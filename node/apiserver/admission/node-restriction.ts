// Keeps a node's own credentials to that node's objects: what it may write in its Node, its Pods and their claims, its lease, its slices
// and its CSINode, and for whom it gets tokens. Guests may also write in volumes, and their Nodes say that they are guests. What a node may read is
// decided before (../access/node-authorizing.ts).
// Source: Kubernetes documentation, "NodeRestriction"; the messages are the reference's.
import { loadX509 } from '../../identity/ca.ts'
import { nodeOf } from '../../identity/users.ts'
import { has, isEqual, isTrue, listIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { CertificateSigningRequest } from '../../objects/generated/certificates-v1.ts'
import type { Node, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { followerLabel, guestLabel } from '../../objects/guest-nodes.ts'
import type { JsonObject } from '../../objects/json.ts'
import { isNodeRange, nodeRangeBits } from '../../objects/pods/node-range.ts'
import { isMirrorPod, mirrorAnnotation, podReferences } from '../../objects/pods/references.ts'
import { podRangeIpv6 } from '../../objects/services/ip-families.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { folderFinalizer } from '../../objects/volumes/annotations.ts'
import { forbidden, notFound } from '../status.ts'
import { findFresh } from './find-fresh.ts'
import { audienceRefusal } from './token-audiences.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

/** Why a node may not write this; undefined if it may. */
type Answer = string | undefined
type Rule = (request: AdmissionRequest, node: string, world: AdmissionWorld) => Answer | Promise<Answer>

const rules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['/pods', (request, node, world) => {
    const rule = podRules.get(request.subresource)
    return rule === undefined ? `unexpected pod subresource "${request.subresource}", only 'status' and 'eviction' are allowed` : rule(request, node, world)
  }],
  ['/nodes', (request, node, world) => judgeNode(request, node) ?? judgePodRange(request, node, world)],
  ['/persistentvolumes', judgeVolume],
  ['/persistentvolumeclaims', (request, node) => (request.subresource === 'status' ? judgeClaimStatus(request, node) : 'may only update PVC status')],
  ['/serviceaccounts', (request, node, world) => (request.operation === 'create' && request.subresource === 'token' ? judgeToken(request, node, world) : undefined)],
  ['coordination.k8s.io/leases', ({ namespace, name }, node) => {
    if (namespace !== 'kube-node-lease') return 'can only access leases in the "kube-node-lease" system namespace'
    return name === node ? undefined : 'can only access node lease with the same name as the requesting node'
  }],
  ['storage.k8s.io/csinodes', ({ name }, node) => (name === node ? undefined : 'can only access CSINode with the same name as the requesting node')],
  ['resource.k8s.io/resourceslices', judgeSlice],
  ['certificates.k8s.io/certificatesigningrequests', judgeSigningRequest],
])

const ruleOf = ({ definition }: AdmissionRequest): Rule | undefined => rules.get(`${definition.group}/${definition.resource}`)

export const nodeRestriction: AdmissionPlugin = {
  name: 'NodeRestriction',
  handles: (request) => request.operation !== 'connect' && nodeOf(request.user) !== undefined && ruleOf(request) !== undefined,
  admit: async (request, world) => {
    const node = nodeOf(request.user) ?? ''
    const why = node === '' ? `could not determine node from user ${JSON.stringify(request.user.name)}` : await ruleOf(request)?.(request, node, world)
    if (why !== undefined) throw forbidden(request.definition, request.name, why)
    return request.definition.resource === 'nodes' ? withTrust(request.object, node, world) : request.object
  },
}

const unexpected = ({ operation }: AdmissionRequest): string => `unexpected operation "${operation.toUpperCase()}"`

const homeOf = (pod: JsonOf<Pod> | undefined): string => stringIn(pod, 'spec', 'nodeName')

const podRules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['', (request, node, world) => {
    if (request.operation === 'create') return judgeNewPod(request, node, world)
    if (request.operation !== 'delete') return `${unexpected(request)}, node "${node}" can only create and delete mirror pods`
    return homeOf(request.old) === node ? undefined : `node "${node}" can only delete pods with spec.nodeName set to itself`
  }],
  ['status', (request, node) => {
    if (request.operation !== 'update') return unexpected(request)
    const [pod, old]: readonly (JsonOf<Pod> | undefined)[] = [request.object, request.old]
    if (homeOf(old) !== node) return `node "${node}" can only update pod status for pods with spec.nodeName set to itself`
    if (!isEqual(objectIn(pod, 'metadata', 'labels'), objectIn(old, 'metadata', 'labels'))) return `node "${node}" cannot update labels through pod status`
    // By these two a node may read claims.
    if (!isEqual(objectIn(pod, 'status', 'extendedResourceClaimStatus'), objectIn(old, 'status', 'extendedResourceClaimStatus'))) {
      return `node "${node}" cannot update extended resource claim status`
    }
    return isEqual(listIn(pod, 'status', 'resourceClaimStatuses'), listIn(old, 'status', 'resourceClaimStatuses')) ? undefined : `node "${node}" cannot update resource claim statues`
  }],
  ['eviction', async (request, node, world) => {
    if (request.operation !== 'create') return unexpected(request)
    const name = request.name === '' ? stringIn(request.object, 'metadata', 'name') : request.name
    const pod = await findFresh(world, '', 'pods', request.namespace, name)
    if (pod === undefined) throw notFound(request.definition, name)
    return homeOf(pod) === node ? undefined : `node ${node} can only evict pods with spec.nodeName set to itself`
  }],
])

/** A node only shows Pods that it runs by itself: they belong to its Node, and refer to nothing that it could read for them. */
async function judgeNewPod({ object }: AdmissionRequest, node: string, world: AdmissionWorld): Promise<Answer> {
  const pod: JsonOf<Pod> = object
  if (!isMirrorPod(pod)) return `pod does not have "${mirrorAnnotation}" annotation, node "${node}" can only create mirror pods`
  if (homeOf(pod) !== node) return `node "${node}" can only create pods with spec.nodeName set to itself`
  const [owner, ...others] = objectsIn(pod, 'metadata', 'ownerReferences')
  if (others.length > 0) return `node "${node}" can only create pods with a single owner reference set to itself`
  if (stringIn(owner, 'apiVersion') !== 'v1' || stringIn(owner, 'kind') !== 'Node' || stringIn(owner, 'name') !== node) return `node "${node}" can only create pods with an owner reference set to itself`
  if (!isTrue(owner, 'controller')) return `node "${node}" can only create pods with a controller owner reference set to itself`
  if (isTrue(owner, 'blockOwnerDeletion')) return `node "${node}" must not set blockOwnerDeletion on an owner reference`
  const known = await findFresh(world, '', 'nodes', '', node)
  if (known === undefined) throw notFound({ group: '', resource: 'nodes' }, node)
  const [uid, asked] = [stringIn(known, 'metadata', 'uid'), stringIn(owner, 'uid')]
  if (uid !== asked) return `node ${node} UID mismatch: expected ${asked} got ${uid}`
  const kind = referredKind(pod)
  return kind === undefined ? undefined : `node "${node}" can not create pods that reference ${kind}`
}

/** Volumes that need an object of the API, by their field. */
const referringVolumes = [
  ['csi', 'csidrivers (via CSI volumes)'],
  ['glusterfs', 'endpoints (via glusterFS volumes)'],
  ['persistentVolumeClaim', 'persistentvolumeclaims'],
  ['ephemeral', 'persistentvolumeclaims (via ephemeral volumes)'],
] as const

/** The same for the sources of a projected volume. */
const referringSources = [
  ['serviceAccountToken', 'serviceaccounts (via projected volumes)'],
  ['clusterTrustBundle', 'clustertrustbundles'],
  ['podCertificate', 'podcertificates'],
] as const

function referredKind(pod: JsonOf<Pod>): string | undefined {
  if (stringIn(pod, 'spec', 'serviceAccountName') !== '') return 'serviceaccounts'
  const { secrets, configMaps } = podReferences(pod)
  if (secrets.size > 0) return 'secrets'
  if (configMaps.size > 0) return 'configmaps'
  if (listIn(pod, 'spec', 'resourceClaims').length > 0) return 'resourceclaims'
  const volumes = objectsIn(pod, 'spec', 'volumes')
  const sources = volumes.flatMap((volume) => objectsIn(volume, 'projected', 'sources'))
  const byVolume = referringVolumes.find(([field]) => volumes.some((volume) => has(volume, field)))
  const bySource = referringSources.find(([field]) => sources.some((source) => has(source, field)))
  return (byVolume ?? bySource)?.[1]
}

/** Labels and taints steer Pods, an owner can have the Node deleted, and a source of configuration is a further thing to read. */
function judgeNode({ name, object, old: before, operation }: AdmissionRequest, node: string): Answer {
  if (name !== node) return `node "${node}" is not allowed to modify node "${name}"`
  if (operation === 'delete') return undefined
  const [wanted, old]: readonly [JsonOf<Node>, JsonOf<Node> | undefined] = [object, before]
  const wrong = changedLabels(wanted, old).filter((label) => !isOwnLabel(label)).sort().join(', ')
  if (old === undefined) {
    if (has(wanted, 'spec', 'configSource')) return `node "${node}" is not allowed to create pods with a non-nil configSource`
    return wrong === '' ? undefined : `node "${node}" is not allowed to set the following labels: ${wrong}`
  }
  if (has(wanted, 'spec', 'configSource') && !isEqual(objectIn(wanted, 'spec', 'configSource'), objectIn(old, 'spec', 'configSource'))) {
    return `node "${node}" is not allowed to update configSource to a new non-nil configSource`
  }
  if (!isEqual(listIn(wanted, 'spec', 'taints'), listIn(old, 'spec', 'taints'))) return `node "${node}" is not allowed to modify taints`
  if (!isEqual(listIn(wanted, 'metadata', 'ownerReferences'), listIn(old, 'metadata', 'ownerReferences'))) return `node "${node}" is not allowed to modify ownerReferences`
  return wrong === '' ? undefined : `is not allowed to modify labels: ${wrong}`
}

/** Every machine sends the packets for a Node's range to that Node, so a guest could draw the traffic of others to itself by it. */
function judgePodRange({ operation, subresource, object, old }: AdmissionRequest, node: string, world: AdmissionWorld): Answer {
  if (operation === 'delete' || subresource !== '' || !world.isGuest(node)) return undefined
  const range = stringIn(object, 'spec', 'podCIDR')
  const all = stringsIn(object, 'spec', 'podCIDRs')
  const isLeftOut = range === '' && all.length === 0
  const isKept = range === stringIn(old, 'spec', 'podCIDR') && isEqual(all, stringsIn(old, 'spec', 'podCIDRs'))
  if (isLeftOut || isKept) return undefined
  const { pods } = world.ranges
  // Machines route by podCIDR, and podCIDRs is what the write claims. It is the claim that decides a race for a free range.
  const isClaimed = isEqual(all, [range]) || isEqual(all, [range, podRangeIpv6(range) ?? ''])
  const hasIt = (other: JsonOf<Node>): boolean => stringIn(other, 'metadata', 'name') !== node && stringIn(other, 'spec', 'podCIDR') === range
  const isAllowed = isClaimed && isNodeRange(range, pods) && ![...world.all('', 'nodes')].some(hasIt)
  return isAllowed ? undefined : `node "${node}" can only have a free /${nodeRangeBits} of ${pods} as its podCIDR; leave podCIDR and podCIDRs out to get one`
}

/** The Node with the labels that say whether its machine is a guest or a follower. By them Pods keep away from guests, so they are not for the machine to say. */
function withTrust(object: JsonOf<Node>, node: string, world: AdmissionWorld): JsonObject {
  const metadata = objectIn(object, 'metadata')
  const labels: JsonObject = objectIn(metadata, 'labels')
  const isFollower = world.isFollower?.(node) === true
  const wanted = { [guestLabel]: world.isGuest(node) && !isFollower ? 'true' : undefined, [followerLabel]: isFollower ? 'true' : undefined }
  if (Object.entries(wanted).every(([label, value]) => labels[label] === value)) return object
  return withFields(object, { metadata: withFields(metadata, { labels: withFields(labels, wanted) }) })
}

function changedLabels(wanted: JsonOf<Node>, old: JsonOf<Node> | undefined): readonly string[] {
  const [now, before]: readonly JsonObject[] = [objectIn(wanted, 'metadata', 'labels'), objectIn(old, 'metadata', 'labels')]
  return [...new Set([...Object.keys(now ?? {}), ...Object.keys(before ?? {})])].filter((label) => now?.[label] !== before?.[label])
}

const ownLabels = new Set([
  'kubernetes.io/hostname', 'kubernetes.io/arch', 'kubernetes.io/os', 'node.kubernetes.io/instance-type', 'beta.kubernetes.io/os', 'beta.kubernetes.io/arch',
  'beta.kubernetes.io/instance-type', 'topology.kubernetes.io/region', 'topology.kubernetes.io/zone', 'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
])

/** Labels outside Kubernetes' own domains are free; inside, only those that a kubelet sets. */
function isOwnLabel(label: string): boolean {
  const domain = label.includes('/') ? label.slice(0, label.indexOf('/')) : ''
  const isWithin = (...domains: readonly string[]): boolean => domains.some((one) => domain === one || domain.endsWith(`.${one}`))
  if (isWithin('node-restriction.kubernetes.io')) return false
  return !isWithin('kubernetes.io', 'k8s.io') || ownLabels.has(label) || isWithin('kubelet.kubernetes.io', 'node.kubernetes.io')
}

function judgeVolume({ operation, subresource, object, old = {} }: AdmissionRequest, node: string, world: AdmissionWorld): Answer {
  const isAllowed = !world.isGuest(node) || (operation === 'update' && subresource === '' && world.features.mayGuestWriteVolume(object, old))
  return isAllowed ? undefined : `node "${node}" can only take the finalizer ${folderFinalizer} away from volumes that are being deleted, and say how far it is with copies`
}

/** A kubelet reports that a volume has grown, and nothing else. */
function judgeClaimStatus(request: AdmissionRequest, node: string): Answer {
  if (request.operation !== 'update') return unexpected(request)
  const rest = (claim: JsonOf<PersistentVolumeClaim>): JsonObject => withFields(claim, {
    metadata: withFields(objectIn(claim, 'metadata'), { resourceVersion: undefined, managedFields: undefined }),
    status: withFields(objectIn(claim, 'status'), { capacity: undefined, conditions: undefined, allocatedResources: undefined, allocatedResourceStatuses: undefined }),
  })
  return isEqual(rest(request.object), rest(request.old ?? {})) ? undefined : `node "${node}" is not allowed to update fields other than status.capacity and status.conditions`
}

/** A slice's Node never changes, so an update has been judged by the stored one. */
function judgeSlice({ operation, object }: AdmissionRequest, node: string): Answer {
  if (operation === 'update' || stringIn(object, 'spec', 'nodeName') === node) return undefined
  return `can only ${operation} ResourceSlice with the same NodeName as the requesting node`
}

/** Tokens are for Pods that run on the node, and die with them. */
async function judgeToken(request: AdmissionRequest, node: string, world: AdmissionWorld): Promise<Answer> {
  const { namespace, object } = request
  const bound = objectIn(object, 'spec', 'boundObjectRef')
  const [name, uid] = [stringIn(bound, 'name'), stringIn(bound, 'uid')]
  if (stringIn(bound, 'apiVersion') !== 'v1' || stringIn(bound, 'kind') !== 'Pod' || name === '') return 'node requested token not bound to a pod'
  if (uid === '') return 'node requested token with a pod binding without a uid'
  const pod = await findFresh(world, '', 'pods', namespace, name)
  if (pod === undefined) throw notFound({ group: '', resource: 'pods' }, name)
  if (uid !== stringIn(pod, 'metadata', 'uid')) return `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`
  return homeOf(pod) === node ? audienceRefusal(request, pod, world) : 'node requested token bound to a pod scheduled on a different node'
}

const kubeletSigners: readonly string[] = ['kubernetes.io/kubelet-serving', 'kubernetes.io/kube-apiserver-client-kubelet']

/** A node asks for no other node's certificate. */
async function judgeSigningRequest({ operation, object }: AdmissionRequest, node: string): Promise<Answer> {
  const request: JsonOf<CertificateSigningRequest> = object
  if (operation !== 'create' || !kubeletSigners.includes(stringIn(request, 'spec', 'signerName'))) return undefined
  const { Pkcs10CertificateRequest } = await loadX509()
  let names
  try {
    names = new Pkcs10CertificateRequest(atob(stringIn(request, 'spec', 'request'))).subjectName.getField('CN')
  } catch (error) {
    return `unable to parse csr: ${String(error)}`
  }
  return names.length === 1 && names[0] === `system:node:${node}` ? undefined : `can only create a node CSR with CN=system:node:${node}`
}
