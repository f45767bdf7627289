// The nftables rules that preserve a client's address on the way to a Pod of another node. Pure text. WireGuard accepts
// only a node's own addresses, and replies must return through the entry node, so both directions travel in VXLAN
// between the bridge addresses of the two nodes. The connection's mark names the other node.
// See docs/internals/network.md, "Client addresses".
import { hostOf, ipv4Number } from '../../../protocol/paths/endpoints.ts'
import { safeMtu } from '../../../protocol/paths/limits.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { interfaceAddresses } from '../../objects/services/allowed-clients.ts'
import { familyOf, podRangeIpv6 } from '../../objects/services/ip-families.ts'
import { vxlanOverheadBytes } from '../limits.ts'
import { gatewayOf } from '../overlay/ranges.ts'
import type { PodRanges } from './stand-in.ts'

/** The VXLAN device. */
export const clientsDevice = 'shoal.in'

/** Its UDP port, which only other nodes reach, through the Pod network. */
export const clientsPort = 7449

/** The table, as nft names it. */
export const clientsTable = 'inet shoal_clients'

/** A transaction that removes the table, whether it is there or not. */
export const noClientRules = `add table ${clientsTable}\ndelete table ${clientsTable}\n`

/** In a Node's `declaredFeatures`: it has the device. */
export const clientsFeature = 'ClientAddressPreservation'

/** Packet marks. They leave out the bits that Tailscale uses. */
export const marks = {
  /** Set by the Service proxy: the first packet of an external client that it sends to a Pod. */
  external: 0x52_00_00_00,
  /** The connection entered the cluster at this node. */
  entry: 0x53_00_00_00,
  /** The connection entered at another node, and ends at a Pod of this one. */
  endpoint: 0x54_00_00_00,
} as const

/** The marks of connections and of wrapped packets have the other node's number in these bits. */
const nodeBits = 0xff_ff
const roleBits = 0xff_ff_00_00

/** Fits every path with the headers of IPv6 and TCP. Larger datagrams are fragmented inside the tunnel. */
const maxSegmentBytes = safeMtu - vxlanOverheadBytes - 60

/** VXLAN takes a frame from its own hardware address for a loop, and all nodes have the same one (device.ts). */
const changeSourceMac = '@th,176,16 set 0x0203'

/** Where the device sends, before the rules put another node there. An address in the own Pod range has a route. */
export const placeholderOf = (podCidr: string): string => hostOf(podCidr).replace(/0$/, '254')

/** What the rules need to know of a node. */
export interface ClientNode {
  readonly podCidr: string
  readonly hasDevice: boolean
  /** A guest is not believed about a client's address. */
  readonly isTrusted: boolean
  /** It would keep replies to these addresses for itself. */
  readonly addresses: readonly string[]
}

/** Undefined until the Node has a Pod range. */
export function clientNodeOf(node: Node | undefined): ClientNode | undefined {
  const podCidr = node?.spec?.podCIDR ?? ''
  if (node === undefined || podRangeIpv6(podCidr) === undefined) return undefined
  return {
    podCidr,
    hasDevice: node.status?.declaredFeatures?.includes(clientsFeature) === true,
    isTrusted: !isGuestNode(node),
    addresses: interfaceAddresses(node).flatMap((text) => plainAddress(hostOf(text)) ?? []),
  }
}

const numberOf = ({ podCidr }: ClientNode): number => (ipv4Number(hostOf(podCidr)) >>> 8) & nodeBits

const elements = (items: readonly string[]): string => (items.length === 0 ? '' : `elements = { ${items.join(', ')} };`)

const hasRole = (role: number): string => `ct mark & ${roleBits} == ${role}`

/** Matches the replies to a client whose connection entered the cluster at another node. */
export const isReplyThroughEntry = `ct direction reply ${hasRole(marks.endpoint)}`

function familyRules({ family, podCidr, clusterCidr }: PodRanges, targets: readonly ClientNode[]): string {
  const [ip, type, mask] =
    family === 'IPv4' ? ['ip', 'ipv4_addr', '255.255.255.0'] : ['ip6', 'ipv6_addr', 'ffff:ffff:ffff:ffff::']
  const networkOf = (node: ClientNode): string =>
    hostOf(family === 'IPv4' ? node.podCidr : (podRangeIpv6(node.podCidr) ?? ''))
  const targetMarks = targets.map((node) => `${networkOf(node)} : ${marks.entry + numberOf(node)}`)
  const ownAddresses = targets.flatMap((node) =>
    node.addresses.filter((one) => familyOf(one) === family).map((one) => `${one} . ${networkOf(node)}`),
  )
  return `  map targets_${ip} { type ${type} : mark; ${elements(targetMarks)} }
  set own_${ip} { type ${type} . ${type}; ${elements(ownAddresses)} }
  chain enter_${family} {
    ${ip} saddr . ${ip} daddr & ${mask} @own_${ip} return
    ct mark set ${ip} daddr & ${mask} map @targets_${ip}
  }
  chain arrive_${family} {
    ${ip} saddr != ${clusterCidr} ${ip} daddr ${podCidr} ct mark set meta mark meta mark set ${marks.endpoint} accept
  }`
}

/** The whole table of the node `own`, as a transaction. */
export function clientRules(ranges: readonly PodRanges[], own: ClientNode, others: readonly ClientNode[]): string {
  const targets = own.isTrusted && own.hasDevice ? others.filter(({ hasDevice }) => hasDevice) : []
  const senders = others.map((node) => `${gatewayOf(node.podCidr)} : ${marks.endpoint + numberOf(node)}`)
  // Older kernels, such as Debian 12's Linux 6.1, refuse a rule that uses a map as a set.
  const gateways = others.map((node) => gatewayOf(node.podCidr))
  const bridges = others.map((node) => `${numberOf(node)} : ${gatewayOf(node.podCidr)}`)
  const trusted = others.filter(({ isTrusted }) => isTrusted).map((node) => String(marks.endpoint + numberOf(node)))
  const returning = others.map((node) => `${marks.entry + numberOf(node)} . ${marks.endpoint + numberOf(node)}`)
  const forEachFamily = (rule: string): string => ranges.map(({ family }) => `${rule}_${family}`).join('\n    ')
  const device = `"${clientsDevice}"`
  return `${noClientRules}table ${clientsTable} {
  map senders { type ipv4_addr : mark; ${elements(senders)} }
  set gateways { type ipv4_addr; ${elements(gateways)} }
  map bridges { type mark : ipv4_addr; ${elements(bridges)} }
  set trusted { type mark; ${elements(trusted)} }
  set returning { type mark . mark; ${elements(returning)} }
${ranges.map((one) => familyRules(one, targets)).join('\n')}
  chain unwrapped {
    ct direction reply ct mark . meta mark @returning meta mark set ${marks.entry} accept
    meta mark != @trusted drop
    fib daddr type != unicast drop
    ${forEachFamily('ct direction original jump arrive')}
    drop
  }
  chain prerouting {
    type filter hook prerouting priority -98;
    iifname ${device} goto unwrapped
    udp dport ${clientsPort} iifname != "shoal.*" ip saddr @gateways drop
    ${forEachFamily(`meta mark ${marks.external} jump enter`)}
    ${hasRole(marks.entry)} meta mark set ${marks.entry}
    ${hasRole(marks.endpoint)} meta mark set ${marks.endpoint}
  }
  chain input {
    type filter hook input priority mangle;
    udp dport ${clientsPort} iifname "shoal.*" meta mark set ip saddr map @senders accept
    udp dport ${clientsPort} drop
  }
  chain postrouting {
    type filter hook postrouting priority 101;
    oifname != ${device} accept
    tcp flags syn tcp option maxseg size set ${maxSegmentBytes}
    meta mark set ct mark & ${nodeBits}
  }
  chain send {
    ip daddr set meta mark map @bridges ${changeSourceMac} meta mark set 0 accept
    drop
  }
  chain wrapped {
    type route hook output priority raw;
    udp dport ${clientsPort} ip daddr ${placeholderOf(own.podCidr)} goto send
  }
  chain output {
    type filter hook output priority filter;
    oifname ${device} drop
    ${isReplyThroughEntry} drop
  }
}
`
}
