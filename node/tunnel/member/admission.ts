// Whether this machine fits into a cluster's network, asked before it founds or joins one, and before a cluster moves
// onto the tunnel.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isHost } from '../../../protocol/paths/endpoints.ts'
import type { ClusterNetwork } from '../../base/cluster-network.ts'
import { badOption } from '../../config/read.ts'
import { outsideInterface } from '../../network/overlay/outside.ts'
import { chooseNetwork, overlapError, overlapsOf } from '../../objects/cluster-ranges.ts'
import { portOf } from '../../peer/addresses.ts'
import { expecting } from '../../platform/failures.ts'
import { machineNetworks } from '../../platform/kernel/networks.ts'
import { askDevice, checkDevice } from '../device.ts'
import { tunnelInUse, tunnelPortTaken } from '../errors.ts'
import { pathsPort } from '../limits.ts'
import type { MemberSettings } from './settings.ts'
import { type GivenNetwork, unheeded, withGiven } from './network-options.ts'

async function isUdpPortFree(port: number): Promise<boolean> {
  const socket = createSocket('udp4')
  try {
    await once(socket.bind(port), 'listening')
    return true
  } catch (error) {
    return expecting(['EADDRINUSE'], false)(error)
  } finally {
    socket.close()
  }
}

/**
 * Throws SHOAL_TUNNEL_IN_USE if the device has another key and a daemon lives behind it, which the port of its probes
 * tells.
 */
export async function checkTunnelIsFree(publicKey: string): Promise<void> {
  if (await isUdpPortFree(pathsPort)) return
  const device = await askDevice()
  if (device !== undefined && device.publicKey !== publicKey) throw tunnelInUse.make({})
}

/** Throws SHOAL_RANGE_OVERLAPS, SHOAL_NO_WIREGUARD, SHOAL_TUNNEL_PORT_TAKEN, SHOAL_BAD_OPTION, SHOAL_NO_INTERFACE. */
async function checkMachine(
  network: ClusterNetwork,
  { address, listen }: MemberSettings,
  when: 'init' | 'join',
): Promise<void> {
  const overlaps = overlapsOf(network, await machineNetworks())
  if (overlaps.length > 0) throw overlapError(overlaps, when)
  if (network.tunnel === undefined) {
    // VXLAN sends from that address.
    if (address !== '') await outsideInterface(address)
    return
  }
  if (address !== '' && !isHost(address))
    throw badOption.make({ name: 'address', value: address, expected: 'an IPv4 address or a DNS name' })
  const port = portOf(listen[0])
  // The device of an earlier life of this machine gives the port up.
  if ((await askDevice()) === undefined && !(await isUdpPortFree(port))) throw tunnelPortTaken.make({ port })
  await checkDevice()
}

/**
 * The network of a cluster that this machine founds; `body` is that of the request for it. Throws what `chooseNetwork`
 * and `checkMachine` throw.
 */
export async function newNetwork(settings: MemberSettings, given?: GivenNetwork): Promise<ClusterNetwork> {
  const network = chooseNetwork(withGiven(settings, given))
  await checkMachine(network, settings, 'init')
  return network
}

/** Before this machine applies to a cluster. Throws what `checkMachine` throws. */
export async function checkJoiner(network: ClusterNetwork, settings: MemberSettings): Promise<void> {
  const [other] = unheeded(settings, network)
  if (other !== undefined)
    throw badOption.make({ name: other.name, value: other.given, expected: `the cluster's value, ${other.actual}` })
  await checkMachine(network, settings, 'join')
}
