// Which addresses a Service of type LoadBalancer gets: one of each family that it has. Pure. A Service keeps what it has; one that
// asks for an address gets that one or none; the others get the first free address of the pools in the order of their names. That
// no two get the same by accident is held by the API, which writes a key for the address together with the status.
import { overlaps } from '../../objects/address-ranges.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import {
  anyAddress, isInPool, poolName, poolRanges, poolsInOrder, requestedAddress,
} from '../../objects/services/address-choice.ts'
import type { AddressPool } from '../../objects/services/address-pool.ts'
import { type AddressWait, requestedPool, requestFault, requestsOf } from '../../objects/services/address-requests.ts'
import { hasJoined } from '../../objects/services/address-sharing.ts'
import { familiesOf, familyOf } from '../../objects/services/ip-families.ts'
import { addressesOf, isOwnBalancer } from '../../objects/services/load-balancer.ts'
import { needsNoAddress } from '../../objects/services/on-peers.ts'

/** What is to be done about one Service. */
export type BalancerPlan =
  | { readonly kind: 'nothing' }
  /** `kept`: what it has beside the new one. */
  | { readonly kind: 'assign'; readonly address: string; readonly pool: string; readonly kept: readonly string[] }
  /** It is no load balancer any more, has one family less, or cannot go on sharing: it keeps only `kept`. */
  | { readonly kind: 'release'; readonly kept: readonly string[] }
  | AddressWait

/** `taken` is what `takenAddresses` answers. `inUse` are those of other Services: it shares one if it can. */
export function planBalancer(
  service: Service,
  pools: readonly AddressPool[],
  taken: ReadonlyMap<string, string>,
  inUse: readonly string[] = [],
): BalancerPlan {
  const has = addressesOf(service)
  const { type, loadBalancerClass, ipFamilyPolicy } = service.spec ?? {}
  if (type !== 'LoadBalancer' || needsNoAddress(service))
    return has.length > 0 || hasJoined(service) ? { kind: 'release', kept: [] } : { kind: 'nothing' }
  if (!isOwnBalancer(type, loadBalancerClass) || service.metadata.deletionTimestamp !== undefined) return { kind: 'nothing' }
  const families = familiesOf(service)
  const ours = has.filter((address) => families.includes(familyOf(address)) && !taken.has(address))
  if (ours.length < has.length) return { kind: 'release', kept: ours }
  const fault = requestFault(service)
  if (fault !== undefined) return fault
  const requests = requestsOf(service)
  const asked = requests.filter(({ address }) => !has.includes(address))
  const named = requestedPool(service)
  const fitting = has.filter((address) => isInPool(address, named, pools))
  const covered = [...fitting, ...requests.map(({ address }) => address)].map(familyOf)
  const missing = families.filter((family) => !covered.includes(family))
  const choices = [
    ...asked.map((request) => requestedAddress(request, pools, taken)),
    ...missing.map((family) => anyAddress(family, pools, taken, inUse, named)),
  ]
  const choice = choices.find(({ kind }) => kind === 'assign') ?? choices[0]
  if (choice === undefined) return { kind: 'nothing' }
  if (choice.kind === 'assign')
    return { ...choice, kept: has.filter((address) => familyOf(address) !== familyOf(choice.address)) }
  // Who only prefers two families is served with one, but what was asked for by name is never passed over.
  const isServed = fitting.length > 0 && ipFamilyPolicy !== 'RequireDualStack' && asked.length === 0
  return isServed ? { kind: 'nothing' } : choice
}

/** The pool that was there first and shares addresses with this one; of one age, the first by name. */
export function overlappedPool(pool: AddressPool, pools: readonly AddressPool[]): string | undefined {
  const order = (one: AddressPool): string => `${one.metadata.creationTimestamp ?? ''}/${poolName(one)}`
  const isOverlapped = (one: AddressPool): boolean =>
    poolRanges(one).some((theirs) => poolRanges(pool).some((ours) => overlaps(theirs, ours)))
  const other = poolsInOrder(pools).find((candidate) => order(candidate) < order(pool) && isOverlapped(candidate))
  return other === undefined ? undefined : poolName(other)
}
