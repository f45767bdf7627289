// Compares a network device, its addresses and its routes with what is wanted. It changes nothing.
import { addressRange } from '../../objects/address-ranges.ts'
import { commandFailed } from '../errors.ts'
import { listed } from '../iproute.ts'

/** Addresses and routes beyond these do not count. */
export interface WantedDevice {
  readonly name: string
  readonly mtu?: number
  readonly hardwareAddress?: string
  /** Without the length of a prefix. */
  readonly addresses: readonly string[]
  /** The networks that are routed to it, in any table. */
  readonly routes: readonly string[]
}

interface PrintedDevice {
  readonly flags: readonly string[]
  readonly mtu: number
  readonly address?: string
  readonly addr_info: readonly { readonly local: string }[]
}

interface PrintedRoute {
  readonly dst: string
  /** Only IPv6 routes have one. */
  readonly pref?: string
}

/** The same for all spellings of an address or a network. */
function keyOf(text: string): string {
  const range = addressRange(text)
  return range === undefined ? text : `${range.first}-${range.last}`
}

/** The wanted addresses or networks that are not among the present ones. */
export function absent(wanted: readonly string[], present: readonly string[]): readonly string[] {
  const keys = new Set(present.map(keyOf))
  return wanted.filter((one) => !keys.has(keyOf(one)))
}

function destinationOf({ dst, pref }: PrintedRoute): string {
  if (dst !== 'default') return dst
  return pref === undefined ? '0.0.0.0/0' : '::/0'
}

/** The networks that have no route which matches `selector`, as in `ip route show`. */
export async function unrouted(
  networks: readonly string[],
  ...selector: readonly string[]
): Promise<readonly string[]> {
  if (networks.length === 0) return []
  const routes = await listed<PrintedRoute>('ip', 'route', 'show', 'table', 'all', ...selector)
  return absent(networks, routes.map(destinationOf)).map((network) => `route ${network}`)
}

async function differences({
  name,
  mtu,
  hardwareAddress,
  addresses,
  routes,
}: WantedDevice): Promise<readonly string[]> {
  const [device] = await listed<PrintedDevice>('ip', 'address', 'show', 'dev', name)
  if (device?.flags.includes('UP') !== true) return [`${name} up`]
  const present = device.addr_info.map(({ local }) => local)
  return [
    ...(mtu === undefined || mtu === device.mtu ? [] : [`mtu ${mtu}`]),
    ...(hardwareAddress === undefined || hardwareAddress === device.address ? [] : [`lladdr ${hardwareAddress}`]),
    ...absent(addresses, present).map((address) => `address ${address}`),
    ...(await unrouted(routes, 'dev', name)),
  ]
}

/** What the kernel lacks of a device, for the log. Throws SHOAL_NETWORK_COMMAND_FAILED if that cannot be told. */
export async function missingOf(wanted: WantedDevice): Promise<readonly string[]> {
  try {
    return await differences(wanted)
  } catch (error) {
    if (commandFailed.is(error) && /does not exist|Cannot find device/.test(error.message)) return [wanted.name]
    throw error
  }
}
