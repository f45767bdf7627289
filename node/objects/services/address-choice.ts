// Chooses one load balancer address for a Service, or says why there is none. The controller acts on the choice, and
// admission warns of the same reasons. Pure.
import { addressNumber, addressRange, type AddressRange, addressText, contains } from '../address-ranges.ts'
import type { Service } from '../generated/core-v1.ts'
import type { AddressPool } from './address-pool.ts'
import { type AddressRequest, type AddressWait, requestsOf, waitFor } from './address-requests.ts'
import { byPrecedence, hasJoined, sharingObstacle } from './address-sharing.ts'
import { type Family, familyOf } from './ip-families.ts'
import { addressesOf, isOwnBalancer } from './load-balancer.ts'
import { onPeersAdvice } from './on-peers.ts'

/** An address and its pool, or the reason to wait. */
export type AddressChoice = AddressWait | { readonly kind: 'assign'; readonly address: string; readonly pool: string }

/** Who else uses addresses. */
export interface AddressUsers {
  /** All but the Service in question. */
  readonly services: readonly Service[]
  /** Node names by their addresses. */
  readonly nodes: ReadonlyMap<string, string>
  /** Whether the feature level lets Services share an address. */
  readonly canShare: boolean
}

/** The name of a pool. */
export const poolName = (pool: AddressPool): string => pool.metadata.name ?? ''

/** The addresses of a pool. */
export const poolRanges = (pool: AddressPool): readonly AddressRange[] =>
  (pool.spec?.addresses ?? []).flatMap((text) => addressRange(text) ?? [])

/** The pools that give addresses, in the order of their names. */
export const poolsInOrder = (pools: readonly AddressPool[]): readonly AddressPool[] =>
  pools
    .filter((pool) => pool.metadata.deletionTimestamp === undefined)
    .sort((a, b) => (poolName(a) < poolName(b) ? -1 : 1))

const titleOf = ({ metadata }: Service): string => `the Service ${metadata.namespace}/${metadata.name}`

/**
 * The addresses that the Service cannot have, each with its user and what to do. One that it has is among them only if
 * it has joined a Service with which it can no longer share.
 */
export function takenAddresses(service: Service, users: AddressUsers): ReadonlyMap<string, string> {
  const held = addressesOf(service)
  const claimed = [...held, ...requestsOf(service).map(({ address }) => address)]
  const taken = new Map<string, string>()
  for (const other of users.services) {
    const isOurs = isOwnBalancer(other.spec?.type, other.spec?.loadBalancerClass)
    const obstacle = sharingObstacle(service, other) ?? (users.canShare ? undefined : 'To share it, upgrade all nodes')
    const givesWay = isOurs && obstacle !== undefined && hasJoined(service) && byPrecedence(other, service) < 0
    // Knowing another namespace's key does not suffice to share with it: the address must be asked for.
    const isNeighbour = other.metadata.namespace === service.metadata.namespace
    const mayJoin = (address: string): boolean => obstacle === undefined && (isNeighbour || claimed.includes(address))
    for (const address of addressesOf(other)) {
      if (held.includes(address) ? givesWay : !mayJoin(address))
        taken.set(address, `${titleOf(other)}. Give one of them another. ${obstacle ?? 'To share it, ask for it'}`)
    }
    // What another Service waits for is not given to one that could take any.
    for (const { address } of isOurs ? requestsOf(other) : []) {
      if (!claimed.includes(address) && !mayJoin(address)) taken.set(address, titleOf(other))
    }
  }
  for (const [address, node] of users.nodes) {
    if (!held.includes(address)) taken.set(address, `the node ${node}. ${onPeersAdvice}`)
  }
  return taken
}

const poolOf = (address: string, pools: readonly AddressPool[]): AddressPool | undefined => {
  const number = addressNumber(address)
  return number === undefined ? undefined : pools.find((pool) => contains(poolRanges(pool), number))
}

/** The address that is asked for, or none. */
export function requestedAddress(
  { address, source }: AddressRequest,
  pools: readonly AddressPool[],
  taken: ReadonlyMap<string, string>,
): AddressChoice {
  const user = taken.get(address)
  if (user !== undefined) return waitFor('AddressTaken', `The address ${address} in ${source} belongs to ${user}.`)
  const pool = poolOf(address, poolsInOrder(pools))
  if (pool !== undefined) return { kind: 'assign', address, pool: poolName(pool) }
  const what = `The address ${address} in ${source} is in no address pool.`
  return waitFor('AddressNotInPool', `${what} If it is unused, add it to an AddressPool. ${onPeersAdvice}.`)
}

/** Whether the address is in the pool of this name. Without a name, every address is. */
export const isInPool = (address: string, name: string | undefined, pools: readonly AddressPool[]): boolean =>
  name === undefined || pools.some((pool) => poolName(pool) === name && poolOf(address, [pool]) !== undefined)

/**
 * One of `preferred` if it can be had, else the first that is free: in the pool `named`, or without one in the pools
 * that assign by themselves.
 */
export function anyAddress(
  family: Family,
  allPools: readonly AddressPool[],
  taken: ReadonlyMap<string, string>,
  preferred: readonly string[] = [],
  named?: string,
): AddressChoice {
  const pools = poolsInOrder(allPools).filter((pool) =>
    named === undefined ? pool.spec?.autoAssign !== false : poolName(pool) === named,
  )
  if (pools.length === 0 && named !== undefined)
    return waitFor(
      'NoAddressPool',
      `There is no AddressPool ${named}. Create it, or remove the annotation address-pool.`,
    )
  if (pools.length === 0) {
    const remedy = 'Make an AddressPool (shoal.dev/v1alpha1) with free addresses of the network of the nodes.'
    return waitFor('NoAddressPool', `There is no address pool. ${remedy} ${onPeersAdvice}.`)
  }
  for (const address of preferred.filter((one) => familyOf(one) === family && !taken.has(one))) {
    const pool = poolOf(address, pools)
    if (pool !== undefined) return { kind: 'assign', address, pool: poolName(pool) }
  }
  for (const pool of pools) {
    for (const range of poolRanges(pool)) {
      if (familyOf(addressText(range.first)) !== family) continue
      for (let number = range.first; number <= range.last; number++) {
        const address = addressText(number)
        if (!taken.has(address)) return { kind: 'assign', address, pool: poolName(pool) }
      }
    }
  }
  const what = `No ${family} address is free in ${pools.map(poolName).join(', ')}.`
  return waitFor('AddressPoolEmpty', `${what} Add addresses to a pool. ${onPeersAdvice}.`)
}
