// Which Pods are bound to which node, for the decisions about what a node may read. It follows the state change by change: a question
// costs as much as the node has Pods, however many the cluster has. Nothing is held until the first one. Whoever hears of a Pod by a watch
// and then asks for what it refers to finds it here: this follower takes fewer steps to hear of it.
import { required } from '../../../protocol/base/assert.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { stringIn } from '../../objects/access.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { behind, storeClosed } from '../../store/errors.ts'
import type { StateWatch, StoredValue } from '../../store/types.ts'
import type { Rest } from '../rest.ts'
import type { Storage } from '../storage.ts'
import { textsNamed } from '../stored-texts.ts'

/** The Pods that may be on each node, by their keys: they name it. They are decoded when somebody asks for that node. */
type Homes = Map<string, Map<string, StoredValue>>

export class PodsByNode {
  readonly #storage: Storage
  readonly #kind: ResourceDefinition
  #homes: Homes | undefined

  constructor({ storage, kinds }: Pick<Rest, 'storage' | 'kinds'>) {
    this.#storage = storage
    this.#kind = required(kinds.stored('', 'pods'), 'the kind of Pods')
  }

  /** The Pods that are bound to a node, as this peer has them now. */
  on(node: string): Iterable<JsonObject> {
    this.#homes ??= this.#begin()
    const named = node === '' ? undefined : this.#homes.get(node)
    return named?.values().map((stored) => this.#storage.decode(this.#kind, stored)).filter((pod: JsonOf<Pod>) => stringIn(pod, 'spec', 'nodeName') === node) ?? []
  }

  #begin(): Homes {
    const { store } = this.#storage
    const prefix = this.#storage.prefix(this.#kind, '')
    const homes: Homes = new Map()
    const watch = store.watch(prefix, store.revision())
    for (const stored of store.range(prefix).items) put(homes, stored)
    void this.#follow(homes, watch)
    return homes
  }

  /** Ends when the watch does: the next question begins anew. */
  async #follow(homes: Homes, watch: StateWatch): Promise<void> {
    try {
      for (;;) for (const event of (await watch.next()).events) {
        if (event.previous !== undefined) remove(homes, event.previous)
        if (event.kind === 'put') put(homes, event.value)
      }
    } catch (error) {
      this.#homes = undefined
      if (!behind.is(error) && !storeClosed.is(error)) throw error
    }
  }
}

const nodeNamesIn = textsNamed('nodeName')

function put(homes: Homes, stored: StoredValue): void {
  for (const node of nodeNamesIn(stored.value)) homes.set(node, (homes.get(node) ?? new Map<string, StoredValue>()).set(stored.key, stored))
}

function remove(homes: Homes, { key, value }: StoredValue): void {
  for (const node of nodeNamesIn(value)) {
    const pods = homes.get(node)
    pods?.delete(key)
    if (pods?.size === 0) homes.delete(node)
  }
}
