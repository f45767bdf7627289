// What must pass another program's firewall on this machine so that the cluster works through the tunnel. Pure. Only
// Shoal's own ports are opened, and only to the tunnel and to this machine's Pods: the firewall goes on guarding all
// other servers of the machine.
import type { Opening } from '../network/firewall/plan.ts'
import { bridgeName } from '../network/overlay/cni.ts'
import { pathsPort } from './limits.ts'
import { deviceName } from './types.ts'

/** The TCP ports on which a daemon listens. */
export interface DaemonPorts {
  readonly peers: number
  readonly api: number
  readonly kubelet: number
}

const port = (device: string, protocol: 'tcp' | 'udp', number: number): Opening => ({
  family: 'IPv4',
  hook: 'input',
  matches: [`iifname "${device}"`, `${protocol} dport ${number}`],
  options: ['-i', device, '-p', protocol, '-m', protocol, '--dport', String(number)],
})

/** What relays forward is let through as well. */
export function tunnelOpenings({ peers, api, kubelet }: DaemonPorts): readonly Opening[] {
  return [
    {
      family: 'IPv4',
      hook: 'forward',
      matches: [`iifname "${deviceName}"`, `oifname "${deviceName}"`],
      options: ['-i', deviceName, '-o', deviceName],
    },
    port(deviceName, 'udp', pathsPort),
    ...[peers, api, kubelet].map((number) => port(deviceName, 'tcp', number)),
    ...[api, kubelet].map((number) => port(bridgeName, 'tcp', number)),
  ]
}
