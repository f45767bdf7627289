// The rules that drop Pods' packets while the proxy's tables are missing, so that senders try again instead of getting
// an error. The proxy's table marks each packet just before them, and removes the mark just after them. Pure.
import { required } from '../../../protocol/base/assert.ts'
import { addressRange } from '../../objects/address-ranges.ts'
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import type { Condition, Field, OwnedTable, Rule } from './messages.ts'

/** Pods of one family on this machine. */
export interface GuardedPods {
  readonly family: Family
  readonly podCidr: string
  /** Where they send DNS queries, if by this family. */
  readonly dnsAddress?: string
}

/**
 * The space at its end is deliberate. A ruleset saved with `nft list ruleset` names the table without it, so loading
 * that file does not touch this table, which the kernel would refuse.
 */
const name = 'shoal_flush_guard '

const bridge = 'shoal0'
/** No mark of ../clients/rules.ts has this bit. */
const markBit = 0x08_00_00_00
/** Just after connection tracking. */
const priority = -190
/** After the proxy's translation. */
const natPriority = -90
/** Just after the chain of ../overlay/bridged.ts. */
const bridgePriority = -299

/** Keys of linux/netfilter/nf_tables.h. */
const metaKeys = { protocol: 1, mark: 3, iifname: 6, oifname: 7, l4proto: 16, pkttype: 19 } as const
const connectionState: Field = { kind: 'ct', key: 0 }
const newConnection = 8
const forOtherHost = 3
const protocols = { tcp: 6, udp: 17, sctp: 132 } as const
const destinationPort: Field = { kind: 'payload', header: 'transport', offset: 2 }

const headers = {
  IPv4: { table: 'ip', etherType: [0x08, 0x00], addressOffsets: { source: 12, destination: 16 }, addressBytes: 4 },
  IPv6: { table: 'ip6', etherType: [0x86, 0xdd], addressOffsets: { source: 8, destination: 24 }, addressBytes: 16 },
} as const

const meta = (key: keyof typeof metaKeys, value: Buffer): Condition => ({
  field: { kind: 'meta', key: metaKeys[key] },
  value,
})
const word = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer)
const isBridge = (key: 'iifname' | 'oifname'): Condition => meta(key, Buffer.from(bridge.padEnd(16, '\0')))
const isUnmarked: Condition = { ...meta('mark', word(0)), mask: word(markBit) }
const isNew: Condition = { field: connectionState, value: word(newConnection), mask: word(newConnection) }

/** The chains of the proxy's table that let packets pass {@link routerGuard}. */
export function markingChains(): string {
  const steps = [
    { step: 'mark', at: priority - 1, change: `| ${markBit}` },
    { step: 'unmark', at: priority + 1, change: `& ${~markBit >>> 0}` },
  ]
  const chains = steps.map(({ step, at, change }) => {
    const set = `meta mark set meta mark ${change}`
    return `  chain ${step}_prerouting {
    type filter hook prerouting priority ${at};
    iifname "${bridge}" ct state new ${set}
  }
  chain ${step}_forward {
    type filter hook forward priority ${at};
    iifname "${bridge}" ${set}
    oifname "${bridge}" ${set}
  }
`
  })
  return chains.join('')
}

const dropping = (...conditions: readonly Condition[]): Rule => ({ conditions, action: 'drop' })
const portBytes = (port: number): Buffer => Buffer.of(port >> 8, port & 0xff)

/** `range` may be a single address. */
function hasAddress(family: Family, side: 'source' | 'destination', range: string): Condition {
  const { addressOffsets, addressBytes } = headers[family]
  const { first, last } = required(addressRange(range), 'a range of addresses')
  const bytesOf = (address: bigint): Buffer =>
    Buffer.from(BigInt.asUintN(128, address).toString(16).padStart(32, '0'), 'hex').subarray(-addressBytes)
  const field: Field = { kind: 'payload', header: 'network', offset: addressOffsets[side] }
  return { field, value: bytesOf(first), mask: bytesOf(~(last - first)) }
}

/** A resolver would wait five seconds for a query that was dropped, so these are translated as the proxy does it. */
function dnsRules({ family, dnsAddress }: GuardedPods, action: Rule['action']): readonly Rule[] {
  if (dnsAddress === undefined) return []
  const toPort53 = { field: destinationPort, value: portBytes(53) }
  const isQuery = [hasAddress(family, 'destination', dnsAddress), meta('l4proto', Buffer.of(protocols.udp)), toPort53]
  return [{ conditions: [isBridge('iifname'), ...isQuery], action }]
}

/** Stops what is forwarded from or to a Pod, and Pods' new connections, which would be refused before that. */
export function routerGuard(pods: GuardedPods): OwnedTable {
  const fromPods = [isBridge('iifname'), isUnmarked]
  const toPods = [isBridge('oifname'), isUnmarked]
  const arriving = [...dnsRules(pods, 'accept'), dropping(...fromPods, isNew)]
  const forwarded = [dropping(...fromPods), dropping(...toPods)]
  const translated = dnsRules(pods, { port: portBytes(dnsServerPort) })
  return {
    family: headers[pods.family].table,
    name,
    chains: [
      { name: 'prerouting', type: 'filter', hook: 'prerouting', priority, rules: arriving },
      { name: 'forward', type: 'filter', hook: 'forward', priority, rules: forwarded },
      // Even without rules: with no chain of this type, the kernel stops translating open connections.
      { name: 'translate', type: 'nat', hook: 'prerouting', priority: natPriority, rules: translated },
    ],
  }
}

/** Stops the packets between Pods of this node that the bridge should have handed to the router. */
export function bridgeGuard(pods: readonly GuardedPods[]): OwnedTable {
  const rules = pods.flatMap(({ family, podCidr }) => {
    const isBridgedBetweenPods = [
      meta('pkttype', Buffer.of(forOtherHost)),
      meta('protocol', Buffer.from(headers[family].etherType)),
      hasAddress(family, 'source', podCidr),
      hasAddress(family, 'destination', podCidr),
    ]
    return Object.values(protocols).map((number) =>
      dropping(...isBridgedBetweenPods, meta('l4proto', Buffer.of(number))),
    )
  })
  return {
    family: 'bridge',
    name,
    chains: [{ name: 'prerouting', type: 'filter', hook: 'prerouting', priority: bridgePriority, rules }],
  }
}
