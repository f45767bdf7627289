// Chooses the address of a probe. It is not reserved with the address manager (CNI's host-local), because a daemon that
// is killed would leave the reservation behind. Pure.
import { addressRange, addressText } from '../../objects/address-ranges.ts'

/** With fewer free addresses, a new Pod could get the probe's while the probe runs. */
const freeAddressesLeast = 32

/**
 * Addresses are given out in a circle, starting after `lastGiven`. The free one half-way round is not needed soon, and
 * no rule remembers a Pod that had it. Undefined if too few are free.
 */
export function probeAddress(podCidr: string, taken: ReadonlySet<string>, lastGiven: string): string | undefined {
  const { first = 0n, last = 0n } = addressRange(podCidr) ?? {}
  const all: string[] = []
  // The first two are the network's and the bridge's.
  for (let number = first + 2n; number < last; number++) all.push(addressText(number))
  const next = all.indexOf(lastGiven) + 1
  const free = [...all.slice(next), ...all.slice(0, next)].filter((address) => !taken.has(address))
  return free.length < freeAddressesLeast ? undefined : free[Math.floor(free.length / 2)]
}
