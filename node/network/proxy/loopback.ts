// Host ports at 127.0.0.1 lead into a Pod. By itself the kernel lets no packet from a loopback address out of the machine, nor an
// answer to one in (Linux, ip-sysctl: route_localnet). The Pods' bridge is allowed both, and only where a Pod has such a port; never a
// device towards other machines. What Pods themselves send to or from loopback addresses the rules drop (rules.ts, the fence), so
// they must be in force before: otherwise every Pod reaches what listens on 127.0.0.1 only (CVE-2020-8558).
// IPv6 has no such permission: ports at ::1 answer those who speak from another address of the machine.
import { existsSync } from 'node:fs'
import { keepSetting } from '../kernel/settings.ts'
import type { Rule } from './model.ts'

/** Lets connections to loopback addresses reach Pods on the bridge, if one of the rules, all in force, leads there. */
export function lendLoopback(rules: readonly Rule[], bridge: string): void {
  const setting = `/proc/sys/net/ipv4/conf/${bridge}/route_localnet`
  // The first Pod brings the bridge, and its address changes the rules.
  if (rules.some(({ frontend }) => frontend.address.startsWith('127.')) && existsSync(setting)) keepSetting(setting, '1')
}
