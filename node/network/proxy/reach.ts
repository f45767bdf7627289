// Where the rules in force lead, and where tracked connections may lead, over time and by address. Pure. A change costs
// the Services that have changed, and those that share an endpoint with them. What is to be forgotten, flows-plan.ts
// decides.
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { endpointsIn } from '../../objects/services/endpoints.ts'
import { type Purge, purges, type Reachable, reachable, type Target } from './flows-plan.ts'
import type { Rule } from './model.ts'

/** What one owner of rules has: a Service, or the host ports of this machine. */
export interface Served {
  readonly rules: readonly Rule[]
  readonly slices: readonly EndpointSlice[]
}

const nothing: Served = { rules: [], slices: [] }

function addressesOf({ rules, slices }: Served): ReadonlySet<string> {
  const found = new Set<string>()
  for (const { backends } of rules) for (const { address } of backends) found.add(address)
  for (const { addresses } of slices.flatMap(endpointsIn)) for (const address of addresses) found.add(address)
  return found
}

const reachableBy = (all: readonly Served[]): Reachable =>
  reachable(
    all.flatMap(({ rules }) => rules),
    all.flatMap(({ slices }) => slices),
  )

export class Reach {
  readonly #served = new Map<string, Served>()
  /** Who has an address among his backends or endpoints. Most have one owner, and share the list that names him. */
  readonly #owners = new Map<string, readonly string[]>()

  /** Whether a rule leads to the address. */
  leadsTo(address: string): boolean {
    const leads = ({ backends }: Rule): boolean => backends.some((backend) => backend.address === address)
    return this.#owners.get(address)?.some((owner) => this.#served.get(owner)?.rules.some(leads) === true) === true
  }

  /**
   * Of the first rules, which all owners are in: what to forget of the connections that were `found` from the daemon's
   * last life.
   */
  leftOver(found: readonly Target[]): readonly Purge[] {
    const now = reachableBy(this.#having(found.map(({ address }) => address)).map(([, served]) => served))
    return purges({ ...now, others: found }, now)
  }

  /** These owners have something else from now on. Answers what is to be forgotten. */
  change(news: ReadonlyMap<string, Served>): readonly Purge[] {
    const before = [...news.keys()].map((owner) => this.#served.get(owner) ?? nothing)
    const addresses = [...news].flatMap(([owner, served]) => [...this.#put(owner, served)])
    // A connection may have come through another Service that still has its endpoint.
    const neighbours = this.#having(addresses).flatMap(([owner, served]) => (news.has(owner) ? [] : [served]))
    return purges(reachableBy([...before, ...neighbours]), reachableBy([...news.values(), ...neighbours]))
  }

  #having(addresses: readonly string[]): readonly (readonly [string, Served])[] {
    const owners = new Set(addresses.flatMap((address) => this.#owners.get(address) ?? []))
    return [...owners].map((owner) => [owner, this.#served.get(owner) ?? nothing])
  }

  /** Answers the addresses that the owner had before. */
  #put(owner: string, served: Served): ReadonlySet<string> {
    const before = addressesOf(this.#served.get(owner) ?? nothing)
    const after = addressesOf(served)
    for (const address of before.difference(after)) {
      const others = this.#owners.get(address)?.filter((one) => one !== owner) ?? []
      if (others.length === 0) this.#owners.delete(address)
      else this.#owners.set(address, others)
    }
    const alone = [owner]
    for (const address of after.difference(before))
      this.#owners.set(address, this.#owners.get(address)?.concat(owner) ?? alone)
    if (served.rules.length === 0 && served.slices.length === 0) this.#served.delete(owner)
    else this.#served.set(owner, served)
    return before
  }
}
