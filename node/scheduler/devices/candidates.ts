// Reads the requests of claims, and finds for each the devices of a Node that would do by themselves: selected,
// tolerated, large enough and free. Which of them go together is the search's affair. Pure. Source: Kubernetes API
// reference, DeviceRequest.
import { splitName } from '../../cel/device-selectors.ts'
import { toleratesAll } from '../../objects/devices/taints.ts'
import type {
  DeviceClass,
  DeviceConstraint,
  DeviceRequest,
  DeviceSelector,
  ExactDeviceRequest,
  ResourceClaim,
} from '../../objects/generated/resource-v1.ts'
import type { Availability, Share } from './availability.ts'
import { consumptionOf } from './capacity.ts'
import type { Effort } from './effort.ts'
import { selectorCostPerStep } from './limits.ts'
import type { PoolDevice } from './pools.ts'
import type { Match, SelectorCache } from './selector-cache.ts'

/** One way to meet a request: the request itself, or one of its alternatives. */
export interface Alternative {
  /** `request`, or `request/alternative`. */
  readonly name: string
  /** The names by which constraints and configurations may mean it. */
  readonly names: readonly string[]
  readonly wanted: ExactDeviceRequest
}

/** The ways to meet a request, the best first. */
export function alternativesOf({ name, exactly, firstAvailable = [] }: DeviceRequest): readonly Alternative[] {
  if (exactly !== undefined) return [{ name, names: [name], wanted: exactly }]
  return firstAvailable.map((wanted) => ({
    name: `${name}/${wanted.name}`,
    names: [name, `${name}/${wanted.name}`],
    wanted,
  }))
}

/** The requests of a claim. */
export const requestsOf = (claim: ResourceClaim): readonly DeviceRequest[] => claim.spec.devices?.requests ?? []

/** Whether a constraint or a configuration is about the alternative. One that names no request is about all. */
export const concerns = (
  { requests = [] }: { readonly requests?: readonly string[] | undefined },
  { names }: Alternative,
): boolean => requests.length === 0 || names.some((name) => requests.includes(name))

/** A device that would do for an alternative. */
export interface Candidate extends Share {
  /** The value of its attribute for each constraint of the claim that is about the alternative. */
  readonly values: ReadonlyMap<DeviceConstraint, string>
  /** A selector fails on it. Whoever gets as far as this device gets none. */
  readonly problem?: string
}

/** An alternative with its candidates on one Node. */
export interface Offer extends Alternative {
  readonly candidates: readonly Candidate[]
  /** How many of them it needs; more than there are if it cannot be met. */
  readonly count: number
}

/** What candidates are found in. */
export interface Stock {
  /** Those that the Node reaches. */
  readonly devices: readonly PoolDevice[]
  readonly availability: Availability
  readonly deviceClass: (name: string) => DeviceClass | undefined
  readonly selectors: SelectorCache
  readonly effort: Effort
}

function attributeOf(
  { driver, spec: { attributes = {} } }: PoolDevice,
  { matchAttribute, distinctAttribute }: DeviceConstraint,
): string | undefined {
  const fullName = matchAttribute ?? distinctAttribute ?? ''
  const [domain, name] = splitName(fullName, driver)
  const key = (domain === driver ? [fullName, name] : [fullName]).find((one) => Object.hasOwn(attributes, one))
  // With the name of its type, which must be the same too.
  return key === undefined ? undefined : JSON.stringify(attributes[key])
}

/** Undefined if the device lacks an attribute that a constraint asks about. */
function valuesOf(device: PoolDevice, constraints: readonly DeviceConstraint[]): Candidate['values'] | undefined {
  const values = new Map<DeviceConstraint, string>()
  for (const constraint of constraints) {
    const value = attributeOf(device, constraint)
    if (value === undefined) return undefined
    values.set(constraint, value)
  }
  return values
}

function matchAll(owner: string, selectors: readonly DeviceSelector[] = [], device: PoolDevice, stock: Stock): Match {
  for (const [at, { cel }] of selectors.entries()) {
    const match = stock.selectors.match(cel?.expression ?? '', device, (cost) =>
      stock.effort.spend(cost / selectorCostPerStep),
    )
    if (match !== true) return match === false ? false : { problem: `${owner}: selector #${at}: ${match.problem}` }
  }
  return true
}

function isSelected(
  claim: ResourceClaim,
  { deviceClassName, selectors }: ExactDeviceRequest,
  device: PoolDevice,
  stock: Stock,
): Match {
  const byClass = matchAll(
    `class ${deviceClassName}`,
    stock.deviceClass(deviceClassName)?.spec.selectors,
    device,
    stock,
  )
  return byClass === true
    ? matchAll(`claim ${claim.metadata.namespace}/${claim.metadata.name}`, selectors, device, stock)
    : byClass
}

/** What the Node has for an alternative of a claim. */
export function offerFor(claim: ResourceClaim, alternative: Alternative, stock: Stock): Offer {
  const { wanted } = alternative
  const wantsAll = wanted.allocationMode === 'All'
  const constraints = (claim.spec.devices?.constraints ?? []).filter((constraint) => concerns(constraint, alternative))
  const candidates: Candidate[] = []
  let selected = 0
  for (const device of stock.devices) {
    stock.effort.spend(1)
    if (stock.effort.isOver) break
    const consumed = consumptionOf(wanted.capacity, device.spec)
    if (consumed === undefined) continue
    const isFree = wanted.adminAccess === true || stock.availability.allows({ device, consumed })
    if (!isFree && !wantsAll) continue
    const match = isSelected(claim, wanted, device, stock)
    if (match === false) continue
    selected++
    const values = valuesOf(device, constraints)
    if (match !== true) candidates.push({ device, consumed, values: new Map(), problem: match.problem })
    else if (isFree && values !== undefined && toleratesAll(wanted.tolerations ?? [], device.spec.taints ?? []))
      candidates.push({ device, consumed, values })
  }
  // All devices are at least one.
  return { ...alternative, candidates, count: wantsAll ? Math.max(1, selected) : (wanted.count ?? 1) }
}
