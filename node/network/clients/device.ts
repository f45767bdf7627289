// The VXLAN device for the packets of external clients, and the routing rules that lead marked packets into it. None of
// it depends on other nodes: rules.ts sets the destination of each wrapped packet.
import { existsSync } from 'node:fs'
import { runCommand } from '../../platform/processes.ts'
import { ip } from '../iproute.ts'
import { clientsRulePriority } from '../kernel/routes.ts'
import { keepSetting } from '../kernel/settings.ts'
import { commandTimeoutMs } from '../limits.ts'
import { gatewayOf } from '../overlay/ranges.ts'
import { clientsDevice, clientsPort, marks, placeholderOf } from './rules.ts'
import type { PodRanges } from './stand-in.ts'

const settings = `/proc/sys/net/ipv4/conf/${clientsDevice}`
const routingTable = clientsPort

/** Without ARP a device sends to its own hardware address, so all nodes have the same. */
const hardwareAddress = '02:02:00:00:00:01'

/** Each costs a conntrack entry for each pair of nodes. */
const sourcePorts = '61000 61016'

const run = (command: string): Promise<string> => ip(...command.split(' '))

/** Empty if `ip` fails, as it does for what is not there. */
async function ask(command: string): Promise<string> {
  const { stdout } = await runCommand('ip', command.split(' '), { timeoutMs: commandTimeoutMs })
  return stdout
}

/** Whether this node has the device. Starts no program. */
export const hasDevice = (): boolean => existsSync(settings)

/** Removes the device and its routes, if it is there. */
export async function removeDevice(): Promise<void> {
  if (hasDevice()) await run(`link del ${clientsDevice}`)
}

/** Whether marked packets still take the device. */
export async function isRouted(podCidr: string): Promise<boolean> {
  const route = await ask(`route get ${placeholderOf(podCidr)} mark ${marks.entry}`)
  return route.includes(` dev ${clientsDevice} `)
}

/** Each rule matches one direction of a connection, and the reverse path check of the other direction. */
async function addRoutes({ family, clusterCidr }: PodRanges, mtu: number): Promise<void> {
  const flag = family === 'IPv4' ? '-4' : '-6'
  await run(`${flag} route replace default dev ${clientsDevice} table ${routingTable} mtu lock ${mtu}`)
  const rules = [
    `from all to ${clusterCidr} fwmark 0x${marks.entry.toString(16)} lookup ${routingTable}`,
    `from ${clusterCidr} fwmark 0x${marks.endpoint.toString(16)} lookup ${routingTable}`,
    // IPv6 has no rp_filter.
    ...(family === 'IPv6' ? [`from all fwmark 0/0xff000000 iif ${clientsDevice} blackhole`] : []),
  ]
  const present = await run(`${flag} rule show`)
  for (const rule of rules.filter((one) => !present.includes(one))) {
    // systemd-networkd removes the rules of other programs, except those of this protocol.
    await run(`${flag} rule add priority ${clientsRulePriority} ${rule} protocol kernel`)
  }
}

/** Makes the device and its routes, or keeps those that are right. `mtu` is that of Pods. */
export async function setUpDevice(podCidr: string, ranges: readonly PodRanges[], mtu: number): Promise<void> {
  const ends = `remote ${placeholderOf(podCidr)} local ${gatewayOf(podCidr)}`
  const shown = await ask(`-d -o link show dev ${clientsDevice}`)
  if (!shown.includes(` ${ends} `)) {
    await removeDevice()
    const vxlan = `vxlan id 1 ${ends} srcport ${sourcePorts} dstport ${clientsPort} nolearning noudpcsum`
    await run(`link add ${clientsDevice} address ${hardwareAddress} arp off multicast off type ${vxlan}`)
  }
  // Only marked packets pass the reverse path check, so nothing comes in while the nftables rules are missing.
  for (const name of ['rp_filter', 'src_valid_mark', 'forwarding']) keepSetting(`${settings}/${name}`, '1')
  await run(`link set ${clientsDevice} mtu ${mtu} up`)
  for (const one of ranges) await addRoutes(one, mtu)
}
