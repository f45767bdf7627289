// Tests addresses against ranges as sockets read them: an IPv4 range also matches its IPv4-mapped IPv6 addresses.
import { BlockList, isIPv6 } from 'node:net'

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4')

/** A test of whether an address is in one of these CIDR ranges. */
export function rangeMatcher(...ranges: readonly string[]): (address: string) => boolean {
  const list = new BlockList()
  for (const range of ranges) {
    const [network = '', prefixLength] = range.split('/')
    list.addSubnet(network, Number(prefixLength), familyOf(network))
  }
  return (address) => list.check(address, familyOf(address))
}
