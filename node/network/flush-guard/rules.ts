// The rules that drop Pods' packets while the proxy's tables are missing, so that senders try again instead of getting
// an error. The proxy's table marks each packet just before them, and removes the mark just after them. Pure.
import { required } from '../../../protocol/base/assert.ts'
import { addressRange } from '../../objects/address-ranges.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import type { Condition, Field, OwnedTable } from './messages.ts'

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
/** Just after the chain of ../overlay/bridged.ts. */
const bridgePriority = -299

/** Keys of linux/netfilter/nf_tables.h. */
const metaKeys = { protocol: 1, mark: 3, iifname: 6, oifname: 7, l4proto: 16, pkttype: 19 } as const
const connectionState: Field = { kind: 'ct', key: 0 }
const newConnection = 8
const forOtherHost = 3
const tcpUdpAndSctp = [6, 17, 132]

const headers = {
  IPv4: { table: 'ip', etherType: [0x08, 0x00], addressOffsets: [12, 16], addressBytes: 4 },
  IPv6: { table: 'ip6', etherType: [0x86, 0xdd], addressOffsets: [8, 24], addressBytes: 16 },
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

/** Stops what is forwarded from or to a Pod, and Pods' new connections, which would be refused before that. */
export function routerGuard(family: Family): OwnedTable {
  const fromPods = [isBridge('iifname'), isUnmarked]
  const toPods = [isBridge('oifname'), isUnmarked]
  return {
    family: headers[family].table,
    name,
    chains: [
      { name: 'prerouting', type: 'filter', hook: 'prerouting', priority, drops: [[...fromPods, isNew]] },
      { name: 'forward', type: 'filter', hook: 'forward', priority, drops: [fromPods, toPods] },
      // Without a chain of this type, the kernel stops translating open connections, and their ends reset them.
      { name: 'keep_translating', type: 'nat', hook: 'prerouting', priority, drops: [] },
    ],
  }
}

function betweenPods(family: Family, podCidr: string): readonly Condition[] {
  const { etherType, addressOffsets, addressBytes } = headers[family]
  const { first, last } = required(addressRange(podCidr), 'the range of Pod addresses')
  const bytesOf = (address: bigint): Buffer =>
    Buffer.from(BigInt.asUintN(128, address).toString(16).padStart(32, '0'), 'hex').subarray(-addressBytes)
  const inRange = { value: bytesOf(first), mask: bytesOf(~(last - first)) }
  const addresses = addressOffsets.map((offset): Condition => ({ field: { kind: 'payload', offset }, ...inRange }))
  return [meta('protocol', Buffer.from(etherType)), ...addresses]
}

/** Stops the packets between Pods of this node that the bridge should have handed to the router. */
export function bridgeGuard(pods: readonly { readonly family: Family; readonly podCidr: string }[]): OwnedTable {
  const isBridged = meta('pkttype', Buffer.of(forOtherHost))
  const protocols = tcpUdpAndSctp.map((protocol) => meta('l4proto', Buffer.of(protocol)))
  const drops = pods.flatMap(({ family, podCidr }) =>
    protocols.map((protocol) => [isBridged, ...betweenPods(family, podCidr), protocol]),
  )
  return {
    family: 'bridge',
    name,
    chains: [{ name: 'prerouting', type: 'filter', hook: 'prerouting', priority: bridgePriority, drops }],
  }
}
