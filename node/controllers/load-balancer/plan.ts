// Which addresses a Service of type LoadBalancer gets: one of each family that it has. Pure. A Service keeps what it has; one that
// asks for an address gets that one or none; the others get the first free address of the pools in the order of their names. That
// no two get the same is held by the API, which writes a key for the address together with the status.
import { addressNumber, addressRange, type AddressRange, addressText, contains, overlaps } from '../../objects/address-ranges.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { AddressPool } from '../../objects/services/address-pool.ts'
import { familiesOf, type Family, familyOf } from '../../objects/services/ip-families.ts'
import { isOwnBalancer } from '../../objects/services/load-balancer.ts'
import { needsNoAddress } from '../../objects/services/on-peers.ts'

/** What is to be done about one Service. */
export type BalancerPlan =
  | { readonly kind: 'nothing' }
  /** `kept`: what it has beside the new one. */
  | { readonly kind: 'assign'; readonly address: string; readonly pool: string; readonly kept: readonly string[] }
  /** It is no load balancer any more, or has one family less: what we gave it goes back, but for what is kept. */
  | { readonly kind: 'release'; readonly kept: readonly string[] }
  | { readonly kind: 'waiting'; readonly reason: string; readonly message: string }

/** The addresses that a Service has now. */
export const addressesOf = (service: Service): readonly string[] =>
  (service.status?.loadBalancer?.ingress ?? []).flatMap((entry) => (entry.ip === undefined || entry.ip === '' ? [] : [entry.ip]))

const nameOf = (pool: AddressPool): string => pool.metadata.name ?? ''
const rangesOf = (pool: AddressPool): readonly AddressRange[] => (pool.spec?.addresses ?? []).flatMap((text) => addressRange(text) ?? [])
const inOrder = (pools: readonly AddressPool[]): readonly AddressPool[] =>
  pools.filter((pool) => pool.metadata.deletionTimestamp === undefined).sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))

/** `taken` has every address of every Service, and those that belong to machines. */
export function planBalancer(service: Service, pools: readonly AddressPool[], taken: ReadonlyMap<string, string>): BalancerPlan {
  const has = addressesOf(service)
  const { type, loadBalancerClass, loadBalancerIP: wanted } = service.spec ?? {}
  if (type !== 'LoadBalancer' || needsNoAddress(service)) return has.length > 0 ? { kind: 'release', kept: [] } : { kind: 'nothing' }
  if (!isOwnBalancer(type, loadBalancerClass) || service.metadata.deletionTimestamp !== undefined) return { kind: 'nothing' }
  const families = familiesOf(service)
  const ours = has.filter((address) => families.includes(familyOf(address)))
  if (ours.length < has.length) return { kind: 'release', kept: ours }
  const asked = wanted === undefined || wanted === '' ? undefined : plainText(wanted)
  const askedFamily = asked === undefined ? undefined : familyOf(asked)
  if (askedFamily !== undefined && !families.includes(askedFamily)) {
    return { kind: 'waiting', reason: 'AddressNotInFamily', message: `The address ${asked} is of ${askedFamily}, which spec.ipFamilies does not have. Add it there, or remove spec.loadBalancerIP.` }
  }
  const kept = ours.filter((address) => familyOf(address) !== askedFamily || address === asked)
  const missing = families.filter((family) => !kept.some((address) => familyOf(address) === family))
  const free = inOrder(pools).filter((pool) => pool.spec?.autoAssign !== false)
  const plans = missing.map((family) => (asked !== undefined && family === askedFamily ? wantedAddress(asked, inOrder(pools), taken) : anyAddress(family, free, taken)))
  const plan = plans.find(({ kind }) => kind === 'assign') ?? plans[0]
  if (plan === undefined) return { kind: 'nothing' }
  if (plan.kind === 'assign') return { ...plan, kept }
  // Who only prefers two families is served with one, but what was asked for by name is never passed over.
  const isServed = kept.length > 0 && service.spec?.ipFamilyPolicy !== 'RequireDualStack' && !missing.some((family) => family === askedFamily)
  return isServed ? { kind: 'nothing' } : plan
}

/** An address as status and Nodes have it; other text stays. */
function plainText(address: string): string {
  const number = addressNumber(address)
  return number === undefined ? address : addressText(number)
}

type AddressPlan = Extract<BalancerPlan, { readonly kind: 'waiting' }> | { readonly kind: 'assign'; readonly address: string; readonly pool: string }

function wantedAddress(wanted: string, pools: readonly AddressPool[], taken: ReadonlyMap<string, string>): AddressPlan {
  const number = addressNumber(wanted)
  const pool = number === undefined ? undefined : pools.find((candidate) => contains(rangesOf(candidate), number))
  if (pool === undefined) return { kind: 'waiting', reason: 'AddressNotInPool', message: `The address ${wanted} is in no address pool. Add it to one, or remove spec.loadBalancerIP.` }
  const owner = taken.get(wanted)
  if (owner !== undefined) return { kind: 'waiting', reason: 'AddressTaken', message: `The address ${wanted} belongs to ${owner}. Choose another, or remove spec.loadBalancerIP.` }
  return { kind: 'assign', address: wanted, pool: nameOf(pool) }
}

function anyAddress(family: Family, pools: readonly AddressPool[], taken: ReadonlyMap<string, string>): AddressPlan {
  if (pools.length === 0) return { kind: 'waiting', reason: 'NoAddressPool', message: 'There is no address pool. Make an AddressPool (shoal.dev/v1alpha1) with free addresses of the network of the nodes.' }
  for (const pool of pools) {
    for (const range of rangesOf(pool)) {
      if (familyOf(addressText(range.first)) !== family) continue
      for (let number = range.first; number <= range.last; number++) {
        const address = addressText(number)
        if (!taken.has(address)) return { kind: 'assign', address, pool: nameOf(pool) }
      }
    }
  }
  return { kind: 'waiting', reason: 'AddressPoolEmpty', message: `No ${family} address is free in ${pools.map(nameOf).join(', ')}. Add addresses to a pool, or delete a Service that does not need its own.` }
}

/** The pool that was there first and shares addresses with this one; of one age, the first by name. */
export function overlappedPool(pool: AddressPool, pools: readonly AddressPool[]): string | undefined {
  const order = (one: AddressPool): string => `${one.metadata.creationTimestamp ?? ''}/${nameOf(one)}`
  const other = inOrder(pools).find((candidate) => order(candidate) < order(pool) && rangesOf(candidate).some((theirs) => rangesOf(pool).some((ours) => overlaps(theirs, ours))))
  return other === undefined ? undefined : nameOf(other)
}
