// The addresses of machines in the tunnel. Pure. Each has two: its own in the lower half of the range, which is its
// InternalIP and may be reached through a relay; and its link address at the same place in the upper half, which is
// reached over its link only, so that the link can be probed while traffic takes another path.
import { extentOf, ipv4Number, ipv4Text, isIn } from './endpoints.ts'
import type { MachineId } from './types.ts'

/** The IPv6 addresses of all machines. */
export const machineNetworkIpv6 = 'fd00:10:248::/64'

/** The machine that has this address of the lower half; undefined for any other. */
export function idOf(range: string, address: string): MachineId | undefined {
  const { first, size } = extentOf(range)
  const id = isIn(address, [range]) ? ipv4Number(address) - first : 0
  return id > 0 && id < size / 2 - 1 ? id : undefined
}

/** A machine's own address. */
export const addressOf = (range: string, id: MachineId): string => ipv4Text(extentOf(range).first + id)

/** A machine's own IPv6 address. */
export const addressIpv6Of = (id: MachineId): string => machineNetworkIpv6.replace('/64', id.toString(16))

/** The lower half of the range. */
export const ownRangeOf = (range: string): string =>
  `${ipv4Text(extentOf(range).first)}/${Number(range.split('/')[1]) + 1}`

/** The upper half of the range. */
export function linkRangeOf(range: string): string {
  const { first, size } = extentOf(range)
  return `${ipv4Text(first + size / 2)}/${Number(range.split('/')[1]) + 1}`
}

/** A machine's link address. */
export const linkAddressOf = (range: string, id: MachineId): string => addressOf(linkRangeOf(range), id)

/** The machine that has this link address; undefined for any other. */
export function idOfLink(range: string, address: string): MachineId | undefined {
  const links = linkRangeOf(range)
  return isIn(address, [links]) ? ipv4Number(address) - extentOf(links).first : undefined
}

/**
 * An address for one more machine; undefined if the range is full. Those of removed machines come last: others may
 * still remember them.
 */
export function freeAddress(range: string, taken: readonly string[]): string | undefined {
  const ids = new Set(taken.flatMap((address) => idOf(range, address) ?? []))
  const count = extentOf(range).size / 2 - 2
  const highest = Math.max(0, ...ids)
  for (let step = 0; step < count; step++) {
    const id = ((highest + step) % count) + 1
    if (!ids.has(id)) return addressOf(range, id)
  }
  return undefined
}
