// Turns the proxy's model into nftables: two maps for Service addresses and two for node ports (frontend -> chain by number
// of slots; frontend and slot -> backend), and one chain a number of slots. Pure text. No chain a Service or endpoint: ten
// thousand Services load in a fraction of a second and a change touches a few elements. Services with session affinity have
// a third map, in which the kernel notes each client's backend: by a number that stays the backend's own while others come
// and go, so that a note about one that is gone finds nothing and is made anew. Where a traffic policy holds for clients outside
// only, those inside find maps of their own first. Each family of addresses has such a table; their text differs in a few words.
import { required } from '../../../protocol/base/assert.ts'
import { fnv32a } from '../../objects/pods/fnv.ts'
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import { type Family, familyOf } from '../../objects/services/ip-families.ts'
import { clientsDevice, marks } from '../clients/rules.ts'
import { standInRules } from '../clients/stand-in.ts'
import { markingChains } from '../flush-guard/rules.ts'
import { affinityClients, affinitySeenSeconds, elementsPerCommand, exactSlots, mostSlots } from '../limits.ts'
import { loopbackRules, noLoopbackRules } from './loopback-rules.ts'
import { type Backend, everyPort, type Frontend, type Protocol, type Rule } from './model.ts'

export const tableName = 'shoal'

/** The words in which the rules of the families differ. */
const words = {
  IPv4: { ip: 'ip', type: 'ipv4_addr', loopback: '127.0.0.0/8', node: 'node', icmp: 1 },
  IPv6: { ip: 'ip6', type: 'ipv6_addr', loopback: '::1', node: 'node6', icmp: 58 },
} as const

/** The table of a family, as nft names it. */
export const tableOf = (family: Family): string => `${words[family].ip} ${tableName}`

/** What the fixed part of the rules needs to know of this machine. */
export interface RulesContext {
  readonly family: Family
  readonly podCidr: string
  readonly clusterCidr: string
  /** Interface towards the other machines. */
  readonly outside: string
  /** Where this machine answers the cluster's questions for names, if by this family. */
  readonly dnsAddress?: string
  /** What Pods of this machine say to each other passes these rules both ways (overlay/bridged.ts). */
  readonly seesBridged?: boolean
  /** The kernel takes the rules that lead from 127.0.0.1 into Pods (loopback.ts). */
  readonly rewritesLoopback?: boolean
}

/** Elements by map or set name, then by key; sets have empty values. */
export type Elements = ReadonlyMap<string, ReadonlyMap<string, string>>

const maps = [
  'services', 'inside_services', 'endpoints', 'sticky_slots', 'sticky_endpoints',
  'node_ports', 'inside_node_ports', 'node_endpoints', 'node_sticky_slots', 'node_sticky_endpoints',
  'every_port', 'every_endpoints', 'refused_addresses',
  'refused', 'refused_ports', 'limited', 'admitted_tcp', 'admitted_udp', 'admitted_sctp', 'fenced', 'selves',
  'node_limited', 'node_admitted_tcp', 'node_admitted_udp', 'node_admitted_sctp', 'loopback_programs',
] as const

/**
 * Each has a set of admitted clients of its own. If the protocol is in the key of a set of ranges, nft 1.0.6 asks the kernel to swap the two
 * bytes of a value that has one, and Linux 7.3 refuses the whole table for that.
 */
const protocols: readonly Protocol[] = ['tcp', 'udp', 'sctp']

/** How many slots `count` backends get. */
export function slotsFor(count: number): number {
  if (count <= exactSlots) return count
  return Math.min(mostSlots, 2 ** Math.ceil(Math.log2(count)))
}

/** Slots of frontends for clients inside begin here: they share the maps with those of the frontends for everybody. */
const insideSlots = 65_536

/** The chain's name says all of its rules: `nr3` node port, random, 3 slots; `sh2t10800` Service, sticky for 3 hours; `nr3i` for clients inside; `e3` every port. */
const chainName = (node: boolean, slots: number, stickySeconds: number | undefined, inside: boolean): string =>
  `${node ? 'n' : 's'}${stickySeconds === undefined ? `r${slots}` : `h${slots}t${stickySeconds}`}${inside ? 'i' : ''}`

/** The type of the key of a note about a client; see chainRules. */
function clientType(family: Family, isNode: boolean): string {
  if (family === 'IPv6') return 'mark'
  return isNode ? 'ipv4_addr . inet_proto . inet_service' : 'ipv4_addr . ipv4_addr . inet_proto . inet_service'
}

/** The map in which a chain with session affinity notes clients. Chains with the same timeout share it. */
const affinityMap = (name: string, seconds: string): string =>
  `${name.startsWith('n') ? 'node_' : ''}affinity_${seconds}`

/** The commands that make a chain. Affinity has the map's timeout: nft before 1.0.6 drops that of an `update`. */
function chainCommands(name: string, family: Family): readonly string[] {
  const table = tableOf(family)
  const rules = chainRules(name, family).map((rule) => `add rule ${table} ${name} ${rule}`)
  const chain = [`add chain ${table} ${name}`, ...rules]
  const [, seconds] = /t(\d+)/.exec(name) ?? []
  if (seconds === undefined) return chain
  const type = `${clientType(family, name.startsWith('n'))} : mark`
  const definition = `type ${type}; flags dynamic,timeout; timeout ${seconds}s; size ${affinityClients};`
  return [`add map ${table} ${affinityMap(name, seconds)} { ${definition} }`, ...chain]
}

function chainRules(name: string, family: Family): readonly string[] {
  const { ip } = words[family]
  if (name.startsWith('e')) return [`meta mark set numgen random mod ${name.slice(1)} dnat ${ip} to ${ip} daddr . meta l4proto . meta mark map @every_endpoints`]
  const prefix = name.startsWith('n') ? 'node_' : ''
  const offset = name.endsWith('i') ? ` offset ${insideSlots}` : ''
  const frontend = prefix === '' ? `${ip} daddr . meta l4proto . th dport` : 'meta l4proto . th dport'
  const [slots, seconds] = name.slice(2).replace('i', '').split('t')
  if (seconds === undefined) return [`meta mark set numgen random mod ${slots}${offset} dnat ${ip} to ${frontend} . meta mark map @${prefix}endpoints`]
  const affinity = `@${affinityMap(name, seconds)}`
  // nft (1.0.6) cannot note a key of more than 16 bytes. A number made of it does: should two clients share one, they share a backend.
  const client = family === 'IPv4' ? `ip saddr . ${frontend}` : `jhash ip6 saddr . ${frontend} mod 4294967295 seed 0x2`
  const noted = family === 'IPv4' ? client : `${client} meta mark set meta mark`
  const note = `update ${affinity} { ${client} : meta mark }`
  const lead = `dnat ${ip} to ${frontend} . meta mark map @${prefix}sticky_endpoints`
  const slot = `meta mark set ${frontend} . meta mark map @${prefix}sticky_slots`
  // The first backend follows from the client's address, so that peers and reloads choose the same. A client whose note has run out
  // would come back to it for ever: this one gets any.
  const seen = `@${prefix}seen`
  const met = `update ${seen} { ${client} timeout ${affinitySeenSeconds}s }`
  return [
    `meta mark set ${noted} map ${affinity} ${note} ${lead}`,
    // Reached without a note, or with one about a backend that is gone.
    `delete ${affinity} { ${client} : meta mark }`,
    `${family === 'IPv4' ? client : `meta mark set ${client} meta mark`} ${seen} meta mark set numgen random mod ${slots}${offset} ${slot} ${note} ${lead}`,
    // A fixed seed: without one nft draws its own.
    `meta mark set jhash ${ip} saddr mod ${slots} seed 0x1${offset}`,
    slot,
    met,
    // A rule of its own: a full map must not keep the connection from its backend.
    note,
    lead,
  ]
}

/** Numbers of backends, the same whatever other backends there are (but for rare collisions), and never 0. */
function backendIds(backends: readonly Backend[], inside: boolean): readonly number[] {
  const taken = new Set<number>([0])
  return backends.map(({ address, port }) => {
    // Others inside than for everybody, or a client's note would lead it past the traffic policy.
    let id = fnv32a(`${inside ? 'inside ' : ''}${address}:${port}`)
    while (taken.has(id)) id = (id + 1) >>> 0
    taken.add(id)
    return id
  })
}

/** What tells a frontend from others. */
export const keyOf = ({ address, protocol, port, inside }: Frontend): string => `${address} . ${protocol} . ${port}${inside === true ? ' inside' : ''}`

const isOnNode = ({ address }: Frontend): boolean => address === 'node' || address === 'node6'

/** A frontend as the maps of nftables name it. */
const matchOf = (frontend: Frontend): string =>
  isOnNode(frontend) ? `${frontend.protocol} . ${frontend.port}` : `${frontend.address} . ${frontend.protocol} . ${frontend.port}`

function targetOf(backends: readonly Backend[], index: number): string {
  const { address, port } = required(backends[index], 'a backend of the rule')
  return `${address} . ${port}`
}

/** The rule of each frontend, by its key: of two for one frontend the first wins. */
export function firstRules(rules: readonly Rule[]): ReadonlyMap<string, Rule> {
  const first = new Map<string, Rule>()
  for (const rule of rules) {
    const key = keyOf(rule.frontend)
    if (!first.has(key)) first.set(key, rule)
  }
  return first
}

/** The rules of the first that the second does not have: a rule that is the same object has not changed. */
export const changedRules = (rules: ReadonlyMap<string, Rule>, others: ReadonlyMap<string, Rule>): readonly Rule[] =>
  [...rules].flatMap(([key, rule]) => (others.get(key) === rule ? [] : [rule]))

type Put = (map: (typeof maps)[number], key: string, value: string) => void

function putSources(put: Put, frontend: Frontend, sources: readonly string[] | undefined): void {
  const prefix = isOnNode(frontend) ? 'node_' : ''
  const place = isOnNode(frontend) ? frontend.port : `${frontend.address} . ${frontend.port}`
  if (sources !== undefined) put(`${prefix}limited`, matchOf(frontend), '')
  for (const source of sources ?? []) put(`${prefix}admitted_${frontend.protocol}`, `${place} . ${source}`, '')
}

/** `ping` goes where TCP goes: people try a name with it. */
function putEveryPort(put: Put, { address, protocol }: Frontend, backends: readonly Backend[], family: Family): void {
  const slots = slotsFor(backends.length)
  for (const each of protocol === 'tcp' ? [protocol, words[family].icmp] : [protocol]) {
    const key = `${address} . ${each}`
    if (slots === 0) put('refused_addresses', key, '')
    else put('every_port', key, `goto e${slots}`)
    for (let slot = 0; slot < slots; slot++) put('every_endpoints', `${key} . ${slot}`, required(backends[slot % backends.length], 'a backend of the rule').address)
  }
}

const isOf = (family: Family, address: string): boolean => address === words[family].node || (address !== 'node' && address !== 'node6' && familyOf(address) === family)

/**
 * The elements that put the rules of a family into force. Of two rules for one frontend the first wins. `fenced`: addresses whose packets
 * nobody takes; `own`: those of this machine's Pods.
 */
export function elementsOf(rules: readonly Rule[], fenced: readonly string[] = [], family: Family = 'IPv4', own: readonly string[] = []): Elements {
  const elements = new Map<string, Map<string, string>>(maps.map((name) => [name, new Map<string, string>()]))
  const put: Put = (map, key, value) => void elements.get(map)?.set(key, value)
  for (const address of fenced) if (isOf(family, address)) put('fenced', address, '')
  for (const address of own) if (isOf(family, address)) put('selves', `${address} . ${address}`, '')
  for (const { frontend, backends, stickySeconds, sources } of firstRules(rules.filter((rule) => isOf(family, rule.frontend.address))).values()) {
    if (frontend.port === everyPort) {
      putEveryPort(put, frontend, backends, family)
      continue
    }
    const node = isOnNode(frontend)
    const inside = frontend.inside === true
    const key = matchOf(frontend)
    // The frontend for everybody says the rest, and refuses for both.
    if (inside && backends.length === 0) continue
    if (!inside) putSources(put, frontend, sources)
    if (backends.length === 0) {
      put(node ? 'refused_ports' : 'refused', key, '')
      continue
    }
    const slots = slotsFor(backends.length)
    const verdicts = node ? (['node_ports', 'inside_node_ports'] as const) : (['services', 'inside_services'] as const)
    put(verdicts[inside ? 1 : 0], key, `goto ${chainName(node, slots, stickySeconds, inside)}`)
    const ids = stickySeconds === undefined ? [] : backendIds(backends, inside)
    for (const [index, id] of ids.entries()) put(node ? 'node_sticky_endpoints' : 'sticky_endpoints', `${key} . ${id}`, targetOf(backends, index))
    for (let slot = 0; slot < slots; slot++) {
      const id = ids[slot % backends.length]
      const place = `${key} . ${slot + (inside ? insideSlots : 0)}`
      if (id === undefined) put(node ? 'node_endpoints' : 'endpoints', place, targetOf(backends, slot % backends.length))
      else put(node ? 'node_sticky_slots' : 'sticky_slots', place, String(id))
    }
  }
  return elements
}

/** The chains that the elements jump to. */
export function chainsOf(elements: Elements): ReadonlySet<string> {
  const found = new Set<string>()
  for (const map of ['services', 'inside_services', 'every_port', 'node_ports', 'inside_node_ports']) for (const verdict of elements.get(map)?.values() ?? []) found.add(verdict.slice('goto '.length))
  return found
}

/** The elements, with the ports (`8080/tcp`) at which programs keep 127.0.0.1. */
export function withLoopbackPrograms(elements: Elements, ports: readonly string[], family: Family): Elements {
  const keys = family === 'IPv4' ? ports.map((port) => port.split('/').toReversed().join(' . ')) : []
  return new Map([...elements, ['loopback_programs', new Map(keys.map((key) => [key, '']))]])
}

function* commands(verb: 'add' | 'delete', family: Family, map: string, entries: readonly (readonly [string, string])[]): Generator<string> {
  for (let start = 0; start < entries.length; start += elementsPerCommand) {
    const part = entries.slice(start, start + elementsPerCommand)
    const list = part.map(([key, value]) => (verb === 'add' && value !== '' ? `${key} : ${value}` : key)).join(', ')
    yield `${verb} element ${tableOf(family)} ${map} { ${list} }`
  }
}

/** The commands from one set of elements to another, one transaction; empty when nothing changes. */
export function change(before: Elements, after: Elements, chains: ReadonlySet<string>, family: Family = 'IPv4'): string {
  const lines: string[] = []
  for (const chain of chainsOf(after)) {
    if (!chains.has(chain)) lines.push(...chainCommands(chain, family))
  }
  const added: string[] = []
  for (const map of maps) {
    const old = before.get(map) ?? new Map<string, string>()
    const next = after.get(map) ?? new Map<string, string>()
    lines.push(...commands('delete', family, map, [...old].filter(([key, value]) => next.get(key) !== value)))
    added.push(...commands('add', family, map, [...next].filter(([key, value]) => old.get(key) !== value)))
  }
  return [...lines, ...added].join('\n')
}

/** The whole table of a family from nothing, as one transaction that replaces what was there. */
export function wholeTable(context: RulesContext, elements: Elements): string {
  const { ip, type, loopback } = words[context.family]
  const standIn = standInRules(context)
  const fromLoopback = context.family === 'IPv4' && context.rewritesLoopback === true ? loopbackRules : noLoopbackRules
  // Clients outside keep their address if ../clients/rules.ts takes their connection. Otherwise those of the Internet get a stand-in.
  // The others are masqueraded on their way to Pods elsewhere and to other machines, but not on that to containers of Docker,
  // which has given the packets their address itself: those see who asks.
  // This machine's Pods are masqueraded on every interface that is not Shoal's: no other network has a route back to them.
  // Another machine's Pod at a node port is masqueraded if the endpoint is elsewhere, or the answer would bypass us.
  // Other programs' firewalls let Pods through to the DNS address (firewall/plan.ts), where without this all servers of the machine answer.
  // A Pod whose packets come back to its own bridge would be told to send them there itself, past these rules.
  const redirect = context.family === 'IPv4' ? 'icmp type redirect' : 'icmpv6 type nd-redirect'
  // Queries to the cluster's DNS come before the rules of a published port 53, which match every address of the machine.
  const toDns = (rule: string): string => (context.dnsAddress === undefined ? '' : `    ${ip} daddr ${context.dnsAddress} meta l4proto { tcp, udp } th dport ${rule}\n`)
  // Only where a connection begins: answers to the machine's own programs come in at this address too, at any port.
  const onlyNames = toDns(`!= ${dnsServerPort} ct state new goto reject_it`)
  // Source ranges are checked again where the destination is translated. A packet that is between the two hooks while
  // the table is loaded, as after `flush ruleset`, has not met the first check.
  const frame = `add table ${ip} ${tableName}
delete table ${ip} ${tableName}
table ${ip} ${tableName} {
  map services { type ${type} . inet_proto . inet_service : verdict; }
  map inside_services { type ${type} . inet_proto . inet_service : verdict; }
  map endpoints { type ${type} . inet_proto . inet_service . mark : ${type} . inet_service; }
  map every_port { type ${type} . inet_proto : verdict; }
  map every_endpoints { type ${type} . inet_proto . mark : ${type}; }
  set refused_addresses { type ${type} . inet_proto; }
  map node_ports { type inet_proto . inet_service : verdict; }
  map inside_node_ports { type inet_proto . inet_service : verdict; }
  map node_endpoints { type inet_proto . inet_service . mark : ${type} . inet_service; }
  map sticky_slots { type ${type} . inet_proto . inet_service . mark : mark; }
  map sticky_endpoints { type ${type} . inet_proto . inet_service . mark : ${type} . inet_service; }
  set seen { type ${clientType(context.family, false)}; flags dynamic,timeout; size ${affinityClients}; }
  map node_sticky_slots { type inet_proto . inet_service . mark : mark; }
  map node_sticky_endpoints { type inet_proto . inet_service . mark : ${type} . inet_service; }
  set node_seen { type ${clientType(context.family, true)}; flags dynamic,timeout; size ${affinityClients}; }
  set refused { type ${type} . inet_proto . inet_service; }
  set refused_ports { type inet_proto . inet_service; }
  set limited { type ${type} . inet_proto . inet_service; }
${protocols.map((protocol) => `  set admitted_${protocol} { type ${type} . inet_service . ${type}; flags interval; }`).join('\n')}
  set node_limited { type inet_proto . inet_service; }
${protocols.map((protocol) => `  set node_admitted_${protocol} { type inet_service . ${type}; flags interval; }`).join('\n')}
  set loopback_programs { type inet_proto . inet_service; }
  set fenced { type ${type}; }
  set selves { type ${type} . ${type}; }
${markingChains()}  chain fence {
    type filter hook prerouting priority mangle
    ${ip} saddr @fenced drop
    iifname != "lo" ${ip} saddr ${loopback} drop
    iifname != "lo" ${ip} daddr ${loopback} drop
  }
  chain dispatch_inside {
    ${ip} daddr . meta l4proto . th dport vmap @inside_services
    fib daddr type local ${ip} daddr != ${loopback} meta l4proto . th dport vmap @inside_node_ports
  }
  chain dispatch {
${toDns(`53 dnat to ${context.dnsAddress}:${dnsServerPort}`)}    ${ip} saddr ${context.podCidr} jump dispatch_inside
    fib saddr type local jump dispatch_inside
    ${ip} daddr . meta l4proto . th dport vmap @services
    ${ip} daddr . meta l4proto vmap @every_port
    fib daddr type local ${ip} daddr != ${loopback} meta l4proto . th dport vmap @node_ports
  }
  chain admit { type filter hook prerouting priority mangle; jump check_source; }
  chain check_source {
${toDns('53 return')}    ${ip} daddr . meta l4proto . th dport @limited goto admit_limited
    meta l4proto . th dport @node_limited ct direction original iifname != "lo" fib daddr type local goto admit_on_node
  }
  chain admit_on_node {
${protocols.map((protocol) => `    ${protocol} dport . ${ip} saddr @node_admitted_${protocol} return`).join('\n')}
    drop
  }
  chain admit_limited {
${protocols.map((name) => `    ${ip} daddr . ${name} dport . ${ip} saddr @admitted_${name} return`).join('\n')}
    drop
  }
  chain prerouting { type nat hook prerouting priority dstnat; jump check_source; jump dispatch; }
  chain mark_external {
    type filter hook prerouting priority -99;
    ct status & (dnat | confirmed) == dnat iifname != "shoal*" ${ip} saddr != ${context.clusterCidr} ${ip} daddr ${context.clusterCidr} meta mark set ${marks.external}
  }
  chain input { type nat hook input priority 100; ${standIn.arriving}; }
${fromLoopback.chains}  chain output { type nat hook output priority -100; ${fromLoopback.output}jump dispatch; }
  chain refuse {
${toDns(`${dnsServerPort} accept`)}    ${ip} daddr . meta l4proto . th dport @refused goto reject_it
    ${ip} daddr . meta l4proto @refused_addresses goto reject_it
    fib daddr type local ${ip} daddr != ${loopback} meta l4proto . th dport @refused_ports goto reject_it
  }
  chain reject_it {
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain filter_input {
    type filter hook input priority filter;
${onlyNames}    ct state new jump refuse
  }
  chain filter_forward { type filter hook forward priority filter; ct state new jump refuse; }
  chain filter_output {
    type filter hook output priority filter;
    ${redirect} drop
    ct state new jump refuse
  }
  chain postrouting {
    type nat hook postrouting priority srcnat;
${fromLoopback.postrouting}${toDns(`${dnsServerPort} accept`)}    oifname "${clientsDevice}" accept
    oifname "shoal0" ${standIn.arriving}
    ${standIn.leaving}
    ct status dnat ${ip} saddr ${context.podCidr} ${ip} daddr ${context.podCidr} ${context.seesBridged === true ? `${ip} saddr . ${ip} daddr @selves ` : ''}masquerade
    ct status dnat ${ip} saddr != ${context.clusterCidr} ${ip} daddr ${context.podCidr} fib saddr type != local accept
    ct status dnat ${ip} saddr != ${context.clusterCidr} oifname "${context.outside}" masquerade
    oifname "docker0" accept
    iifname "shoal0" ${ip} saddr ${context.podCidr} ${ip} daddr != ${context.clusterCidr} oifname != "shoal0" oifname != "shoal.*" masquerade
    oifname "br-*" accept
    ct status dnat ${ip} saddr != ${context.clusterCidr} masquerade
    ct status dnat ${ip} saddr != ${context.podCidr} ${ip} daddr != ${context.podCidr} masquerade
    ${ip} saddr ${context.podCidr} ${ip} daddr != ${context.clusterCidr} oifname "${context.outside}" masquerade
  }
}
`
  return frame + change(new Map(), elements, new Set(), context.family)
}
