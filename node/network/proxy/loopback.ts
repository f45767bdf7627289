// A node's ports at 127.0.0.1 lead into Pods. The kernel routes no packet from a loopback address out of the machine,
// nor an answer to one in, unless route_localnet is set, which opens 127.0.0.1 to neighbours (CVE-2020-8558). So these
// packets have another address while they are routed. Connection tracking and the client see only the real one.
// IPv6 has no such rules: ports at ::1 answer those who speak from another address of the machine.
import { existsSync } from 'node:fs'
import { keepSetting } from '../kernel/settings.ts'
import { objection } from '../nft.ts'
import { trialTable } from './loopback-rules.ts'
import type { Rule } from './model.ts'

const settingOf = (bridge: string): string => `/proc/sys/net/ipv4/conf/${bridge}/route_localnet`

/** Why the kernel does not take the rules; undefined if it does. Newer ones refuse them in a user namespace. */
export const rewritingObjection = (): Promise<string | undefined> => objection(trialTable)

/**
 * For a kernel that refuses the rules: lets connections to loopback addresses reach Pods on the bridge, if one of these
 * rules names such an address. They must be in force, since their fence drops what Pods send to or from loopback.
 */
export function lendLoopback(rules: readonly Rule[], bridge: string): void {
  const isNeeded = rules.some(({ frontend }) => frontend.address.startsWith('127.'))
  // The first Pod brings the bridge, and its address changes the rules.
  if (isNeeded && existsSync(settingOf(bridge))) keepSetting(settingOf(bridge), '1')
}

/** Takes back what Shoal 0.3.0 has allowed on the bridge. */
export function closeLoopback(bridge: string): void {
  if (existsSync(settingOf(bridge))) keepSetting(settingOf(bridge), '0')
}
