// The bridge on which this machine's Pods sit. It is made here and not by the CNI plug-in, so that it has its address
// before the first Pod comes. Its name is Shoal's own: `cni0` belongs to whoever made it, and another Kubernetes on the
// machine has one. Shoal's was called that once; one with Pods on it takes the new name and keeps them.
import { required } from '../../../protocol/base/assert.ts'
import { addressRange, addressText } from '../../objects/address-ranges.ts'
import { serviceNetworkIpv6 } from '../../objects/services/service-ranges.ts'
import { runCommand } from '../../platform/processes.ts'
import { ip, listed } from '../iproute.ts'
import { missingOf, unrouted } from '../kernel/devices.ts'
import { attachPorts, detachedPorts } from './bridge-ports.ts'
import { bridgeName } from './cni.ts'
import { gatewayOf, hardwareAddress } from './ranges.ts'

/** A bridge that an earlier configuration of this machine names, and the Pods' range in it. */
export interface EarlierBridge {
  readonly name: string
  readonly podCidr: string
}

const addressesOf = async (bridge: string): Promise<string | undefined> => {
  const { status, stdout } = await runCommand('ip', ['-o', 'addr', 'show', 'dev', bridge])
  return status === 0 ? stdout : undefined
}

const hasGateway = (addresses: string, podCidr: string): boolean => addresses.includes(` inet ${gatewayOf(podCidr)}/`)

/** Makes the bridge of these Pods, or keeps the one that is there. */
export async function makeBridge(podCidr: string, mtu: number, earlier: EarlierBridge | undefined): Promise<void> {
  if (earlier !== undefined && earlier.name !== bridgeName && (await addressesOf(bridgeName)) === undefined)
    await takeOver(earlier)
  let addresses = await addressesOf(bridgeName)
  // A machine that joins anew gets another Pod CIDR: the bridge of its former life must not keep the old address.
  if (addresses?.includes(' inet ') === true && !hasGateway(addresses, podCidr)) {
    await ip('link', 'del', bridgeName)
    addresses = undefined
  }
  // A hardware address that was given stays; else the bridge would take one of each first Pod.
  if (addresses === undefined)
    await ip('link', 'add', bridgeName, 'address', hardwareAddress(podCidr, 1), 'mtu', String(mtu), 'type', 'bridge')
  if (addresses === undefined || !hasGateway(addresses, podCidr))
    await ip('addr', 'add', `${gatewayOf(podCidr)}/${podCidr.split('/')[1] ?? ''}`, 'brd', '+', 'dev', bridgeName)
  await ip('link', 'set', bridgeName, 'up')
  if ((await unrouted([podCidr], 'dev', bridgeName)).length > 0)
    await ip('route', 'prepend', podCidr, 'dev', bridgeName, 'proto', 'kernel', 'src', gatewayOf(podCidr))
  await attachPorts()
}

/**
 * Lets a machine without a default route connect to Services: the kernel needs some route before the proxy's rules see
 * the packet. It reads the table `default` only if the main table has no route, so other machines are not affected.
 */
export async function routeServices(serviceCidr: string): Promise<void> {
  // systemd-networkd removes the routes of other programs, except those of this protocol.
  await ip('route', 'replace', serviceCidr, 'dev', bridgeName, 'table', 'default', 'proto', 'kernel')
}

const gatewayIpv6Of = (range: string): string => addressText(required(addressRange(range), 'a Pod range').first + 1n)

const hasRouteToIpv6Services = async (): Promise<boolean> =>
  (await listed('ip', '-6', 'route', 'show', 'match', serviceNetworkIpv6, 'type', 'unicast')).length > 0

/**
 * Gives the bridge its address in the Pods' IPv6 range, which it loses whenever it is down. Also lets a machine without
 * an IPv6 default route connect to IPv6 Services: the kernel needs some route before the proxy's rules see the packet.
 */
export async function addIpv6(range: string): Promise<void> {
  await ip('addr', 'replace', `${gatewayIpv6Of(range)}/${range.split('/')[1] ?? ''}`, 'dev', bridgeName, 'nodad')
  if ((await unrouted([range], 'dev', bridgeName)).length > 0)
    await ip('route', 'append', range, 'dev', bridgeName, 'proto', 'kernel', 'metric', '256')
  if (!(await hasRouteToIpv6Services())) await ip('-6', 'route', 'replace', serviceNetworkIpv6, 'dev', bridgeName)
}

/** What is gone of what `makeBridge`, `routeServices` and `addIpv6` made, for the log. */
export async function missingOfBridge(
  podCidr: string,
  rangeIpv6: string | undefined,
  serviceCidr?: string,
): Promise<readonly string[]> {
  const second = rangeIpv6 === undefined ? [] : [rangeIpv6]
  const addresses = [gatewayOf(podCidr), ...second.map(gatewayIpv6Of)]
  const routes = [podCidr, ...second, serviceCidr ?? []].flat()
  return [
    ...(await missingOf({ name: bridgeName, addresses, routes })),
    ...(rangeIpv6 === undefined || (await hasRouteToIpv6Services()) ? [] : [`route ${serviceNetworkIpv6}`]),
    ...(await detachedPorts()),
  ]
}

/**
 * Renames an earlier bridge of this machine's Pods, which go on; one that somebody else has made since has another
 * address.
 */
async function takeOver({ name, podCidr }: EarlierBridge): Promise<void> {
  const addresses = await addressesOf(name)
  if (addresses === undefined || !hasGateway(addresses, podCidr)) return
  if ((await runCommand('ip', ['link', 'set', name, 'name', bridgeName])).status === 0) return
  // Older kernels rename only what is down, and forget IPv6 addresses then.
  await ip('link', 'set', name, 'down')
  await ip('link', 'set', name, 'name', bridgeName)
  await ip('link', 'set', bridgeName, 'up')
  for (const [, address = ''] of addresses.matchAll(/ inet6 (\S+) scope global/g))
    await ip('addr', 'replace', address, 'dev', bridgeName, 'nodad')
}

/** False where the overlay is not set up, as in some tests. */
export const hasBridge = async (): Promise<boolean> => (await addressesOf(bridgeName)) !== undefined

/**
 * The bridge's hardware address. It is another one when somebody has removed the bridge and the CNI plug-in has made it
 * anew.
 */
export async function bridgeMac(): Promise<string> {
  return required(
    / link\/ether (\S+)/.exec(await ip('-o', 'link', 'show', 'dev', bridgeName))?.[1],
    'the hardware address of a bridge',
  )
}
