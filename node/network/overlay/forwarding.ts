// Makes this machine a router: packets of its Pods leave it, and those for them are let in.
import type { Family } from '../../objects/services/ip-families.ts'
import { forwardIpv6 } from '../ipv6.ts'
import { keepSetting } from '../kernel/settings.ts'

/** Has the kernel forward packets of these families, also if that is switched off for one of `devices` alone. */
export function forward(families: readonly Family[], devices: readonly string[] = []): void {
  keepSetting('/proc/sys/net/ipv4/ip_forward', '1')
  // An address with a label, `eth0:1`, is listed as if it had a device of its own.
  for (const device of devices) keepSetting(`/proc/sys/net/ipv4/conf/${device.split(':')[0]}/forwarding`, '1')
  if (families.includes('IPv6')) forwardIpv6()
}
