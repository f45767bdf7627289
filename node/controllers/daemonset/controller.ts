// Carries out the plans of DaemonSets: keeps the history of the template, makes and deletes Pods, writes the status.
// Every change of a node's labels or taints is a look at all DaemonSets.
import { messageOf } from '../../base/errors.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { isAlreadyExists } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { controllerRevisions as revisionType, daemonSets as daemonSetType, nodes as nodeType, pods as podType } from '../../client/resource-types.ts'
import type { ControllerRevision, DaemonSet, DaemonSetStatus } from '../../objects/generated/apps-v1.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { claimChildren } from '../adopt.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { daemonWait } from '../limits.ts'
import { ownerKeys, ownersIn, watchChildren } from '../owner-keys.ts'
import { byOwner, ownerIndex } from '../ownership-index.ts'
import { forgetRevisions, writeRevision } from '../revision-writer.ts'
import { planRevision, revisionLabel, surplusRevisions } from '../revisions.ts'
import { deleteObject, patchStatus } from '../writing.ts'
import { hashOf, nodeOf, podFor } from './placement.ts'
import { planDaemonSet, type PodToDelete } from './plan.ts'

/** The DaemonSet controller. */
export function daemonSetController(deps: ControllerDeps): Controller {
  return new DaemonSetController(deps)
}

const uidOf = (pod: Pod): string => pod.metadata.uid ?? ''
const placement = (node: Node | undefined): unknown => [node?.metadata.labels, node?.spec?.taints]

class DaemonSetController implements Controller {
  readonly name = 'daemonset'
  readonly #deps: ControllerDeps
  readonly #sets
  readonly #pods
  readonly #nodes
  readonly #revisions
  readonly #events
  /**
   * By DaemonSet and node: the UID of the latest Pod, kept after it is gone. After a restart without it, a name may
   * repeat, or a node may get a second Pod, which the next pass deletes.
   */
  readonly #latestPods = new Map<string, Map<string, string>>()

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#sets = deps.informers.of(daemonSetType)
    this.#pods = deps.informers.of(podType)
    this.#nodes = deps.informers.of(nodeType)
    this.#revisions = deps.informers.of(revisionType)
    this.#pods.addIndex(ownerIndex, byOwner)
    this.#revisions.addIndex(ownerIndex, byOwner)
    this.#events = deps.events('daemonset-controller')
  }

  watch(sink: KeySink): () => void {
    return together(
      this.#sets.onChange(({ object }) => sink.add(keyOf(object))),
      this.#nodes.onChange(({ kind, object, previous }) => {
        const isMoved = kind !== 'updated' || !sameJson(placement(object), placement(previous))
        if (isMoved) this.#sets.cache.list().forEach((set) => sink.addAfter(keyOf(set), this.#gatherMs()))
      }),
      watchChildren(this.#pods, sink, (pod) => this.#ownersOf(pod), () => this.#gatherMs()),
    )
  }

  #gatherMs(): number {
    const nodes = this.#nodes.cache.size
    return nodes < daemonWait.fewestNodes ? 0 : nodes * daemonWait.msPerNode
  }

  #ownersOf(pod: Pod): readonly string[] {
    return ownerKeys('DaemonSet', ownersIn(this.#sets), pod)
  }

  async reconcile(key: string, signal: AbortSignal): Promise<WorkResult> {
    const set = this.#sets.cache.get(key)
    if (set === undefined) {
      this.#latestPods.delete(key)
      return settled
    }
    const pods = await claimChildren(this.#deps.client, daemonSetType, set, this.#pods)
    const revisions = await claimChildren(this.#deps.client, daemonSetType, set, this.#revisions)
    const update = await writeRevision(this.#deps.client, this.#revisions, planRevision(set, 'DaemonSet', revisions, set.status?.collisionCount ?? 0))
    const plan = update === undefined ? undefined : planDaemonSet({ set, nodes: this.#nodes.cache.list(), pods, update, nowMs: this.#deps.clock.wallMs() })
    if (update === undefined || plan === undefined) {
      await this.#report(set, { ...noneYet, ...set.status, collisionCount: (set.status?.collisionCount ?? 0) + 1 })
      return { againAfterMs: 0 }
    }
    const latest = this.#noteLatestPods(key, pods, update)
    await this.#report(set, plan.status)
    for (const one of plan.remove) await this.#delete(set, one)
    const byNode = Map.groupBy(pods, nodeOf)
    for (const node of plan.create) {
      if (signal.aborted) return settled
      const earlierUids = (byNode.get(node) ?? []).map(uidOf).concat(latest.get(node) ?? [])
      latest.set(node, uidOf(await this.#create(set, update, node, earlierUids)))
    }
    const used = new Set([hashOf(update), ...pods.map((pod) => pod.metadata.labels?.[revisionLabel])])
    await forgetRevisions(this.#deps.client, this.#revisions, surplusRevisions(set, revisions, (one) => used.has(hashOf(one))))
    return { againAfterMs: plan.againAfterMs }
  }

  #noteLatestPods(key: string, pods: readonly Pod[], update: ControllerRevision): Map<string, string> {
    const latest = this.#latestPods.get(key) ?? new Map<string, string>()
    this.#latestPods.set(key, latest)
    for (const pod of pods) if (pod.metadata.labels?.[revisionLabel] === hashOf(update)) latest.set(nodeOf(pod), uidOf(pod))
    for (const node of latest.keys()) if (this.#nodes.cache.get(node) === undefined) latest.delete(node)
    return latest
  }

  async #create(set: DaemonSet, update: ControllerRevision, node: string, earlierUids: readonly string[]): Promise<Pod> {
    const isTaken = (name: string): boolean => {
      const namesake = this.#pods.cache.get(`${set.metadata.namespace}/${name}`)
      return namesake !== undefined && nodeOf(namesake) !== node
    }
    const pod = podFor(set, update, node, earlierUids, isTaken)
    try {
      const created = await this.#deps.client.resource(podType).create(pod)
      this.#pods.assume(created)
      this.#events.event(referenceTo(daemonSetType, set), 'Normal', 'SuccessfulCreate', `Created pod: ${pod.metadata.name}`)
      return created
    } catch (error) {
      if (!isAlreadyExists(error)) this.#events.event(referenceTo(daemonSetType, set), 'Warning', 'FailedCreate', `Error creating: ${messageOf(error)}`)
      throw error
    }
  }

  async #delete(set: DaemonSet, { pod, event }: PodToDelete): Promise<void> {
    const { name = '', namespace } = pod.metadata
    const about = referenceTo(daemonSetType, set)
    const where = `${namespace}/${name} on node ${nodeOf(pod)}`
    if (event === 'FailedDaemonPod') this.#events.event(about, 'Warning', event, `Found failed daemon pod ${where}, will try to kill it`)
    if (event === 'SucceededDaemonPod') this.#events.event(about, 'Normal', event, `Found succeeded daemon pod ${where}, will try to delete it`)
    const isDeleted = await deleteObject(this.#deps.client, this.#pods, pod)
    if (isDeleted) this.#events.event(about, 'Normal', 'SuccessfulDelete', `Deleted pod: ${name}`)
  }

  async #report(set: DaemonSet, status: DaemonSetStatus): Promise<void> {
    const now = set.status
    if (now !== undefined && counts.every((field) => (now[field] ?? 0) === (status[field] ?? 0))) return
    await patchStatus(this.#deps.client, this.#sets, set, status)
  }
}

const noneYet = { desiredNumberScheduled: 0, currentNumberScheduled: 0, numberMisscheduled: 0, numberReady: 0 }
const counts = [
  'desiredNumberScheduled', 'currentNumberScheduled', 'numberMisscheduled', 'numberReady', 'numberAvailable', 'numberUnavailable', 'updatedNumberScheduled', 'observedGeneration', 'collisionCount',
] as const
