// Reads the `ipv4_address` of a service on each of its networks, and the subnets of those networks.
import { plainAddress } from '../../../objects/address-ranges.ts'
import { familyOf } from '../../../objects/services/ip-families.ts'
import type { Field } from '../field.ts'
import type { FixedAddress } from '../types.ts'
import { insteadOfMacvlan } from '../unread.ts'
import type { Reading } from './reading.ts'

/** The addresses on the project's own networks. Warns of those on others, which are mostly addresses in the LAN. */
export function readFixedAddresses(service: Field, { root, findings }: Reading): readonly FixedAddress[] {
  return service
    .get('networks')
    .entries()
    .flatMap(([network, joined]) => {
      const field = joined.get('ipv4_address')
      const text = field.text()
      if (text === undefined) return []
      const declared = root.get('networks').get(network)
      const address = plainAddress(text)
      const isOwn = !declared.get('external').isSet && (declared.get('driver').text() ?? 'bridge') === 'bridge'
      if (address === undefined || familyOf(address) !== 'IPv4' || !isOwn) {
        const need = "it needs an IPv4 address on one of the project's own bridge networks"
        findings.warn(field.origin, `has no effect: ${need}; ${insteadOfMacvlan}`)
        return []
      }
      const ranges = declared.get('ipam').get('config').items()
      const subnets = ranges.flatMap((range) => range.get('subnet').text() ?? [])
      return [{ origin: field.origin, network, address, subnets }]
    })
}
