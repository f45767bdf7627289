// Allocates the claims of one Pod on one Node, all or none, and writes down the result as a claim's status has it.
// Pure.
// Source: Kubernetes API reference, AllocationResult; the reasons begin with the words of the reference scheduler.
import type { Node, NodeSelector } from '../../objects/generated/core-v1.ts'
import type {
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceClass,
  DeviceRequestAllocationResult,
  ResourceClaim,
} from '../../objects/generated/resource-v1.ts'
import { claimDevicesMost } from '../../objects/devices/limits.ts'
import { orderedJson } from '../../objects/pods/fnv.ts'
import { formatQuantity } from '../../objects/quantity.ts'
import { Availability, type Holdings, isShareable } from './availability.ts'
import { alternativesOf, concerns, type Offer, offerFor, requestsOf } from './candidates.ts'
import type { Effort } from './effort.ts'
import { podDevicesMost } from './limits.ts'
import { type Pool, type Pools, reaches } from './pools.ts'
import { type Choice, type Demand, Search } from './search.ts'
import type { SelectorCache } from './selector-cache.ts'

/** What there is to allocate from. */
export interface Inventory {
  readonly pools: Pools
  readonly holdings: Holdings
  readonly deviceClass: (name: string) => DeviceClass | undefined
  readonly selectors: SelectorCache
}

/** The devices of each claim, in the order of the claims; or why the Node has none for them. */
export type Outcome =
  | { readonly choices: readonly (readonly Choice[])[] }
  | { readonly reason: string; readonly isSelectorError?: true }

const timedOut = { reason: 'timed out trying to allocate devices' }

/** The fewest devices that would meet the claims. */
function leastOf(claims: readonly ResourceClaim[]): number {
  const counts = claims
    .flatMap(requestsOf)
    .map((request) => Math.min(...alternativesOf(request).map(({ wanted }) => wanted.count ?? 1)))
  return counts.reduce((sum, count) => sum + count, 0)
}

/** What speaks against a claim before any device is looked at. */
function objection(claim: ResourceClaim, pools: readonly Pool[]): string | undefined {
  const name = `claim ${claim.metadata.namespace}/${claim.metadata.name}`
  const unclear = pools.find(({ problem }) => problem !== undefined)
  const forAll = requestsOf(claim)
    .flatMap(alternativesOf)
    .find(({ wanted }) => wanted.allocationMode === 'All')
  if (unclear !== undefined && forAll !== undefined) {
    return `${name}, request ${forAll.name}: asks for all devices, but resource pool ${unclear.id} ${unclear.problem}`
  }
  const least = leastOf([claim])
  return least > claimDevicesMost
    ? `${name}: number of requested devices ${least} exceeds the claim limit of ${claimDevicesMost}`
    : undefined
}

/** Finds devices for the claims on the Node. Their classes must exist. */
export function allocate(claims: readonly ResourceClaim[], node: Node, inventory: Inventory, effort: Effort): Outcome {
  effort.nextNode()
  const pools = inventory.pools.on(node)
  const objected = claims.map((claim) => objection(claim, pools)).find((reason) => reason !== undefined)
  if (objected !== undefined) return { reason: objected }
  if (leastOf(claims) > podDevicesMost)
    return { reason: `cannot allocate all claims: a pod can get at most ${podDevicesMost} devices` }
  const usable = pools.filter(({ problem }) => problem === undefined)
  const availability = new Availability(usable, inventory.holdings)
  const devices = usable.flatMap((pool) => pool.devices).filter(({ place }) => reaches(place, node))
  const stock = { ...inventory, devices, availability, effort }
  const demands = claims.flatMap((claim, at) =>
    requestsOf(claim).map((request): Demand => ({
      claim: at,
      offers: alternativesOf(request).map((alternative) => offerFor(claim, alternative, stock)),
    })),
  )
  const search = new Search(demands, availability, effort)
  const choices = search.run()
  if (choices !== undefined) return { choices: claims.map((_, at) => choices.filter(({ claim }) => claim === at)) }
  if (effort.isOver) return timedOut
  const selectorError = search.problem ?? firstProblem(demands)
  if (selectorError !== undefined) return { reason: selectorError, isSelectorError: true }
  const unclear = pools.find(({ problem }) => problem !== undefined)
  const hint = unclear === undefined ? '' : ` (resource pool ${unclear.id} ${unclear.problem})`
  return { reason: `cannot allocate all claims${hint}` }
}

const firstProblem = (demands: readonly Demand[]): string | undefined =>
  demands
    .flatMap(({ offers }) => offers)
    .flatMap(({ candidates }) => candidates)
    .find(({ problem }) => problem !== undefined)?.problem

function resultOf(
  { offer, candidate: { device, consumed } }: Choice,
  newUid: () => string,
): DeviceRequestAllocationResult {
  const { adminAccess, tolerations } = offer.wanted
  const { name, bindingConditions, bindingFailureConditions } = device.spec
  const isConsuming = isShareable(device) && adminAccess !== true && consumed.size > 0
  return {
    request: offer.name,
    driver: device.driver,
    pool: device.pool,
    device: name,
    adminAccess: adminAccess === true ? true : undefined,
    tolerations,
    bindingConditions,
    bindingFailureConditions,
    shareID: isShareable(device) ? newUid() : undefined,
    consumedCapacity: isConsuming
      ? Object.fromEntries([...consumed].map(([capacity, amount]) => [capacity, formatQuantity(amount)]))
      : undefined,
  }
}

/** What drivers are told: the configurations of the classes, then those of the claim, which count more. */
function configurationsOf(
  claim: ResourceClaim,
  offers: readonly Offer[],
  inventory: Inventory,
): readonly DeviceAllocationConfiguration[] {
  const byClass = Map.groupBy(offers, ({ wanted }) => wanted.deviceClassName)
  const ofClasses = [...byClass].flatMap(([className, own]) =>
    (inventory.deviceClass(className)?.spec.config ?? []).map(({ opaque }) => ({
      source: 'FromClass',
      requests: own.map(({ name }) => name),
      opaque,
    })),
  )
  const isNeeded = (config: { readonly requests?: readonly string[] | undefined }): boolean =>
    offers.some((offer) => concerns(config, offer))
  const ofClaim = (claim.spec.devices?.config ?? [])
    .filter(isNeeded)
    .map((config) => ({ source: 'FromClaim', ...config }))
  return [...ofClasses, ...ofClaim]
}

const distinct = <T>(items: readonly T[]): readonly T[] | undefined =>
  items.length === 0 ? undefined : [...new Map(items.map((item) => [orderedJson(item), item])).values()]

/** The Nodes that reach all the devices; undefined for all Nodes. */
function nodeSelectorOf(choices: readonly Choice[], nodeName: string): NodeSelector | undefined {
  const devices = choices.map(({ candidate }) => candidate.device)
  if (devices.some(({ place, spec }) => place.nodeName !== undefined || spec.bindsToNode === true)) {
    return { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] }] }
  }
  // Each selector has one term, so all of them together are one term too.
  const terms = devices.flatMap(({ place }) => place.nodeSelector?.nodeSelectorTerms ?? [])
  const matchExpressions = distinct(terms.flatMap((term) => term.matchExpressions ?? []))
  const matchFields = distinct(terms.flatMap((term) => term.matchFields ?? []))
  return matchExpressions === undefined && matchFields === undefined
    ? undefined
    : { nodeSelectorTerms: [{ matchExpressions, matchFields }] }
}

/** The allocation of a claim that gets these devices on the Node. */
export function allocationOf(
  claim: ResourceClaim,
  choices: readonly Choice[],
  nodeName: string,
  inventory: Inventory,
  newUid: () => string,
): AllocationResult {
  const config = configurationsOf(claim, [...new Set(choices.map(({ offer }) => offer))], inventory)
  return {
    devices: {
      results: choices.map((choice) => resultOf(choice, newUid)),
      config: config.length === 0 ? undefined : config,
    },
    nodeSelector: nodeSelectorOf(choices, nodeName),
  }
}
