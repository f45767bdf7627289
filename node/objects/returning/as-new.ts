// What of an object that was deleted can be created again: what people wrote, without what the cluster had added to it.
// Pure. Uids are new after that, so owners are named anew, and volumes are bound anew (volumes.ts).
// Source: Kubernetes API reference, ObjectMeta; the documentation of Jobs and Secrets on what their controllers add.
import { isTrue, listIn, mapField, objectIn, objectsIn, stringIn, withFields } from '../access.ts'
import { metadataOf } from '../encoding.ts'
import type { Json, JsonObject } from '../json.ts'

/** Of a kind in any version: `apps/Deployment`, `/Pod`. */
export function kindOf(object: JsonObject): string {
  const apiVersion = stringIn(object, 'apiVersion')
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
  return `${group}/${stringIn(object, 'kind')}`
}

/** Finalizers by which a deletion waits for dependents: they belong to the deletion, not to the object. */
const ofDeletion: readonly Json[] = ['foregroundDeletion', 'orphan']

const ofServer = {
  uid: undefined,
  resourceVersion: undefined,
  generation: undefined,
  creationTimestamp: undefined,
  deletionTimestamp: undefined,
  deletionGracePeriodSeconds: undefined,
  selfLink: undefined,
} as const

const without = (object: JsonObject, ...names: readonly string[]): JsonObject =>
  withFields(object, Object.fromEntries(names.map((name) => [name, undefined])))

/** Labels by which a Job's controller finds its Pods; they hold the uid that the Job had. */
const jobLabels = ['controller-uid', 'batch.kubernetes.io/controller-uid', 'job-name', 'batch.kubernetes.io/job-name']

const withoutJobLabels = (object: JsonObject): JsonObject =>
  mapField(object, 'metadata', (metadata) => mapField(metadata, 'labels', (labels) => without(labels, ...jobLabels)))

function newJob(job: JsonObject): JsonObject {
  if (isTrue(job, 'spec', 'manualSelector')) return job
  return withoutJobLabels(
    mapField(job, 'spec', (spec) => mapField(without(spec, 'selector'), 'template', withoutJobLabels)),
  )
}

/** A token names the uid of its account: the controller fills in another. */
function newSecret(secret: JsonObject): JsonObject {
  if (stringIn(secret, 'type') !== 'kubernetes.io/service-account-token') return secret
  const annotated = mapField(secret, 'metadata', (metadata) =>
    mapField(metadata, 'annotations', (annotations) => without(annotations, 'kubernetes.io/service-account.uid')),
  )
  return mapField(annotated, 'data', (data) => without(data, 'token', 'ca.crt', 'namespace'))
}

/** What else the cluster had decided, by kind. */
const ofKind: { readonly [kind: string]: (object: JsonObject) => JsonObject } = {
  '/Pod': (pod) => mapField(pod, 'spec', (spec) => without(spec, 'nodeName', 'priority')),
  '/Secret': newSecret,
  'batch/Job': newJob,
}

/** The object as it can be created. Its owners are still those that it had. */
export function asNew(object: JsonObject): JsonObject {
  const finalizers = listIn(object, 'metadata', 'finalizers').filter((one) => !ofDeletion.includes(one))
  const metadata = withFields(withFields(metadataOf(object), ofServer), {
    finalizers: finalizers.length === 0 ? undefined : finalizers,
  })
  const bare = withFields(object, { metadata, status: undefined })
  return ofKind[kindOf(object)]?.(bare) ?? bare
}

/**
 * The object with owners that are there: `uidNow` has the present uid of an owner by the one that it had, undefined if
 * it is gone. A reference to nobody would have the object deleted again at once.
 */
export function withOwners(object: JsonObject, uidNow: (uid: string) => string | undefined): JsonObject {
  const owners = objectsIn(object, 'metadata', 'ownerReferences').flatMap((owner) => {
    const uid = uidNow(stringIn(owner, 'uid'))
    return uid === undefined ? [] : [withFields(owner, { uid })]
  })
  return withFields(object, {
    metadata: withFields(objectIn(object, 'metadata'), { ownerReferences: owners.length === 0 ? undefined : owners }),
  })
}
