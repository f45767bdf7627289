// The tunnel's table of nftables. Pure text. It keeps the tunnel's addresses to the tunnel, keeps other machines from
// using this one as a router into its LAN, fits TCP segments to the path, and lets packets that punch die on the way.
// In a large cluster it also notes to which machines packets go.
import { linkRangeOf, machineNetworkIpv6, ownRangeOf } from '../../protocol/paths/addresses.ts'
import type { Endpoint } from '../../protocol/paths/types.ts'
import { isReplyThroughEntry } from '../network/clients/rules.ts'
import { podNetworkIpv6 } from '../objects/services/ip-families.ts'
import { punchSeconds, punchTtl, trafficSeconds } from './limits.ts'
import { deviceName, type TunnelSettings } from './types.ts'

const table = 'inet shoal_tunnel'

/** A transaction that removes the table, whether it is there or not. */
export const noRules = `add table ${table}\ndelete table ${table}\n`

/** Whether the table is in nft's list of all chains: another program may have flushed everything. */
export const hasTunnelRules = (listed: string): boolean => listed.includes(`table ${table} {`)

/** Arguments of nft that print the table. */
export const listTable = ['list', 'table', ...table.split(' ')]

/** The addresses that the table has noted, from what nft prints of it. */
export function addressesInUse(listed: string): readonly string[] {
  const sets = [...listed.matchAll(/set talking6? \{[^{}]*\{([^}]*)\}/g)]
  return sets.flatMap(([, elements = '']) => elements.split(',').map((element) => element.trim().split(/\s/)[0] ?? ''))
}

/**
 * One element for each machine, and one for all its Pods. What this machine only relays is the business of the two
 * ends.
 */
function trafficRules(range: string, pods: string): string {
  return `  set talking { type ipv4_addr; flags dynamic, timeout; timeout ${trafficSeconds}s; }
  set talking6 { type ipv6_addr; flags dynamic, timeout; timeout ${trafficSeconds}s; }
  chain note {
    type filter hook postrouting priority filter;
    oifname != "${deviceName}" accept
    iifname "${deviceName}" accept
    ip daddr ${pods} update @talking { ip daddr & 255.255.255.0 } accept
    ip daddr ${ownRangeOf(range)} update @talking { ip daddr } accept
    ip6 daddr ${podNetworkIpv6} update @talking6 { ip6 daddr & ffff:ffff:ffff:ffff:: } accept
    ip6 daddr ${machineNetworkIpv6} update @talking6 { ip6 daddr }
  }
`
}

/**
 * Drops what belongs in the tunnel and is about to leave by another interface. The unreachable routes of plan.ts do the
 * same, so either may be missing. A node that is moved to a LAN whose addresses overlap the Pods' still reaches that
 * LAN. Replies to a client that came through another node belong in the tunnel too (../network/clients).
 */
function containingRules(range: string, pods: string): string {
  return `  chain contain {
    type filter hook postrouting priority filter;
    oifname "shoal*" accept
    oifname "lo" accept
    iifname != "shoal*" meta oiftype ether rt ip nexthop ${pods} accept
    ip daddr { ${range}, ${pods} } drop
    ip6 daddr { ${machineNetworkIpv6}, ${podNetworkIpv6} } drop
    ${isReplyThroughEntry} drop
  }
`
}

/** The whole table, as a transaction that replaces the one before. */
export function tunnelRules(
  { range, pods, port, listensAt }: Pick<TunnelSettings, 'range' | 'pods' | 'port' | 'listensAt'>,
  notesTraffic: boolean,
): string {
  const device = `"${deviceName}"`
  const links = linkRangeOf(range)
  const elsewhere =
    listensAt.length === 0
      ? ''
      : `\n    udp dport ${port} fib daddr type local ip daddr != { ${listensAt.join(', ')} } drop`
  // The first byte behind UDP's header is 1 in a handshake initiation: answers keep their time to live.
  return `${noRules}table ${table} {
  set punching { type ipv4_addr . inet_service; flags timeout; }
  chain arrive {
    type filter hook prerouting priority raw;
    iifname "lo" accept
    iifname ${device} udp dport ${port} fib daddr type local drop
    iifname ${device} accept
    ip saddr ${range} drop
    ip daddr ${links} drop
    ip6 saddr ${machineNetworkIpv6} drop${elsewhere}
  }
  chain across {
    type filter hook forward priority mangle;
    ip daddr ${links} drop
    iifname ${device} ct state new jump from_tunnel
    iifname ${device} tcp flags syn tcp option maxseg size set rt mtu
    oifname ${device} tcp flags syn tcp option maxseg size set rt mtu
  }
  chain from_tunnel {
    ip daddr { ${range}, ${pods} } return
    ip6 daddr { ${machineNetworkIpv6}, ${podNetworkIpv6} } return
    ct status dnat return
    drop
  }
  chain leave {
    type filter hook output priority filter;
    udp sport ${port} @th,64,8 1 ip daddr . udp dport @punching ip ttl set ${punchTtl}
  }
${containingRules(range, pods)}${notesTraffic ? trafficRules(range, pods) : ''}}
`
}

/** Lets handshakes to this endpoint die on the way for a few seconds, or ends that. */
export function punchChange({ host, port }: Endpoint, isPunching: boolean): string {
  const element = (verb: string, more = ''): string =>
    `${verb} element ${table} punching { ${host} . ${port}${more} }\n`
  // Only what is there can be deleted.
  const fresh = element('add', ` timeout ${punchSeconds}s`)
  return `${fresh}${element('delete')}${isPunching ? fresh : ''}`
}
