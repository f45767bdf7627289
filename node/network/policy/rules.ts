// Isolated Pods as nftables: where packets are routed, a chain for each Pod and direction returns what is allowed and drops the rest. Pure
// text. What Pods of one machine say to each other is bridged and not routed; a table of the bridge therefore hands it to the router,
// both ways, where one of them is isolated. Answers pass by their connection. What the machine itself sends is never looked at.
// Source: nft(8); Kubernetes documentation, "Network Policies": traffic of a Pod's own node is always allowed.
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import { familyOf, type Family } from '../../objects/services/ip-families.ts'
import type { Isolation, Peers, PortRange } from './model.ts'
import { sourceMatches } from './sources.ts'

export const policyTable = 'shoal_policy'

const words = { IPv4: { ip: 'ip', type: 'ipv4_addr' }, IPv6: { ip: 'ip6', type: 'ipv6_addr' } } as const

/** Where the Pods of this machine are. */
export interface PolicyContext {
  readonly family: Family
  readonly podCidr: string
  /** The range of all Pods; by default there are none but this machine's. */
  readonly clusterCidr?: string | undefined
  /** Hardware address of the bridge on which they sit. */
  readonly bridgeMac: string
}

const isOf = (family: Family) => (address: string): boolean => familyOf(address) === family

const list = (items: readonly string[]): string => `{ ${items.join(', ')} }`

function portMatches(ports: readonly PortRange[] | undefined): readonly string[] {
  if (ports === undefined) return ['']
  return [...Map.groupBy(ports, ({ protocol }) => protocol)].map(([protocol, ranges]) => {
    const numbers = ranges.some(({ first, last }) => first === 0 && last === 65_535) ? undefined : [...new Set(ranges.map(({ first, last }) => (first === last ? String(first) : `${first}-${last}`)))]
    // One rule a protocol; ranges of one policy may overlap, which a set would not take.
    return numbers === undefined ? ` meta l4proto ${protocol}` : numbers.map((number) => ` ${protocol} dport ${number}`)
  }).flat()
}

/** What sets have besides their type. Exceptions may lie in each other. */
const traits = { peers: '', except: ' flags interval; auto-merge;' } as const

/** The name of the set with these elements, by what is written in it. Many Pods let in the same others: each group is written once. */
function nameOf(sets: Map<string, string>, kind: keyof typeof traits, elements: readonly string[]): string {
  const body = `${traits[kind]} elements = ${list([...new Set(elements)])};`
  const name = sets.get(body) ?? `${kind}${sets.size}`
  sets.set(body, name)
  return name
}

function peerMatches(peers: Peers, { family, podCidr, clusterCidr = podCidr }: PolicyContext, side: 'saddr' | 'daddr', sets: Map<string, string>): readonly string[] {
  const { ip } = words[family]
  switch (peers.kind) {
    case 'all': return ['']
    case 'network': {
      if (familyOf(peers.cidr) !== family) return []
      const except = peers.except.filter(isOf(family))
      // A set takes any number of them; the kernel refuses a rule that asks for more than some sixty.
      const inBlock = `${ip} ${side} ${peers.cidr}${except.length === 0 ? '' : ` ${ip} ${side} != @${nameOf(sets, 'except', except)}`}`
      return side === 'saddr' ? sourceMatches(peers, inBlock, clusterCidr) : [inBlock]
    }
    case 'addresses': {
      const addresses = peers.addresses.filter(isOf(family))
      return addresses.length === 0 ? [] : [`${ip} ${side} @${nameOf(sets, 'peers', addresses)}`]
    }
  }
}

/**
 * The tables of all families, as one transaction that replaces those before; without isolated Pods there are none. `shown`: the kernel shows
 * bridged packets to the router's rules by itself (br_netfilter), so nothing has to lead them there.
 */
export function policyRules(isolated: readonly Isolation[], contexts: readonly PolicyContext[], shown = false): string {
  const old = ['ip', 'ip6', 'bridge'].map((family) => `add table ${family} ${policyTable}\ndelete table ${family} ${policyTable}`)
  if (isolated.length === 0) return old.join('\n')
  return [...old, ...contexts.map((context) => routedTable(isolated, context)), ...(shown ? [] : [bridgeTable(isolated, contexts)])].join('\n')
}

function routedTable(isolated: readonly Isolation[], context: PolicyContext): string {
  const { family } = context
  const { ip, type } = words[family]
  const sets = new Map<string, string>()
  // Many Pods share one list of thousands of addresses.
  const written = { saddr: new Map<Peers, readonly string[]>(), daddr: new Map<Peers, readonly string[]>() }
  const matchesOf = (peers: Peers, side: 'saddr' | 'daddr'): readonly string[] => {
    const matches = written[side].get(peers) ?? peerMatches(peers, context, side, sets)
    written[side].set(peers, matches)
    return matches
  }
  /** The chains that a packet from or to an address has to pass. */
  const passes = { in: new Map<string, readonly string[]>(), out: new Map<string, readonly string[]>() }
  const chains = isolated.flatMap(({ direction, addresses, allowed }, at) => {
    const own = [...new Set(addresses.filter(isOf(family)))]
    if (own.length === 0) return []
    const side = direction === 'in' ? 'saddr' : 'daddr'
    const name = `${direction}${at}`
    for (const address of own) passes[direction].set(address, [...passes[direction].get(address) ?? [], name])
    const matches = allowed.flatMap((one) => matchesOf(one.peers, side).flatMap((peer) => portMatches(one.ports).map((port) => `${peer}${port}`.trim())))
    // Nothing keeps a Pod from itself.
    const rules = [`${ip} ${side} ${list(own)}`, ...new Set(matches)].map((match) => `    ${match === '' ? '' : `${match} `}return`)
    return [`  chain ${name} {\n${rules.join('\n')}\n    drop\n  }`]
  })
  // A new Pod may have the address of one whose object is still there. A map takes each address once, so a further chain leads through theirs.
  const joint = new Map<string, string>()
  const entry = (names: readonly string[]): string => {
    if (names.length === 1) return names.join('')
    const jumps = names.map((name) => `    jump ${name}`).join('\n')
    const name = joint.get(jumps) ?? `joint${joint.size}`
    joint.set(jumps, name)
    return name
  }
  const maps = (['in', 'out'] as const).map((direction) => {
    const elements = [...passes[direction]].map(([address, names]) => `${address} : jump ${entry(names)}`)
    return `  map isolated_${direction} { type ${type} : verdict; ${elements.length === 0 ? '' : `elements = ${list(elements)}; `}}`
  })
  return `table ${ip} ${policyTable} {
${[...sets].map(([body, name]) => `  set ${name} { type ${type};${body} }`).join('\n')}
${chains.join('\n')}
${[...[...joint].map(([jumps, name]) => `  chain ${name} {\n${jumps}\n  }`), ...maps, ...strictChains(isolated, family)].join('\n')}
  chain forward {
    type filter hook forward priority filter; policy accept;
    ct state established,related accept
    meta l4proto != { tcp, udp, sctp } accept
    ${ip} saddr vmap @isolated_out
    ${ip} daddr vmap @isolated_in
  }
}`
}

/** Through its node a Pod would reach the API, every Ingress, and programs such as a mail server. IPv6 finds its router by ICMP. */
function strictChains(isolated: readonly Isolation[], family: Family): readonly string[] {
  const addresses = isolated.filter(({ isStrict }) => isStrict === true).flatMap((one) => one.addresses).filter(isOf(family))
  if (addresses.length === 0) return []
  const fromThem = `${words[family].ip} saddr ${list([...new Set(addresses)])}`
  return [`  chain strict_input {
    type filter hook input priority filter; policy accept;
    ct state established,related accept
    ct status dnat meta l4proto { tcp, udp } th dport ${dnsServerPort} accept
    ${fromThem} meta l4proto != 58 drop
  }
  chain strict_forward {
    type filter hook forward priority filter; policy accept;
    ct state established,related accept
    ${fromThem} meta l4proto != { tcp, udp, sctp } drop
  }`]
}

function bridgeTable(isolated: readonly Isolation[], contexts: readonly PolicyContext[]): string {
  const addresses = [...new Set(isolated.flatMap((one) => one.addresses))]
  const rules = contexts.flatMap(({ family, podCidr, bridgeMac }) => {
    const { ip } = words[family]
    const own = addresses.filter(isOf(family))
    if (own.length === 0) return []
    return ['saddr', 'daddr'].map((side) => `    ${ip} saddr ${podCidr} ${ip} daddr ${podCidr} ${ip} ${side} ${list(own)} meta l4proto { tcp, udp, sctp } ether daddr set ${bridgeMac} meta pkttype set host`)
  })
  return `table bridge ${policyTable} {\n  chain route {\n    type filter hook prerouting priority -300; policy accept;\n${rules.join('\n')}\n  }\n}`
}
