// Brings displaced Pods back, one of a ReplicaSet at a time. It marks the Pod, for which its ReplicaSet starts one
// more, and evicts it once that serves. No number of replicas changes, and the next scheduler goes on from the mark.
// It runs in the scheduler, because only that knows where a new Pod would go.
import type { Random } from '../../../protocol/base/random.ts'
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { MembershipView } from '../../base/views.ts'
import { WorkQueue, type WorkResult } from '../../base/work-queue.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { evictPod } from '../../client/eviction.ts'
import { type Informer, together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { deployments, nodes, pods as podType, replicaSets } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isOfProject, isReturning, returningAnnotation } from '../../objects/pods/projects.ts'
import { returnLookEveryMs, returnQueue } from '../limits.ts'
import type { ClusterState, Plugin } from '../types.ts'
import {
  findMove,
  type Move,
  obstacleOf,
  planReturn,
  type ReturnView,
  wantsToReturn,
  type Workload,
} from './return-plan.ts'
import { Stability } from './stability.ts'

/** What the scheduler lends to the returner. */
export interface ReturnerDeps {
  readonly client: Client
  /** Those of Pods and Nodes must be filled. */
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly membership: MembershipView
  readonly events: EventRecorder
  readonly plugins: readonly Plugin[]
  /** The scheduler's picture now. */
  readonly cluster: () => ClusterState
}

const replicaSetIndex = 'project-replica-set'

/** `namespace/name` of the ReplicaSet of a project's Pod. These are the keys of the queue. */
function replicaSetKeys(pod: Pod): readonly string[] {
  const owner = isOfProject(pod) ? controllerOf(pod.metadata) : undefined
  return owner?.kind === 'ReplicaSet' ? [`${pod.metadata.namespace}/${owner.name}`] : []
}

const needsLook = (pod: Pod): boolean => wantsToReturn(pod) || isReturning(pod)

/** See the head of this file. */
export class Returner {
  readonly #deps: ReturnerDeps
  readonly #pods: Informer<Pod>
  readonly #stability: Stability
  readonly #queue: WorkQueue

  constructor(deps: ReturnerDeps) {
    this.#deps = deps
    this.#pods = deps.informers.of(podType)
    this.#pods.addIndex(replicaSetIndex, replicaSetKeys)
    this.#stability = new Stability(deps.clock, deps.membership)
    this.#queue = new WorkQueue(
      {
        clock: deps.clock,
        run: (key) => this.#reconcile(key),
        failed: (replicaSet, error) => deps.logger.info('a displaced Pod could not return yet', { replicaSet, error }),
        overflowed: () => this.#pods.cache.list().forEach((pod) => this.#notice(pod)),
      },
      returnQueue,
    )
  }

  /** Works until the answer is called. */
  start(): () => void {
    return together(
      this.#deps.informers.of(nodes).onChange((change) => this.#stability.nodeChanged(change)),
      this.#pods.onChange(({ object }) => this.#notice(object)),
      () => void this.#queue.stop(),
    )
  }

  #notice(pod: Pod): void {
    const [key] = replicaSetKeys(pod)
    if (key !== undefined && needsLook(pod)) this.#queue.addAfter(key, returnLookEveryMs)
  }

  #view(key: string): ReturnView {
    const pods = this.#pods.cache.byIndex(replicaSetIndex, key).filter(isPodActive)
    return { pods, cluster: this.#deps.cluster(), nowMs: this.#deps.clock.wallMs() }
  }

  async #reconcile(key: string): Promise<WorkResult> {
    const view = this.#view(key)
    if (!view.pods.some(needsLook)) return {}
    const returning = view.pods.find(isReturning)
    await (returning === undefined ? this.#begin(key, view) : this.#proceed(key, returning))
    return { againAfterMs: returnLookEveryMs }
  }

  #findMove(key: string, view: ReturnView): Move | undefined {
    return findMove(view, this.#stability.stableFor(key), this.#deps.plugins, this.#deps.random)
  }

  async #begin(key: string, view: ReturnView): Promise<void> {
    const { events, clock } = this.#deps
    const move = this.#findMove(key, view)
    if (move === undefined) return
    const workload = await this.#workloadOf(move.pod)
    if (workload === undefined || obstacleOf(workload) !== undefined) return
    await this.#mark(move.pod, timestamp(clock.wallMs()))
    const message = `Node ${move.nodeName} is available: this Pod ends once its replacement is ready`
    events.event(referenceTo(podType, move.pod), 'Normal', 'Returning', message)
  }

  async #proceed(key: string, old: Pod): Promise<void> {
    const workload = await this.#workloadOf(old)
    const view = this.#view(key)
    const step = planReturn(old, view, workload)
    if (step.kind === 'wait') return
    if (step.kind === 'cancel') {
      await this.#mark(old, null)
      this.#deps.events.event(referenceTo(podType, old), 'Warning', 'ReturnCancelled', `The Pod stays: ${step.reason}`)
    } else {
      await evictPod(this.#deps.client, old)
    }
    // Replicas that one fault has displaced count as one return, and follow each other without a wait.
    const rest = { ...view, pods: view.pods.filter((pod) => !isReturning(pod)) }
    if (step.kind === 'cancel' || this.#findMove(key, rest) === undefined) this.#stability.countReturn(key)
  }

  /** Asks the API: returns are too rare to watch all Deployments for them. */
  async #workloadOf({ metadata }: Pod): Promise<Workload | undefined> {
    const { client } = this.#deps
    const { namespace } = metadata
    const setName = controllerOf(metadata)?.name ?? ''
    const replicaSet = await client.resource(replicaSets).get(setName, namespace).catch(ifNotFound(undefined))
    const owner = replicaSet && controllerOf(replicaSet.metadata)
    if (replicaSet === undefined || owner?.kind !== 'Deployment') return undefined
    const deployment = await client.resource(deployments).get(owner.name, namespace).catch(ifNotFound(undefined))
    return deployment && { replicaSet, deployment }
  }

  async #mark(pod: Pod, since: string | null): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata
    const metadata = { uid, annotations: { [returningAnnotation]: since } }
    this.#pods.assume(await this.#deps.client.resource(podType).patch(name, namespace, { metadata }))
  }
}
