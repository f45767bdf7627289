// Finds devices for all requests of a Pod together, by backtracking: request after request, the best alternative first,
// devices in their order. It leaves out only what cannot succeed, so it finds the first solution in that order if the
// effort allows. Pure.
import { claimDevicesMost } from '../../objects/devices/limits.ts'
import { type Availability, isShareable } from './availability.ts'
import type { Candidate, Offer } from './candidates.ts'
import type { Effort } from './effort.ts'
import { podDevicesMost } from './limits.ts'
import type { PoolDevice } from './pools.ts'

/** A request of one of the Pod's claims. */
export interface Demand {
  /** The number of its claim. */
  readonly claim: number
  readonly offers: readonly Offer[]
}

/** A device that a request gets. */
export interface Choice {
  readonly claim: number
  readonly offer: Offer
  readonly candidate: Candidate
}

const isAdmin = ({ wanted }: Offer): boolean => wanted.adminAccess === true

/** Whether the two cannot both be in the allocation. */
function clashes(one: Choice, other: Choice): boolean {
  if (one.claim !== other.claim) return false
  const { device, values } = one.candidate
  // Administrators take nothing, but a claim still has each device once.
  if (device === other.candidate.device && !isShareable(device)) return true
  for (const [constraint, value] of values) {
    const otherValue = other.candidate.values.get(constraint)
    if (otherValue !== undefined && (otherValue === value) !== (constraint.matchAttribute !== undefined)) return true
  }
  return false
}

/** Devices with the same signature can stand in for each other in any allocation. */
function signaturesOf(demands: readonly Demand[]): ReadonlyMap<PoolDevice, string> {
  const signatures = new Map<PoolDevice, string>()
  const ownPart = (device: PoolDevice): string => (isShareable(device) ? device.id : [...device.consumes].join())
  for (const [at, { candidates }] of demands.flatMap(({ offers }) => offers).entries()) {
    for (const { device, values } of candidates) {
      signatures.set(device, `${signatures.get(device) ?? ownPart(device)}|${at}:${[...values.values()].join()}`)
    }
  }
  return signatures
}

/** One search on one Node. */
export class Search {
  readonly #demands: readonly Demand[]
  readonly #availability: Availability
  readonly #effort: Effort
  readonly #choices: Choice[] = []
  #signatures: ReadonlyMap<PoolDevice, string> | undefined
  #problem: string | undefined

  constructor(demands: readonly Demand[], availability: Availability, effort: Effort) {
    this.#demands = demands
    this.#availability = availability
    this.#effort = effort
  }

  /** The devices in the order of the requests, or undefined. */
  run(): readonly Choice[] | undefined {
    return this.#meet(0) ? this.#choices : undefined
  }

  /** The failure of a selector that ended the search. */
  get problem(): string | undefined {
    return this.#problem
  }

  get #isEnded(): boolean {
    return this.#problem !== undefined || this.#effort.isOver
  }

  /** Meets the demands from this one on. */
  #meet(at: number): boolean {
    const demand = this.#demands[at]
    if (demand === undefined) return true
    const ofClaim = this.#choices.filter(({ claim }) => claim === demand.claim).length
    const room = Math.min(claimDevicesMost - ofClaim, podDevicesMost - this.#choices.length)
    return demand.offers.some(
      (offer) => offer.count <= room && !this.#isEnded && this.#choose(at, demand.claim, offer, 0, offer.count),
    )
  }

  /**
   * Chooses `missing` more of the offer's candidates, from the one at `from` on, and then meets the further demands.
   */
  #choose(at: number, claim: number, offer: Offer, from: number, missing: number): boolean {
    if (missing === 0) return this.#meet(at + 1)
    const failed = new Set<string | undefined>()
    for (let next = from; !this.#isEnded; next++) {
      const candidate = offer.candidates[next]
      this.#problem = candidate?.problem
      if (candidate === undefined || this.#isEnded || offer.candidates.length - next < missing) return false
      this.#effort.spend(1)
      const choice = { claim, offer, candidate }
      if (!this.#isPossible(choice) || (failed.size > 0 && failed.has(this.#signatureOf(choice)))) continue
      this.#take(choice)
      if (this.#choose(at, claim, offer, next + 1, missing - 1)) return true
      this.#giveBack(choice)
      // Where one of eight equal GPUs leads nowhere, the other seven do not either.
      failed.add(this.#signatureOf(choice))
    }
    return false
  }

  #signatureOf({ offer, candidate: { device } }: Choice): string | undefined {
    this.#signatures ??= signaturesOf(this.#demands)
    // An administrator may get devices that this search has given to others, which signatures do not show.
    return isAdmin(offer) ? device.id : this.#signatures.get(device)
  }

  #isPossible(choice: Choice): boolean {
    const isFree = isAdmin(choice.offer) || this.#availability.allows(choice.candidate)
    return isFree && !this.#choices.some((other) => clashes(choice, other))
  }

  #take(choice: Choice): void {
    this.#choices.push(choice)
    if (!isAdmin(choice.offer)) this.#availability.take(choice.candidate)
  }

  #giveBack(choice: Choice): void {
    this.#choices.pop()
    if (!isAdmin(choice.offer)) this.#availability.giveBack(choice.candidate)
  }
}
