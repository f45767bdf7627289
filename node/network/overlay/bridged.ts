// Pods of one machine sit on one bridge, so what they say to each other does not pass the machine's router and its
// rules. Answers through a Service must: only there is the address put back that the client has asked. So the bridge
// hands such packets to the router, both ways.
import type { Family } from '../../objects/services/ip-families.ts'
import { keepSetting } from '../kernel/settings.ts'
import { replaceTables } from '../tables/replace.ts'
import { bridgeMac, hasBridge } from './bridge.ts'

/** Pods of one family on this machine. */
export interface BridgedPods {
  readonly family: Family
  readonly podCidr: string
}

/** As nft names it. */
export const bridgeTable = 'bridge shoal'

/** The bridge's rules, as a transaction that replaces those before. */
export function bridgedRules(pods: readonly BridgedPods[], mac: string): string {
  const rules = pods.map(({ family, podCidr }) => {
    const ip = family === 'IPv4' ? 'ip' : 'ip6'
    return `    ${ip} saddr ${podCidr} ${ip} daddr ${podCidr} meta l4proto { tcp, udp, sctp } meta pkttype other ether daddr set ${mac} meta pkttype set host`
  })
  return `add table ${bridgeTable}
delete table ${bridgeTable}
table ${bridgeTable} {
  chain route {
    type filter hook prerouting priority -300; policy accept;
${rules.join('\n')}
  }
}`
}

/**
 * Has the kernel show bridged packets to the rules of the router; answers whether it does. It needs the module
 * br_netfilter.
 */
export function showBridged(): boolean {
  try {
    for (const family of ['iptables', 'ip6tables']) keepSetting(`/proc/sys/net/bridge/bridge-nf-call-${family}`, '1')
    return true
  } catch {
    // The first refusal says what is wrong; this was the way round it.
    return false
  }
}

/**
 * Has the router see what Pods of this machine say to each other; false without a bridge. Rejects where it cannot be
 * had.
 */
export async function routeBridged(pods: readonly BridgedPods[]): Promise<boolean> {
  if (!(await hasBridge())) return false
  try {
    await replaceTables(bridgedRules(pods, await bridgeMac()))
    return true
  } catch (error) {
    // An ordinary user may not lead bridged packets to the router. In a network of his own he may have them shown to
    // its rules.
    if (showBridged()) return true
    throw error
  }
}
