// The load balancer addresses that this peer should answer for, over time. It follows Services, endpoints, Nodes and
// members in the peer's own copy, and asks the ranking again only about what has changed: for an endpoint, its
// Service's addresses.
import type { HealthView, MembershipView } from '../../base/views.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { endpointSlices, namespaces, nodes, services } from '../../client/resource-types.ts'
import { servicesByAddress } from '../../client/services-by-address.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import { apiBalancer } from '../../objects/api-services.ts'
import type { Node, Service } from '../../objects/generated/core-v1.ts'
import { guestsIn, isGuestNode } from '../../objects/guest-nodes.ts'
import { internalAddress, networksAnnotation, nodesByAddress, strangersTo } from '../../objects/node-address.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { isShutDown } from '../../objects/pods/shutdown.ts'
import { serviceKeys } from '../../objects/services/endpoints.ts'
import { ownAddressesOf } from '../../objects/services/load-balancer.ts'
import { followRehearsal, isRehearsing } from '../rehearsal-filter.ts'
import { heldAddresses, type RankingInput } from './ranking.ts'

export interface WantedDeps {
  readonly informers: Informers
  readonly membership: MembershipView
  /** Not the taint of the Node: an unhealthy node's own state may stand still. */
  readonly health?: HealthView | undefined
}

/** What the ranking knows of Nodes. */
type Places = Pick<RankingInput, 'nodeByAddress' | 'guests' | 'shuttingDown' | 'strangersTo'>

/** What of a Node they are made of. */
const placeOf = (node: Node): readonly unknown[] => [
  internalAddress(node),
  isGuestNode(node),
  isShutDown(node),
  node.metadata.annotations?.[networksAnnotation],
]

function placesOf(all: readonly Node[]): Places {
  const strangers = new Map<string, readonly string[]>()
  return {
    nodeByAddress: nodesByAddress(all),
    guests: guestsIn(all),
    shuttingDown: new Set(all.filter(isShutDown).map(({ metadata }) => metadata.name ?? '')),
    strangersTo: (address) => strangers.getOrInsertComputed(address, () => strangersTo(address, all)),
  }
}

const addressesOf = (service: Service | undefined): readonly string[] =>
  service === undefined ? [] : ownAddressesOf(service)

export class WantedAddresses {
  readonly #deps: WantedDeps
  readonly #self: string
  readonly #slicesOf: RankingInput['slicesOf']
  readonly #holdersOf: (address: string) => readonly Service[]
  /** The addresses for which this peer answers, as Services spell them. */
  readonly #held = new Set<string>()
  /** Addresses that are to be ranked again. */
  readonly #due = new Set<string>()
  /** These two are undefined after a change; then all addresses are due. */
  #places: Places | undefined
  #members: RankingInput['members'] | undefined

  /** `self`: name of this node. */
  constructor(deps: WantedDeps, self: string) {
    this.#deps = deps
    this.#self = self
    this.#slicesOf = slicesByService(deps.informers)
    this.#holdersOf = servicesByAddress(deps.informers)
    // Asked for now, so that who waits for the first lists waits for these.
    deps.informers.of(nodes)
    deps.informers.of(namespaces)
  }

  /** Tells `changed` whenever `now` may answer something else. The answer ends it. */
  follow(changed: () => void): () => void {
    const { informers, membership, health } = this.#deps
    const { cache } = informers.of(services)
    const membersChanged = (): void => {
      this.#members = undefined
      changed()
    }
    const touch = (...touched: readonly (Service | undefined)[]): void => {
      const addresses = touched.flatMap(addressesOf)
      for (const address of addresses) this.#due.add(address)
      if (addresses.length > 0) changed()
    }
    return together(
      informers.of(services).onChange(({ object, previous }) => touch(object, previous)),
      informers.of(endpointSlices).onChange(({ object, previous = object }) => {
        for (const key of [...serviceKeys(object), ...serviceKeys(previous)]) touch(cache.get(key))
      }),
      informers.of(nodes).onChange(({ kind, object, previous }) => {
        if (kind === 'updated' && sameJson(placeOf(previous), placeOf(object))) return
        this.#places = undefined
        changed()
      }),
      followRehearsal(informers, changed),
      membership.onChange(membersChanged),
      health?.onChange(membersChanged) ?? (() => undefined),
    )
  }

  /** Whether another live machine could answer for the address. */
  hasSubstitute(address: string): boolean {
    const { informers, membership } = this.#deps
    const { nodeByAddress, guests, strangersTo: strangers } = placesOf(informers.of(nodes).cache.list())
    const unable = new Set([this.#self, ...guests, ...(strangers?.(address) ?? [])])
    const able = new Set(nodeByAddress.values()).difference(unable)
    return membership.members().some(({ name, state }) => state === 'alive' && able.has(name))
  }

  /** Only while it follows. */
  now(): readonly string[] {
    const { informers, membership } = this.#deps
    const { cache } = informers.of(services)
    const areAllDue = this.#places === undefined || this.#members === undefined
    const due = new Set([...this.#due, ...(areAllDue ? cache.list().flatMap(ownAddressesOf) : [])])
    this.#due.clear()
    this.#places ??= placesOf(informers.of(nodes).cache.list())
    this.#members ??= [...membership.members()]
    const excluded = new Set(
      this.#deps.health?.unhealthy().flatMap(({ name, isExcluded }) => (isExcluded ? [name] : [])),
    )
    const input = { ...this.#places, excluded, members: this.#members, slicesOf: this.#slicesOf, self: this.#self }
    for (const address of due) {
      const held = heldAddresses({ ...input, services: this.#holdersOf(address) })
      if (held.includes(plainAddress(address) ?? '')) this.#held.add(address)
      else this.#held.delete(address)
    }
    // Restored Services have the original's addresses. That of the API is never restored.
    const allowed = isRehearsing(informers) ? addressesOf(cache.get(keyOf({ metadata: apiBalancer }))) : [...this.#held]
    return allowed.flatMap((address) => (this.#held.has(address) ? (plainAddress(address) ?? []) : [])).sort()
  }
}
