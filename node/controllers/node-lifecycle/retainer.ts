// Writes the marks of retained Pods: sets them while a Node is unreachable, and removes them after its return.
import { servingLevel } from '../../../protocol/base/levels.ts'
import type { MemberView } from '../../base/views.ts'
import { ifNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { keyOf } from '../../client/object-cache.ts'
import { nodes as nodeType, pods as podType } from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { isRetained, retainedAnnotation, retainedValue, retentionOf } from '../../objects/pods/retention.ts'
import type { ControllerDeps } from '../controller.ts'
import { evictionOf } from './plan.ts'
import { type Absence, absenceOf, planRetention, releaseInMs } from './retention.ts'

/** `retain` and `release` answer in how many milliseconds they must be called again, if they must. */
export class Retainer {
  readonly #deps: ControllerDeps
  readonly #events

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#events = deps.events('taint-eviction-controller')
  }

  /** Undefined if nothing is retained: the Node answers, has left for good, or some peers do not know the mark. */
  absenceOf(node: Node, member: MemberView | undefined, pods: readonly Pod[]): Absence | undefined {
    const { featureLevel, membership, informers } = this.#deps
    if (member?.state !== 'dead' || featureLevel() < servingLevel) return undefined
    // The machines of a site return one after the other, and the first must not cost the Pods of the others.
    const steady = membership.members().filter(({ state, sinceMs }) => state === 'alive' && sinceMs <= member.sinceMs)
    const { cache } = informers.of(nodeType)
    return absenceOf(
      node,
      pods,
      steady.flatMap(({ name }) => cache.get(name) ?? []),
    )
  }

  /** Marks those that are to be retained, each at the time at which it would have been evicted. */
  retain(node: Node, pods: readonly Pod[], absence: Absence): Promise<readonly (number | undefined)[]> {
    const { cache } = this.#deps.informers.of(podType)
    const current = pods.flatMap((pod) => cache.get(keyOf(pod)) ?? [])
    return Promise.all(current.map((pod) => this.#retainOne(pod, node, absence)))
  }

  async #retainOne(pod: Pod, node: Node, absence: Absence): Promise<number | undefined> {
    const retention = planRetention(pod, absence)
    if (retention === undefined || retention === retentionOf(pod) || !isPodActive(pod)) return undefined
    const nowMs = this.#deps.clock.wallMs()
    const eviction = evictionOf(pod, node.spec?.taints, nowMs)
    if (eviction.kind === 'never') return undefined
    if (eviction.atMs > nowMs) return eviction.atMs - nowMs
    await this.#annotate(pod, retainedValue(pod, retention))
    const message = `Replacing the Pod without deleting it: its node ${node.metadata.name} may only be cut off`
    this.#events.event(referenceTo(podType, pod), 'Normal', 'Retained', message)
    return undefined
  }

  /** Makes ordinary replicas of the Pods of a Node that is back. */
  async release(node: Node, pods: readonly Pod[]): Promise<number | undefined> {
    const retained = pods.filter(isRetained)
    const waitMs = retained.length === 0 ? undefined : releaseInMs(node, retained, this.#deps.clock.wallMs())
    if (waitMs !== 0) return waitMs
    await Promise.all(retained.map((pod) => this.#annotate(pod, null)))
    return undefined
  }

  async #annotate(pod: Pod, value: string | null): Promise<void> {
    const { client, informers } = this.#deps
    const { name = '', namespace, uid } = pod.metadata
    const patch = { metadata: { uid, annotations: { [retainedAnnotation]: value } } }
    // Through the status: a webhook for Pods may have run on this very Node, and be waiting for its replacement.
    const written = await client
      .resource(podType)
      .patch(name, namespace, patch, { subresource: 'status' })
      .catch(ifNotFound(undefined))
    if (written !== undefined) informers.of(podType).assume(written)
  }
}
