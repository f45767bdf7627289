// How objects that were deleted come back: which of them, in which order, and what cannot come back. For whatever puts
// objects back into a running cluster, from the journal or from a backup. Pure; who acts on it creates one object after
// the other, and tells `withOwners` which uids they got.
import { has, objectsIn, stringIn } from '../access.ts'
import type { JsonObject } from '../json.ts'
import { oneOffLabel } from '../pods/projects.ts'
import { asNew, kindOf } from './as-new.ts'
import { returnClaim, released } from './volumes.ts'

/** One object that is to be created. */
export interface Return {
  /** With the owners that it had: `withOwners` names those that it gets. */
  readonly object: JsonObject
  /** The uid that it had, by which others name it as their owner. */
  readonly uid: string
  /** The volume that has to be released first (`releasePatch`), by name. */
  readonly releases?: string
  /** What is not as it was, for people. */
  readonly note?: string
}

/** An object that stays away. */
export interface Left {
  readonly object: JsonObject
  /** For people; undefined where nobody misses it, since the cluster makes it anew by itself. */
  readonly why: string | undefined
}

export interface ReturnPlan {
  readonly returns: readonly Return[]
  readonly left: readonly Left[]
}

/** What others need, before them; kinds that are not here come between the two. */
const first = [
  '/Namespace',
  'apiextensions.k8s.io/CustomResourceDefinition',
  'scheduling.k8s.io/PriorityClass',
  'storage.k8s.io/StorageClass',
  'node.k8s.io/RuntimeClass',
  '/PersistentVolume',
  'networking.k8s.io/ServiceCIDR',
  'storage.k8s.io/VolumeAttributesClass',
  '/ServiceAccount',
  '/Secret',
  '/ConfigMap',
  'rbac.authorization.k8s.io/ClusterRole',
  'rbac.authorization.k8s.io/Role',
  'rbac.authorization.k8s.io/ClusterRoleBinding',
  'rbac.authorization.k8s.io/RoleBinding',
  '/LimitRange',
  'networking.k8s.io/NetworkPolicy',
  '/PersistentVolumeClaim',
  '/Service',
]
/** What starts something, or judges other objects, comes after them. */
const last = [
  '/Pod',
  'apps/Deployment',
  'apps/ReplicaSet',
  'apps/ControllerRevision',
  'apps/StatefulSet',
  'apps/DaemonSet',
  '/ReplicationController',
  'batch/Job',
  'batch/CronJob',
  'policy/PodDisruptionBudget',
  'autoscaling/HorizontalPodAutoscaler',
  '/ResourceQuota',
  'apiregistration.k8s.io/APIService',
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy',
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding',
  'admissionregistration.k8s.io/MutatingAdmissionPolicy',
  'admissionregistration.k8s.io/MutatingAdmissionPolicyBinding',
  'admissionregistration.k8s.io/MutatingWebhookConfiguration',
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration',
]

function rank(object: JsonObject): number {
  const kind = kindOf(object)
  const early = first.indexOf(kind)
  const late = last.indexOf(kind)
  return early >= 0 ? early : first.length + late + 1
}

const uidOf = (object: JsonObject): string => stringIn(object, 'metadata', 'uid')
const nameOf = (object: JsonObject): string => stringIn(object, 'metadata', 'name')

/** By kind, and owners before what they own. */
export function inOrder(objects: readonly JsonObject[]): readonly JsonObject[] {
  const byUid = new Map(objects.map((object) => [uidOf(object), object]))
  const done = new Set<JsonObject>()
  const visit = (object: JsonObject): void => {
    if (done.has(object)) return
    done.add(object)
    for (const owner of objectsIn(object, 'metadata', 'ownerReferences')) {
      const known = byUid.get(stringIn(owner, 'uid'))
      if (known !== undefined) visit(known)
    }
    ordered.push(object)
  }
  const ordered: JsonObject[] = []
  const ranked = objects.map((object) => ({ object, rank: rank(object) }))
  for (const { object } of ranked.sort((a, b) => a.rank - b.rank)) visit(object)
  return ordered
}

/** What the cluster makes and removes by itself. */
const ofCluster = new Set([
  '/Event',
  'events.k8s.io/Event',
  '/Endpoints',
  'discovery.k8s.io/EndpointSlice',
  'coordination.k8s.io/Lease',
  '/Node',
  'storage.k8s.io/VolumeAttachment',
  'storage.k8s.io/CSINode',
  'certificates.k8s.io/CertificateSigningRequest',
  'resource.k8s.io/ResourceSlice',
  'networking.k8s.io/IPAddress',
])
/** What somebody who manages it makes again, and differently. */
const ofManagers = new Set(['/Pod', 'batch/Job', 'resource.k8s.io/ResourceClaim'])

const hasEnded = (object: JsonObject): boolean =>
  ['Succeeded', 'Failed'].includes(stringIn(object, 'status', 'phase')) ||
  objectsIn(object, 'status', 'conditions').some(
    (one) => ['Complete', 'Failed'].includes(stringIn(one, 'type')) && stringIn(one, 'status') === 'True',
  )

/** Why an object stays away: `cluster` if it is made anew by itself. */
function staysAway(object: JsonObject): string | 'cluster' | undefined {
  const kind = kindOf(object)
  if (ofCluster.has(kind) || (kind === '/ConfigMap' && nameOf(object) === 'kube-root-ca.crt')) return 'cluster'
  if (!ofManagers.has(kind)) return undefined
  if (objectsIn(object, 'metadata', 'ownerReferences').some((owner) => owner['controller'] === true)) return 'cluster'
  if (has(object, 'metadata', 'labels', oneOffLabel)) return 'a command of `shoal run` never runs a second time'
  return hasEnded(object) ? 'it had ended, and would run again' : undefined
}

/** A claim with its volume: the one that is there, or returns before it. */
function returnOfClaim(claim: JsonObject, volumeNow: (name: string) => JsonObject | undefined): Return {
  const name = stringIn(claim, 'spec', 'volumeName')
  const plan = returnClaim(claim, volumeNow(name))
  return {
    object: asNew(plan.claim),
    uid: uidOf(claim),
    ...(plan.releases ? { releases: name } : {}),
    ...(plan.isEmpty ? { note: 'its data was deleted with its volume: it begins empty' } : {}),
  }
}

/** Whoever made such a volume has deleted what was on it. */
const isEmptied = (volume: JsonObject): boolean =>
  stringIn(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Delete' && has(volume, 'spec', 'claimRef')

/** Plans the return of objects as they were. `volumeNow` has the volumes that are there, by name. */
export function planReturn(
  gone: readonly JsonObject[],
  volumeNow: (name: string) => JsonObject | undefined,
): ReturnPlan {
  const left: Left[] = []
  const returns: Return[] = []
  const volumesBack = new Map<string, JsonObject>()
  for (const object of inOrder(gone)) {
    const why = staysAway(object)
    if (why !== undefined) left.push({ object, why: why === 'cluster' ? undefined : why })
    else if (kindOf(object) === '/PersistentVolumeClaim')
      returns.push(returnOfClaim(object, (name) => volumeNow(name) ?? volumesBack.get(name)))
    else if (kindOf(object) !== '/PersistentVolume') returns.push({ object: asNew(object), uid: uidOf(object) })
    else if (isEmptied(object)) left.push({ object, why: undefined })
    else {
      const volume = released(asNew(object))
      volumesBack.set(nameOf(volume), volume)
      returns.push({ object: volume, uid: uidOf(object) })
    }
  }
  return { returns, left }
}
