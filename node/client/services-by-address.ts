// The Services that have a load balancer address of the cluster's own, out of this peer's copy of all Services.
// Whoever asks shares one index; the first makes it.
import type { Service } from '../objects/generated/core-v1.ts'
import { ownAddressesOf } from '../objects/services/load-balancer.ts'
import type { Informers } from './informers.ts'
import { services } from './resource-types.ts'

const index = 'balancer-address'

/** Answers the Services of an address: several if they share it. */
export function servicesByAddress(informers: Informers): (address: string) => readonly Service[] {
  const informer = informers.of(services)
  informer.addIndex(index, ownAddressesOf)
  return (address) => informer.cache.byIndex(index, address)
}
