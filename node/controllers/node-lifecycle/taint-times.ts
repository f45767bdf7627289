// Since when a node has had the taints that do not say so, as those of `kubectl taint` do not. A Pod's
// `tolerationSeconds` count from then. Whoever takes over the work counts anew, as in Kubernetes. A time in the future
// counts as none. So does that of a machine that has shut down in order: the whole cluster may have been off since, and
// its kubelet needs a moment after the boot.
import { isAhead } from '../../base/ahead.ts'
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Node, Taint } from '../../objects/generated/core-v1.ts'
import { wasShutDown } from '../../objects/pods/shutdown.ts'
import { taintNotReady } from '../../objects/pods/tolerations.ts'

const tellsTime = (time: string | undefined, nowMs: number): time is string =>
  time !== undefined && !isAhead(Date.parse(time), nowMs)
const identityOf = ({ key, value = '' }: Taint): string => `${key}=${value}`

/** See the head of this file. */
export class TaintTimes {
  readonly #clock: Clock
  /** By node, when each of its taints was seen first. */
  readonly #seen = new Map<string, ReadonlyMap<string, string>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The node as if each taint that ends Pods had its time. */
  dated(node: Node): Node {
    const { name = '' } = node.metadata
    const taints = node.spec?.taints ?? []
    const before = this.#seen.get(name)
    this.forget(name)
    const nowMs = this.#clock.wallMs()
    const isOfShutdown = (key: string): boolean => key === taintNotReady && wasShutDown(node)
    const isUndated = ({ key, effect, timeAdded }: Taint): boolean =>
      effect === 'NoExecute' && (isOfShutdown(key) || !tellsTime(timeAdded, nowMs))
    if (!taints.some(isUndated)) return node
    const orNow = (time: string | undefined): string => (tellsTime(time, nowMs) ? time : timestamp(nowMs))
    const times = new Map(
      taints
        .filter(isUndated)
        .map(identityOf)
        .map((identity) => [identity, orNow(before?.get(identity))]),
    )
    this.#seen.set(name, times)
    const withTimes = taints.map((taint) =>
      isUndated(taint) ? { ...taint, timeAdded: times.get(identityOf(taint)) } : taint,
    )
    return { ...node, spec: { ...node.spec, taints: withTimes } }
  }

  forget(nodeName: string): void {
    this.#seen.delete(nodeName)
  }
}
