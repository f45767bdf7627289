// The VXLAN device for the packets of external clients, and the routing rules that lead marked packets into it. None of
// it depends on other nodes: rules.ts sets the destination of each wrapped packet.
import { existsSync } from 'node:fs'
import { ip, linkDetails } from '../iproute.ts'
import { missingOf } from '../kernel/devices.ts'
import { clientsRulePriority } from '../kernel/routes.ts'
import { keepSetting } from '../kernel/settings.ts'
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

/** Whether this node has the device. Starts no program. */
export const hasDevice = (): boolean => existsSync(settings)

/** Removes the device and its routes, if it is there. */
export async function removeDevice(): Promise<void> {
  if (hasDevice()) await run(`link del ${clientsDevice}`)
}

const flagOf = ({ family }: PodRanges): string => (family === 'IPv4' ? '-4' : '-6')

/** Each rule matches one direction of a connection, and the reverse path check of the other direction. */
async function missingRules(ranges: PodRanges): Promise<readonly string[]> {
  const { family, clusterCidr } = ranges
  const rules = [
    `from all to ${clusterCidr} fwmark 0x${marks.entry.toString(16)} lookup ${routingTable}`,
    `from ${clusterCidr} fwmark 0x${marks.endpoint.toString(16)} lookup ${routingTable}`,
    // IPv6 has no rp_filter.
    ...(family === 'IPv6' ? [`from all fwmark 0/0xff000000 iif ${clientsDevice} blackhole`] : []),
  ]
  const present = await run(`${flagOf(ranges)} rule show`)
  return rules.filter((one) => !present.includes(one))
}

/** Whether all is there that `setUpDevice` has made. */
export async function isDeviceIntact(ranges: readonly PodRanges[], mtu: number): Promise<boolean> {
  const routes = ranges.map(({ family }) => (family === 'IPv4' ? '0.0.0.0/0' : '::/0'))
  const ofDevice = await missingOf({ name: clientsDevice, mtu, hardwareAddress, addresses: [], routes })
  const rules = await Promise.all(ranges.map(missingRules))
  return ofDevice.length === 0 && rules.flat().length === 0
}

async function addRoutes(ranges: PodRanges, mtu: number): Promise<void> {
  const flag = flagOf(ranges)
  await run(`${flag} route replace default dev ${clientsDevice} table ${routingTable} mtu lock ${mtu}`)
  for (const rule of await missingRules(ranges)) {
    // systemd-networkd removes the rules of other programs, except those of this protocol.
    await run(`${flag} rule add priority ${clientsRulePriority} ${rule} protocol kernel`)
  }
}

/** Makes the device and its routes, or keeps those that are right. `mtu` is that of Pods. */
export async function setUpDevice(podCidr: string, ranges: readonly PodRanges[], mtu: number): Promise<void> {
  const ends = `remote ${placeholderOf(podCidr)} local ${gatewayOf(podCidr)}`
  const shown = hasDevice() ? await linkDetails(clientsDevice) : ''
  if (!shown.includes(` ${ends} `)) {
    await removeDevice()
    const vxlan = `vxlan id 1 ${ends} srcport ${sourcePorts} dstport ${clientsPort} nolearning noudpcsum`
    await run(`link add ${clientsDevice} address ${hardwareAddress} arp off multicast off type ${vxlan}`)
  }
  // Only marked packets pass the reverse path check, so nothing comes in while the nftables rules are missing.
  for (const name of ['rp_filter', 'src_valid_mark', 'forwarding']) keepSetting(`${settings}/${name}`, '1')
  await run(`link set ${clientsDevice} address ${hardwareAddress} mtu ${mtu} up`)
  for (const one of ranges) await addRoutes(one, mtu)
}
