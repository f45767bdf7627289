// Keeps the number of Pods of each ReplicaSet: claims, creates in growing batches, deletes the least useful, reports.
// It never looks at containers or nodes beyond what ranks Pods, and leaves owners of the ReplicaSet alone. Kinds that do the same
// with another selector are shown to it as ReplicaSets.
import { timestamp } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ApiError, ifNotFound, isAlreadyExists, isNamespaceTerminating } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { groupVersion, pods as podType, replicaSets as replicaSetType, type ResourceType } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { ObjectReference, Pod } from '../../objects/generated/core-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { controllerOf, controllerReference } from '../../objects/pods/owners.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { claimChildren } from '../adopt.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { selecting } from '../label-index.ts'
import { ownerKeys, watchChildren } from '../owner-keys.ts'
import { byOwner, ownerIndex, ownedBy, relatedPerNode } from '../ownership-index.ts'
import { deleteObject, patchStatus } from '../writing.ts'
import { nextAvailableInMs, planReplicas, planStatus, progressWaitMs, type ReplicaSetView } from './plan.ts'
import { requestsFor } from './requests.ts'

type Failure = { readonly reason: string; readonly message: string }

/** A kind that keeps a number of Pods. */
export interface Replicating<T extends ApiObject> {
  readonly type: ResourceType<T>
  /** The controller's name. */
  readonly name: string
  /** The object as a ReplicaSet; the same one each time. */
  readonly asSet: (object: T) => ReplicaSet
  /** Whether its status counts the Pods that are being deleted. */
  readonly countsTerminating: boolean
}

/** The ReplicaSet controller. */
export function replicaSetController(deps: ControllerDeps): Controller {
  return new ReplicaSetController(deps, { type: replicaSetType, name: 'replicaset', asSet: (replicaSet) => replicaSet, countsTerminating: true })
}

/** Runs for any kind that keeps a number of Pods. */
export class ReplicaSetController<T extends ApiObject> implements Controller {
  readonly name: string
  readonly #deps: ControllerDeps
  readonly #kind: Replicating<T>
  readonly #sets
  readonly #pods
  readonly #events

  constructor(deps: ControllerDeps, kind: Replicating<T>) {
    this.name = kind.name
    this.#deps = deps
    this.#kind = kind
    this.#sets = deps.informers.of(kind.type)
    this.#pods = deps.informers.of(podType)
    this.#pods.addIndex(ownerIndex, byOwner)
    this.#sets.addIndex(ownerIndex, byOwner)
    this.#events = deps.events(`${kind.name}-controller`)
  }

  watch(sink: KeySink): () => void {
    return together(
      this.#sets.onChange(({ object }) => sink.add(keyOf(object))),
      watchChildren(this.#pods, sink, (pod) => this.#ownersOf(pod), (key, before, after) => {
        const owner = this.#sets.cache.get(key)
        return owner === undefined ? 0 : progressWaitMs(this.#kind.asSet(owner), before, after)
      }),
    )
  }

  #ownersOf(pod: Pod): readonly string[] {
    const { type, asSet } = this.#kind
    const requiredOf = (object: T) => asSet(object).spec?.selector.matchLabels
    return ownerKeys(type.kind, (orphan) => selecting(this.#sets, requiredOf, orphan).map(asSet), pod)
  }

  async reconcile(key: string, signal: AbortSignal): Promise<WorkResult> {
    const object = this.#sets.cache.get(key)
    if (object === undefined) return settled
    const replicaSet = this.#kind.asSet(object)
    await claimChildren(this.#deps.client, this.#kind.type, replicaSet, this.#pods)
    const failure = await this.#scale(this.#view(key, object), signal)
    const after = this.#view(key, object)
    await this.#passRequests(after)
    await this.#report(this.#sets.cache.get(key) ?? object, after, failure)
    // The failure itself makes the queue try again, later each time.
    if (failure !== undefined) throw failure.cause
    return { againAfterMs: nextAvailableInMs(after) }
  }

  async #passRequests({ replicaSet, pods }: ReplicaSetView): Promise<void> {
    for (const pod of pods) {
      const { name = '', namespace, uid } = pod.metadata
      const annotations = requestsFor(replicaSet, pod)
      if (annotations === undefined) continue
      const patch = { metadata: { uid, annotations } }
      await this.#deps.client.resource(podType).patch(name, namespace, patch).catch(ifNotFound(undefined))
    }
  }

  #view(key: string, object: T): ReplicaSetView {
    const replicaSet = this.#kind.asSet(this.#sets.cache.get(key) ?? object)
    const owner = controllerOf(replicaSet.metadata)
    const related = owner === undefined ? [replicaSet] : this.#sets.cache.byIndex(ownerIndex, owner.uid)
    return {
      replicaSet,
      pods: ownedBy(this.#pods, replicaSet.metadata.uid).filter((pod) => selects(replicaSet.spec?.selector, pod.metadata.labels)),
      relatedPerNode: relatedPerNode(this.#pods, related),
      nowMs: this.#deps.clock.wallMs(),
    }
  }

  async #scale(view: ReplicaSetView, signal: AbortSignal): Promise<(Failure & { readonly cause: unknown }) | undefined> {
    const { namespace } = view.replicaSet.metadata
    const step = planReplicas(view, (name) => this.#pods.cache.get(`${namespace}/${name}`) !== undefined)
    try {
      if (step.kind === 'create') await this.#create(view.replicaSet, step.names, signal)
      if (step.kind === 'delete') await this.#delete(view.replicaSet, step.pods, signal)
      return undefined
    } catch (cause) {
      if (step.kind === 'none' || !(cause instanceof ApiError)) throw cause
      return { reason: step.kind === 'create' ? 'FailedCreate' : 'FailedDelete', message: cause.message, cause }
    }
  }

  /** One Pod first, then twice as many each time: a mistake that refuses all Pods costs one request. */
  async #create(replicaSet: ReplicaSet, names: readonly string[], signal: AbortSignal): Promise<void> {
    let size = 1
    for (let at = 0; at < names.length && !signal.aborted; at += size / 2) {
      const results = await Promise.allSettled(names.slice(at, at + size).map((name) => this.#createOne(replicaSet, name)))
      const failed = results.find((result) => result.status === 'rejected')
      if (failed !== undefined) throw failed.reason
      size *= 2
    }
  }

  async #createOne(replicaSet: ReplicaSet, name: string): Promise<void> {
    const template = replicaSet.spec?.template
    const { namespace, name: ownerName = '' } = replicaSet.metadata
    const requests = requestsFor(replicaSet)
    const own = template?.metadata?.annotations
    const annotations = requests === undefined ? own : { ...own, ...requests }
    try {
      const pod = await this.#deps.client.resource(podType).create({
        metadata: {
          name, namespace, generateName: `${ownerName}-`,
          labels: template?.metadata?.labels, annotations, finalizers: template?.metadata?.finalizers,
          ownerReferences: [controllerReference(groupVersion(this.#kind.type), this.#kind.type.kind, replicaSet.metadata)],
        },
        spec: template?.spec,
      })
      this.#pods.assume(pod)
      this.#events.event(this.#about(replicaSet), 'Normal', 'SuccessfulCreate', `Created pod: ${name}`)
    } catch (error) {
      const isEnding = isNamespaceTerminating(error)
      if (!isEnding && !isAlreadyExists(error)) this.#tellFailure(replicaSet, 'FailedCreate', `Error creating: ${messageOf(error)}`)
      throw error
    }
  }

  async #delete(replicaSet: ReplicaSet, pods: readonly Pod[], signal: AbortSignal): Promise<void> {
    for (const pod of pods) {
      if (signal.aborted) return
      await this.#deleteOne(replicaSet, pod)
    }
  }

  async #deleteOne(replicaSet: ReplicaSet, pod: Pod): Promise<void> {
    try {
      const isDeleted = await deleteObject(this.#deps.client, this.#pods, pod)
      if (isDeleted) this.#events.event(this.#about(replicaSet), 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`)
    } catch (error) {
      this.#tellFailure(replicaSet, 'FailedDelete', `Error deleting: ${messageOf(error)}`)
      throw error
    }
  }

  #about(replicaSet: ReplicaSet): ObjectReference {
    const { type } = this.#kind
    return { ...referenceTo(replicaSetType, replicaSet), apiVersion: groupVersion(type), kind: type.kind }
  }

  #tellFailure(replicaSet: ReplicaSet, reason: string, message: string): void {
    this.#events.event(this.#about(replicaSet), 'Warning', reason, message)
  }

  async #report(object: T, view: ReplicaSetView, failure: Failure | undefined): Promise<void> {
    const { replicaSet } = view
    const plain = failure === undefined ? undefined : { reason: failure.reason, message: failure.message }
    const whole = planStatus(view, plain, timestamp(this.#deps.clock.wallMs()))
    const status = this.#kind.countsTerminating ? whole : { ...whole, terminatingReplicas: undefined }
    if (sameStatus(replicaSet, status)) return
    await patchStatus(this.#deps.client, this.#sets, object, { ...status, conditions: status.conditions ?? null }).catch(ifNotFound(undefined))
  }
}

/** Counts that are zero may be absent in what the server stores. */
function sameStatus(replicaSet: ReplicaSet, next: NonNullable<ReplicaSet['status']>): boolean {
  const now = replicaSet.status
  return now !== undefined && now.replicas === next.replicas && (now.fullyLabeledReplicas ?? 0) === next.fullyLabeledReplicas
    && (now.readyReplicas ?? 0) === next.readyReplicas && (now.availableReplicas ?? 0) === next.availableReplicas
    && (now.terminatingReplicas ?? 0) === (next.terminatingReplicas ?? 0)
    && now.observedGeneration === next.observedGeneration && sameJson(now.conditions ?? [], next.conditions ?? [])
}
