// How much of a device's capacities a request takes. Pure. Source: Kubernetes documentation, "Dynamic Resource
// Allocation", consumable capacity; API reference, CapacityRequestPolicy.
import type {
  CapacityRequestPolicyRange,
  CapacityRequirements,
  Device,
  DeviceCapacity,
} from '../../objects/generated/resource-v1.ts'
import { type Quantity, quantity } from '../../objects/quantity.ts'

/** The next amount that the range allows. */
function roundedUp(asked: Quantity, { min = '0', max, step }: CapacityRequestPolicyRange): Quantity | undefined {
  const least = quantity(min)
  if (asked.nanos <= least.nanos) return least
  const stride = step === undefined ? 1n : quantity(step).nanos
  const nanos = least.nanos + ((asked.nanos - least.nanos + stride - 1n) / stride) * stride
  return max !== undefined && nanos > quantity(max).nanos ? undefined : { ...asked, nanos }
}

/** What a request takes of one capacity; undefined if its policy has no amount that is large enough. */
function amountOf(text: string | undefined, { value, requestPolicy: policy }: DeviceCapacity): Quantity | undefined {
  if (text === undefined) return quantity(policy?.default ?? value)
  const asked = quantity(text)
  if (policy?.validRange !== undefined) return roundedUp(asked, policy.validRange)
  return policy?.validValues === undefined
    ? asked
    : policy.validValues.map(quantity).find(({ nanos }) => nanos >= asked.nanos)
}

/**
 * What a request would take of each capacity of the device; undefined if even the whole device does not do. Of a device
 * that is not shared a request takes all, and its amounts only say how large the device must be.
 */
export function consumptionOf(
  wanted: CapacityRequirements | undefined,
  device: Device,
): ReadonlyMap<string, Quantity> | undefined {
  const asked = new Map(Object.entries(wanted?.requests ?? {}))
  const capacities = new Map(Object.entries(device.capacity ?? {}))
  if (asked.keys().some((name) => !capacities.has(name))) return undefined
  const amounts = new Map<string, Quantity>()
  for (const [name, capacity] of capacities) {
    const amount = amountOf(asked.get(name), capacity)
    // Less than nothing would make room for others that is not there.
    if (amount === undefined || amount.nanos < 0n || amount.nanos > quantity(capacity.value).nanos) return undefined
    amounts.set(name, amount)
  }
  return amounts
}
