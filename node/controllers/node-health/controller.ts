// Writes the verdict on a node's health into its Node, as a condition and a taint, and replaces the Pods that cannot
// run there (plan.ts). It runs with the controllers, which an unhealthy node gives up, so that node need write nothing.
import { healthLevel } from '../../../protocol/base/levels.ts'
import { timestamp } from '../../base/clock.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ifNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import {
  nodes as nodeType,
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  pods as podType,
  replicaSets as setType,
} from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { hasHealthyNode } from '../../objects/nodes/confinement.ts'
import { faultOf, type Unhealth, unhealthOf } from '../../objects/nodes/health.ts'
import { isPodActive, isPodReady, withPodCondition } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { awaitsSuccessor, isLeavingNode, leavingAnnotation } from '../../objects/pods/shutdown.ts'
import { isUniquePod } from '../../objects/unique-pods.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { unhealthyLookMs } from '../limits.ts'
import { deleteObject } from '../writing.ts'
import { planConditions, planExclusion, planPod } from './plan.ts'

const nodeIndex = 'node'

/** The node health controller. Keys are nodes. */
export const nodeHealthController = (deps: ControllerDeps): Controller => new NodeHealthController(deps)

class NodeHealthController implements Controller {
  readonly name = 'nodehealth'
  readonly #deps: ControllerDeps
  readonly #nodes
  readonly #pods
  readonly #claims
  readonly #volumes
  readonly #sets
  readonly #events

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#nodes = deps.informers.of(nodeType)
    this.#pods = deps.informers.of(podType)
    this.#claims = deps.informers.of(claimType)
    this.#volumes = deps.informers.of(volumeType)
    this.#sets = deps.informers.of(setType)
    this.#pods.addIndex(nodeIndex, (pod) => (pod.spec?.nodeName === undefined ? [] : [pod.spec.nodeName]))
    this.#events = deps.events('node-health-controller')
  }

  watch(sink: KeySink): () => void {
    const addAll = (): void => this.#nodes.cache.list().forEach(({ metadata }) => sink.add(metadata.name ?? ''))
    return together(
      this.#nodes.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
      this.#deps.health?.onChange(addAll) ?? (() => undefined),
    )
  }

  async reconcile(name: string): Promise<WorkResult> {
    const node = this.#nodes.cache.get(name)
    if (node === undefined) return settled
    const unhealth = this.#unhealthOf(name)
    if (unhealth === undefined && unhealthOf(node) !== undefined) await this.#keepPods(node)
    const marked = await this.#mark(node, unhealth)
    if (unhealth?.isExcluded !== true) return settled
    await Promise.all(this.#podsOn(name).map((pod) => this.#treat(pod, marked, unhealth)))
    return { againAfterMs: unhealthyLookMs }
  }

  #podsOn(name: string): readonly Pod[] {
    return this.#pods.cache.byIndex(nodeIndex, name)
  }

  #unhealthOf(name: string): Unhealth | undefined {
    const { featureLevel, health } = this.#deps
    // The controllers of an earlier version would never remove the taint.
    if (featureLevel() < healthLevel) return undefined
    return health?.unhealthy().find((one) => one.name === name)
  }

  /** Returns the Node as it is then. */
  async #mark(node: Node, unhealth: Unhealth | undefined): Promise<Node> {
    const nowMs = this.#deps.clock.wallMs()
    const taints = planExclusion(node, unhealth?.isExcluded === true, nowMs)
    const tainted =
      taints === undefined ? node : await this.#patch(node, { spec: { taints: taints.length === 0 ? null : taints } })
    const conditions = planConditions(tainted, unhealth?.cause, nowMs)
    if (conditions === undefined) return tainted
    const marked = await this.#patch(tainted, { status: { conditions } }, 'status')
    const reference = referenceTo(nodeType, node)
    if (unhealth === undefined) this.#events.event(reference, 'Normal', 'NodeHealthy', 'The node is healthy again')
    else this.#events.event(reference, 'Warning', 'NodeUnhealthy', `The node is unhealthy: ${faultOf(unhealth.cause)}`)
    return marked
  }

  async #patch(node: Node, change: object, subresource?: 'status'): Promise<Node> {
    const { name = '', uid, resourceVersion } = node.metadata
    const patch = { metadata: { uid, resourceVersion }, ...change }
    const written = await this.#deps.client
      .resource(nodeType)
      .patch(name, undefined, patch, subresource && { subresource })
    this.#nodes.assume(written)
    return written
  }

  async #treat(pod: Pod, node: Node, unhealth: Unhealth): Promise<void> {
    const { client, clock } = this.#deps
    const claim = (key: string) => this.#claims.cache.get(key)
    const volumes = { claim, volume: (name: string) => this.#volumes.cache.get(name) }
    const step = planPod(pod, node, unhealth, {
      isUnique: isUniquePod(pod, (name) => claim(`${pod.metadata.namespace}/${name}`)),
      hasHealthyNode: hasHealthyNode(pod, this.#nodes.cache.list(), volumes),
    })
    if (step === undefined || step.atMs > clock.wallMs()) return
    if (step.kind === 'succeed' && !awaitsSuccessor(pod)) return this.#askForSuccessor(pod, true)
    if (step.kind === 'succeed' && !this.#hasSuccessor(pod)) return
    // A finalizer may keep it.
    if (pod.metadata.deletionGracePeriodSeconds === 0) return
    const isMarked = pod.metadata.deletionTimestamp !== undefined
    const message = `Replacing the Pod, because its node ${node.metadata.name} is unhealthy: ${faultOf(unhealth.cause)}`
    const told = isMarked ? pod : await this.#tell(pod, message)
    if (told === undefined) return
    const { resourceVersion } = told.metadata
    await deleteObject(client, this.#pods, told, {
      resourceVersion,
      ...(step.kind === 'forget' ? { gracePeriodSeconds: 0 } : {}),
    })
    if (!isMarked) this.#events.event(referenceTo(podType, pod), 'Normal', 'NodeUnhealthy', message)
  }

  /** For the failure policy of a Job. The write names the version for which the deletion was decided. */
  #tell(pod: Pod, message: string): Promise<Pod | undefined> {
    const { client, clock } = this.#deps
    const { name = '', namespace, uid, resourceVersion, generation } = pod.metadata
    const condition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'NodeUnhealthy',
      message,
      observedGeneration: generation,
    }
    const conditions = withPodCondition(pod.status?.conditions, condition, timestamp(clock.wallMs()))
    const patch = { metadata: { uid, resourceVersion }, status: { conditions } }
    return client
      .resource(podType)
      .patch(name, namespace, patch, { subresource: 'status' })
      .catch(ifNotFound(undefined))
  }

  /** Whether its ReplicaSet has all its replicas ready without the Pods that wait for a successor. */
  #hasSuccessor(pod: Pod): boolean {
    const owner = controllerOf(pod.metadata)
    const set = this.#sets.cache.get(`${pod.metadata.namespace}/${owner?.name}`)
    const siblings = this.#pods.cache.list().filter((one) => controllerOf(one.metadata)?.uid === owner?.uid)
    const serving = siblings.filter((one) => isPodActive(one) && isPodReady(one))
    const wanted = set?.spec?.replicas ?? Infinity
    return serving.filter((one) => !awaitsSuccessor(one)).length >= wanted
  }

  /** A Node that has recovered keeps the Pods whose successors are not ready yet. */
  async #keepPods(node: Node): Promise<void> {
    const waiting = isLeavingNode(node) ? [] : this.#podsOn(node.metadata.name ?? '').filter(awaitsSuccessor)
    await Promise.all(waiting.map((pod) => this.#askForSuccessor(pod, false)))
  }

  async #askForSuccessor(pod: Pod, isWanted: boolean): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata
    const patch = { metadata: { uid, annotations: { [leavingAnnotation]: isWanted ? uid : null } } }
    const written = await this.#deps.client.resource(podType).patch(name, namespace, patch).catch(ifNotFound(undefined))
    if (written !== undefined) this.#pods.assume(written)
  }
}
