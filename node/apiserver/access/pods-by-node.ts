// Which Pods are bound to which node, for the decisions about what a node may read. It asks the store's index: a
// question costs as much as the node has Pods, however many the cluster has. Whoever hears of a Pod by a watch and then
// asks for what it refers to finds it here.
import { required } from '../../../protocol/base/assert.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { stringIn } from '../../objects/access.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { onNode } from '../node-index.ts'
import type { Rest } from '../rest.ts'
import type { Storage } from '../storage.ts'

export class PodsByNode {
  readonly #storage: Storage
  readonly #kind: ResourceDefinition

  constructor({ storage, kinds }: Pick<Rest, 'storage' | 'kinds'>) {
    this.#storage = storage
    this.#kind = required(kinds.stored('', 'pods'), 'the kind of Pods')
  }

  /** The Pods that are bound to a node, as this peer has them now. */
  on(node: string): Iterable<JsonObject> {
    if (node === '') return []
    const storage = this.#storage
    const { items } = storage.store.range(storage.prefix(this.#kind, ''), { only: onNode(storage, this.#kind, node) })
    return items
      .values()
      .map((stored) => storage.decode(this.#kind, stored))
      .filter((pod: JsonOf<Pod>) => stringIn(pod, 'spec', 'nodeName') === node)
  }
}
