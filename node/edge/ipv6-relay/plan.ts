// Which ports of a Pod need a relay from IPv6 to IPv4, and the rules for it in the Pod's network namespace. Pure.
import { standInAddress } from '../../network/clients/stand-in.ts'
import type { ListeningSocket } from '../../platform/kernel/listening-ports.ts'

/** The title of a relay's process, and the abstract socket by which it shows that it serves. */
export const relayName = 'shoal-ipv6-relay'

/** The relay connects to this address, by which the rules know its connections. */
export const relayTarget = '127.0.0.12'

/** What a relay is started with. */
export interface RelaySettings {
  readonly sandboxPid: number
  readonly ipv4: string
  readonly ipv6: string
  /** As `8080/tcp`. */
  readonly ports: readonly string[]
}

/** Those of the ports at which the Pod with the address `ipv4` takes clients over IPv4 only. */
export function ipv4Only(
  ports: readonly string[],
  ipv4: string,
  sockets: readonly ListeningSocket[],
): readonly string[] {
  const takesIpv4 = (address: string): boolean => address === '0.0.0.0' || address === ipv4
  const takesIpv6 = (address: string): boolean => address === '' || /^(?!0000)\w+:/.test(address)
  return ports.filter((port) => {
    const addresses = sockets.filter((socket) => socket.port === port).map(({ address }) => address)
    return addresses.some(takesIpv4) && !addresses.some(takesIpv6)
  })
}

/** Relayed clients get a public address, since programs trust local ones. */
export const relayTable = (ipv4: string): string => `table inet shoal_relay
delete table inet shoal_relay
table inet shoal_relay {
  chain prerouting { type nat hook prerouting priority -100; }
  chain output { type nat hook output priority -100; ip daddr ${relayTarget} dnat ip to ${ipv4}; }
  chain postrouting {
    type nat hook postrouting priority 100
    ct original ip daddr ${relayTarget} snat ip to ${standInAddress.IPv4}
  }
}`

/** The relay has ports of its own, so that the program can still bind its port for IPv6 later. */
export const redirection = (ipv6: string, protocol: string, port: number, relayPort: number): string =>
  `add rule inet shoal_relay prerouting ip6 daddr ${ipv6} ${protocol} dport ${port} dnat ip6 to [${ipv6}]:${relayPort}`
