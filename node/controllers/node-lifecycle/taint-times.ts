// Since when a node has had the taints that do not say so, as those of `kubectl taint` do not. A Pod's `tolerationSeconds` count
// from then. Whoever takes over the work counts anew, as in Kubernetes.
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Node, Taint } from '../../objects/generated/core-v1.ts'

const isUndated = ({ effect, timeAdded }: Taint): boolean => effect === 'NoExecute' && timeAdded === undefined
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
    if (!taints.some(isUndated)) return node
    const now = timestamp(this.#clock.wallMs())
    const times = new Map(taints.filter(isUndated).map(identityOf).map((identity) => [identity, before?.get(identity) ?? now]))
    this.#seen.set(name, times)
    const withTimes = taints.map((taint) => (isUndated(taint) ? { ...taint, timeAdded: times.get(identityOf(taint)) } : taint))
    return { ...node, spec: { ...node.spec, taints: withTimes } }
  }

  forget(nodeName: string): void {
    this.#seen.delete(nodeName)
  }
}
