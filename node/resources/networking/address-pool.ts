// Address pools: which addresses Services of type LoadBalancer may get, as ranges of addresses of the network that the
// peers are in. A kind of Shoal's own. Who gets which address is the controller's decision, not this file's.
import type { ObjectRanges } from '../../base/cluster-network.ts'
import { addressRange, overlaps } from '../../objects/address-ranges.ts'
import { has, isTrue, listIn, mapField, objectIn, stringsIn, withDefaults } from '../../objects/access.ts'
import { podNetworkIpv6 } from '../../objects/services/ip-families.ts'
import type { AddressPool } from '../../objects/services/address-pool.ts'
import { serviceNetworkIpv6 } from '../../objects/services/service-ranges.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name, orNone } from '../cells.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { rangesOf } from '../ranges.ts'

function validate(errors: FieldErrors, pool: JsonOf<AddressPool>): void {
  if (!has(pool, 'spec', 'addresses') || listIn(pool, 'spec', 'addresses').length === 0) errors.required('spec.addresses', 'a pool has at least one range')
  for (const [at, text] of stringsIn(pool, 'spec', 'addresses').entries()) {
    if (addressRange(text) === undefined) {
      errors.invalid(`spec.addresses[${at}]`, text, 'must be a range of addresses, (e.g. 10.9.8.0/28, 10.9.8.10-10.9.8.20, 10.9.8.7 or 2001:db8::10-2001:db8::20)')
    }
  }
}

/** Addresses of a pool are announced outside, so none may be one of the cluster's own. */
function validateApart(errors: FieldErrors, pool: JsonOf<AddressPool>, { pods, services }: ObjectRanges): void {
  const networks = [['Pods', pods], ['Pods', podNetworkIpv6], ['Services', services], ['Services', serviceNetworkIpv6]] as const
  for (const [at, text] of stringsIn(pool, 'spec', 'addresses').entries()) {
    const range = addressRange(text)
    if (range === undefined) continue
    for (const [what, network] of networks) {
      const taken = addressRange(network)
      if (taken !== undefined && overlaps(range, taken)) errors.invalid(`spec.addresses[${at}]`, text, `must not overlap the network of ${what}, ${network}`)
    }
  }
}

export const addressPools = defineKind({
  key: 'shoal.dev/v1alpha1/addresspools',
  definition: 'dev.shoal.v1alpha1.AddressPool',
  hasGeneration: true,
  defaults: (pool) => mapField(pool, 'spec', (spec) => withDefaults(spec, { autoAssign: true })),
  validate: (errors, pool, _old, context) => {
    validate(errors, pool)
    validateApart(errors, pool, rangesOf(context))
  },
  cells: (pool, nowMs) => [name(pool), orNone(stringsIn(pool, 'spec', 'addresses').join(',')), isTrue(objectIn(pool, 'spec'), 'autoAssign'), age(pool, nowMs)],
})
