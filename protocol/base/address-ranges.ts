// The address ranges with a special purpose (RFC 6890), in CIDR notation. Callers combine them by name, so that it
// shows where one of them means more or less by "private" than another.

/** Private IPv4 networks (RFC 1918), largest first. */
export const privateRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'] as const

/** Private IPv6 networks (RFC 4193). */
export const uniqueLocalRange = 'fc00::/7'

/** Carrier-grade NAT (RFC 6598), which some VPNs also use. */
export const carrierNatRange = '100.64.0.0/10'

/** For benchmarks of network devices (RFC 2544). */
export const benchmarkingRange = '198.18.0.0/15'

/** For protocols of the IETF, such as DS-Lite. */
export const protocolAssignmentsRange = '192.0.0.0/24'

/** IPv4 addresses that are never routed to another machine, by purpose. Clouds have link-local metadata services. */
export const unroutedIPv4 = {
  unspecified: '0.0.0.0/8',
  loopback: '127.0.0.0/8',
  'link-local': '169.254.0.0/16',
  multicast: '224.0.0.0/4',
  reserved: '240.0.0.0/4',
} as const

/** The same for IPv6. */
export const unroutedIPv6 = {
  unspecified: '::/128',
  loopback: '::1/128',
  'link-local': 'fe80::/10',
  multicast: 'ff00::/8',
} as const

/** The ranges of both families for one purpose. */
export function unroutedRanges(purpose: keyof typeof unroutedIPv6): readonly string[] {
  return [unroutedIPv4[purpose], unroutedIPv6[purpose]]
}
