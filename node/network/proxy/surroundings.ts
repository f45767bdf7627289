// What the choice of endpoints depends on beside a Service and its slices: who is suspected, and where the Nodes are.
// In a large cluster that is dear to find out and changes far less often than endpoints, so it is found out once after
// each change. It chooses nothing.
import type { MembershipView, MemberView } from '../../base/views.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { nodes } from '../../client/resource-types.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { internalAddress, nodesByAddress, zoneAnnotation, zoneOf } from '../../objects/node-address.ts'
import { addressesAnnotation } from '../../objects/services/allowed-clients.ts'
import type { ServingInput } from './model.ts'

export interface SurroundingsDeps {
  readonly informers: Informers
  readonly membership: MembershipView
}

function locationOf(node: Node | undefined): string {
  const annotations = node?.metadata.annotations
  return [zoneOf(node), annotations?.[zoneAnnotation], annotations?.[addressesAnnotation]].join(' ')
}

export class Surroundings {
  readonly #deps: SurroundingsDeps
  readonly #self: string
  readonly #slicesOf: ServingInput['slicesOf']
  #members: readonly MemberView[] | undefined
  #nodeByAddress: ReadonlyMap<string, string> | undefined

  /** `self`: name of this node. */
  constructor(deps: SurroundingsDeps, self: string) {
    this.#deps = deps
    this.#self = self
    this.#slicesOf = slicesByService(deps.informers)
  }

  /** Tells `changed` whenever `now` may answer something else. The answer ends it. */
  follow(changed: () => void): () => void {
    const { informers, membership } = this.#deps
    this.#members = undefined
    return together(
      membership.onChange(() => {
        this.#members = undefined
        changed()
      }),
      informers.of(nodes).onChange(({ kind, object, previous }) => {
        const hasMoved = kind !== 'updated' || internalAddress(previous) !== internalAddress(object)
        if (hasMoved) this.#nodeByAddress = undefined
        if (hasMoved || locationOf(previous) !== locationOf(object)) changed()
      }),
    )
  }

  /** Only while it follows. Parts that have not changed are the same objects as before. */
  now(): ServingInput {
    const { cache } = this.#deps.informers.of(nodes)
    this.#members ??= [...this.#deps.membership.members()]
    this.#nodeByAddress ??= nodesByAddress(cache.list())
    return {
      slicesOf: this.#slicesOf,
      members: this.#members,
      self: this.#self,
      zone: zoneOf(cache.get(this.#self)),
      nodeByAddress: this.#nodeByAddress,
      nodeOf: (name) => cache.get(name),
    }
  }
}
