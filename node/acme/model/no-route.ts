// Tells connection errors that are about this machine from those that are about the other end. Pure.

/** Whether a connection failed because this machine has no route to the address, for example because it lacks IPv6. */
export function isNoRoute(address: string, code: string): boolean {
  // For IPv6, macOS and routers without an uplink report the host as unreachable, not the network.
  if (code === 'EHOSTUNREACH') return address.includes(':')
  return ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'].includes(code)
}
