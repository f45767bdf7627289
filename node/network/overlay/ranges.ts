// Which addresses the Pods of a machine have, and which of them are taken for other things. Pure. All follow from the
// Pod CIDR of its Node.
import { addressNumber, addressRange, addressText } from '../../objects/address-ranges.ts'
import { type Family, podRangeIpv6 } from '../../objects/services/ip-families.ts'

/** The network's own address, which no Pod has. */
export const networkAddress = (podCidr: string): string => podCidr.split('/')[0] ?? ''

/** The bridge's address: the first host of the Pod CIDR. */
export const gatewayOf = (podCidr: string): string =>
  networkAddress(podCidr).replace(/\d+$/, (last) => String(Number(last) + 1))

/**
 * A hardware address for a device of this machine: locally administered, made from its network address. `kind` tells
 * its devices apart.
 */
export function hardwareAddress(podCidr: string, kind: number): string {
  const octets = [2, kind, ...networkAddress(podCidr).split('.').map(Number)]
  return octets.map((octet) => octet.toString(16).padStart(2, '0')).join(':')
}

/** The ranges of a machine's Pods, one a family that the machine has. */
export function podRanges(podCidr: string, families: readonly Family[]): readonly string[] {
  const second = families.includes('IPv6') ? podRangeIpv6(podCidr) : undefined
  return [podCidr, ...(second === undefined ? [] : [second])]
}

/**
 * The address before this one, when both are addresses of Pods of the CIDR. The address manager (CNI's host-local)
 * gives the one after the last that it gave, so this is what it must be told to give `address` next.
 */
export function addressBefore(address: string, podCidr: string): string | undefined {
  const range = addressRange(podCidr)
  const number = addressNumber(address)
  // The network's own address is nobody's, the first one is the bridge's.
  return range === undefined || number === undefined || number < range.first + 2n || number >= range.last
    ? undefined
    : addressText(number - 1n)
}

/** The first Pod address after `last` that is not taken. It goes round the CIDR as the address manager does. */
export function freeAddressAfter(last: string, podCidr: string, taken: ReadonlySet<string>): string | undefined {
  const range = addressRange(podCidr)
  if (range === undefined) return undefined
  const first = range.first + 2n
  let number = addressNumber(last) ?? range.first
  for (let tried = 0; tried <= taken.size; tried++) {
    number = number >= first && number + 1n < range.last ? number + 1n : first
    if (!taken.has(addressText(number))) return addressText(number)
  }
  return undefined
}
