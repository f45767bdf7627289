// Which load balancer addresses this peer answers for. Pure: every peer computes it from what it knows itself. The live peers
// with an endpoint are the candidates (objects/announcer.ts says which of them announces), and when the one that announced
// seems gone, another does at once. Where views differ two may announce for a moment; both serve.
import type { MemberView } from '../../base/views.ts'
import { keyOf } from '../../client/object-cache.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import { byPrecedence, isLocalOnly } from '../../objects/services/address-sharing.ts'
import { announcerOf, servingNodes, servingShared } from '../../objects/services/announcer.ts'
import { ownAddressesOf } from '../../objects/services/load-balancer.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'

export interface RankingInput {
  readonly services: readonly Service[]
  /** EndpointSlices of a Service, by `namespace/name`. */
  readonly slicesOf: (key: string) => readonly EndpointSlice[]
  readonly members: readonly MemberView[]
  /** Name of this node. */
  readonly self: string
  /** Node name by node address, for endpoints that name no node; its names are all the nodes. */
  readonly nodeByAddress: ReadonlyMap<string, string>
  /** Nodes that answer for no address. */
  readonly guests: ReadonlySet<string>
  /** Nodes that shut down: they answer only for their own endpoints, or if nobody else can. */
  readonly shuttingDown?: ReadonlySet<string>
  /** Unhealthy nodes: they answer only if nobody else can. */
  readonly excluded?: ReadonlySet<string>
  /** Nodes that cannot answer for this one, since they are in another network. */
  readonly strangersTo?: (address: string) => readonly string[]
}

/** Lists of members and of strangers are never changed, and in a large cluster they are long. */
const knownAlive = new WeakMap<readonly MemberView[], ReadonlySet<string>>()
const knownPresent = new WeakMap<readonly MemberView[], ReadonlySet<string>>()
const knownStrangers = new WeakMap<readonly string[], ReadonlySet<string>>()

function once<List extends object>(known: WeakMap<List, ReadonlySet<string>>, list: List, names: () => Iterable<string>): ReadonlySet<string> {
  const found = known.get(list) ?? new Set(names())
  known.set(list, found)
  return found
}

/** The members that this node leaves addresses to. What an unhealthy node suspects may come from its own network. */
function takenForAlive({ members, self, excluded }: RankingInput): ReadonlySet<string> {
  const namesIn = (...states: readonly MemberView['state'][]): readonly string[] =>
    members.filter(({ state }) => states.includes(state)).map(({ name }) => name)
  if (excluded?.has(self) === true) return once(knownPresent, members, () => namesIn('alive', 'suspect'))
  return once(knownAlive, members, () => namesIn('alive'))
}

/** Who may answer for an address of these Services. All Nodes are gone through only if none of them serves. */
function candidatesFor(holders: readonly Service[], ip: string, input: RankingInput): readonly string[] {
  const { self, guests, nodeByAddress } = input
  const alive = takenForAlive(input)
  const strangerNames = input.strangersTo?.(ip) ?? []
  const strangers = once(knownStrangers, strangerNames, () => strangerNames)
  const isAble = (name: string): boolean => (name === self || alive.has(name)) && !guests.has(name) && !strangers.has(name)
  const serving = servingShared(holders, (service) =>
    servingNodes(ip, input.slicesOf(keyOf(service)), nodeByAddress, guests).filter(isAble))
  const isHealthy = (name: string): boolean => input.excluded?.has(name) !== true
  if (serving.some(isHealthy)) return serving.filter(isHealthy)
  const isLocal = holders.some(isLocalOnly)
  if (isLocal && serving.length > 0) return serving
  // Somebody still leads to the endpoints of guests, or tells clients that there is none, by refusing.
  const able = [...nodeByAddress.values()].filter(isAble)
  // With the policy Local only the machine of an endpoint that is ending still leads to it.
  const staying = isLocal ? able : able.filter((name) => input.shuttingDown?.has(name) !== true)
  // An unhealthy node may have old endpoints, so neither side goes by them in deciding that it gives the address up.
  return [staying.filter(isHealthy), serving, staying].find((names) => names.length > 0) ?? able
}

/** The addresses that this node answers for now, sorted. */
export function heldAddresses(input: RankingInput): readonly string[] {
  const held = new Set<string>()
  for (const ip of new Set(input.services.flatMap(ownAddressesOf))) {
    const holders = input.services.filter((service) => ownAddressesOf(service).includes(ip))
    const [first] = holders.toSorted(byPrecedence)
    // As the proxy reads it: `ip` would take 010.0.0.1 for 8.0.0.1.
    const address = plainAddress(ip)
    if (first === undefined || address === undefined) continue
    if (announcerOf(first, ip, candidatesFor(holders, ip, input)) === input.self) held.add(address)
  }
  return [...held].sort()
}
