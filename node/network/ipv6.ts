// Whether this machine has IPv6, and what must be set before it forwards it. Where the kernel was built or started without it,
// or somebody has switched it off, Pods, Services and addresses are of IPv4 alone, and nothing complains.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { podNetworkIpv6 } from '../objects/services/ip-families.ts'
import { isIpv6On } from '../platform/ipv6.ts'
import { runCommand } from '../platform/processes.ts'
import { keepSetting } from './kernel/settings.ts'
import { commandTimeoutMs } from './limits.ts'
import { wholeTable } from './proxy/rules.ts'

const settings = '/proc/sys/net/ipv6/conf'

const read = (file: string): string | undefined => (existsSync(file) ? readFileSync(file, 'utf8').trim() : undefined)

/** True where IPv6 is on and the kernel takes all that the proxy's table needs: both families load as one, so what it refuses would keep Services of IPv4 out as well. */
export async function hasIpv6(): Promise<boolean> {
  if (!isIpv6On()) return false
  const input = wholeTable({ family: 'IPv6', podCidr: podNetworkIpv6, clusterCidr: podNetworkIpv6, outside: 'lo' }, new Map())
  return (await runCommand('nft', ['--check', '-f', '-'], { input, timeoutMs: commandTimeoutMs })).status === 0
}

/** Lets this machine forward IPv6. A machine that forwards stops to learn its own address and route from routers, unless told to go on (Linux, ip-sysctl: accept_ra). */
export function forwardIpv6(): void {
  // The values with which an interface listens to routers now.
  const listening = read(`${settings}/all/forwarding`) === '1' ? ['2'] : ['1', '2']
  for (const device of readdirSync(settings)) {
    const file = `${settings}/${device}/accept_ra`
    // Pods are no routers. A 0 stays: network managers set it when they listen themselves.
    if (!/^(all|default|lo|shoal.*)$/.test(device) && listening.includes(read(file) ?? '')) keepSetting(file, '2', '1')
  }
  keepSetting(`${settings}/all/forwarding`, '1')
}
