// The IPv4 networks that this machine is in or has routes to, without those that Shoal has made: what a cluster's
// ranges must keep clear of. Another process asks the kernel, for the reason that interfaces.ts gives. Whether they
// overlap a range is decided elsewhere.
import { runCommand } from '../processes.ts'
import { interfacesNow } from './interfaces.ts'

/** An address with its prefix, or where a route leads. */
export interface KnownNetwork {
  readonly device: string
  readonly cidr: string
  /** The machine is in this network, and not only has a way there. */
  readonly isOnLink: boolean
}

/** What `ip -json addr` prints, as far as it is needed. */
interface PrintedDevice {
  readonly ifname?: string
  readonly flags?: readonly string[]
  /** `address` is that of the other end of a point-to-point link; the prefix is then that end's. */
  readonly addr_info?: readonly { readonly local: string; readonly prefixlen: number; readonly address?: string }[]
}

/** What `ip -json route` prints, as far as it is needed. */
interface PrintedRoute {
  readonly type?: string
  readonly dst: string
  readonly dev?: string
  readonly protocol?: string
  readonly scope?: string
  readonly nexthops?: readonly { readonly dev?: string }[]
}

const ownDevices: ReadonlySet<string> = new Set(['shoal0', 'shoal.in', 'shoal.vx', 'shoal.wg'])
const commandTimeoutMs = 30_000
/** A route that is wider stands for "everything else", even without a gateway. */
const widestLinkBits = 8

async function ask<Printed>(...words: readonly string[]): Promise<readonly Printed[] | undefined> {
  const { status, stdout } = await runCommand('ip', ['-json', '-4', ...words], { timeoutMs: commandTimeoutMs })
  if (status !== 0) return undefined
  const printed: readonly Printed[] = JSON.parse(stdout.trim() || '[]')
  return printed
}

/**
 * Shoal adds single addresses: that of DNS to the loopback device, those of load balancers behind the machine's own. A
 * single address that is the first of its device is the machine's, as some clouds give it.
 */
function addressesOf(device: string, cidrs: readonly string[]): readonly KnownNetwork[] {
  const isAdded = (cidr: string, at: number): boolean => cidr.endsWith('/32') && (device === 'lo' || at > 0)
  const kept = cidrs.filter((cidr, at) => !isAdded(cidr, at) && !cidr.startsWith('127.'))
  return kept.map((cidr) => ({ device, cidr, isOnLink: true }))
}

function printedAddresses({ ifname = '', addr_info: addresses = [] }: PrintedDevice): readonly KnownNetwork[] {
  const own = addresses.map(({ local, prefixlen, address }) => `${local}/${address === undefined ? prefixlen : 32}`)
  const otherEnds = addresses.flatMap(({ prefixlen, address }) =>
    address === undefined ? [] : [`${address}/${prefixlen}`],
  )
  return [...addressesOf(ifname, own), ...otherEnds.map((cidr) => ({ device: ifname, cidr, isOnLink: true }))]
}

/**
 * `withNeighbours` are the devices that find addresses by ARP. Routes into a VPN have no gateway either, but its device
 * is none of them.
 */
function printedRoute(
  { type = 'unicast', dst, dev, protocol, scope, nexthops }: PrintedRoute,
  withNeighbours: ReadonlySet<string>,
): readonly KnownNetwork[] {
  // The kernel's routes only repeat the addresses, and those of other types, such as `unreachable`, lead to nobody.
  if (type !== 'unicast' || protocol === 'kernel') return []
  const device = dev ?? nexthops?.[0]?.dev ?? ''
  const [address, bits = '32'] = (dst === 'default' ? '0.0.0.0/0' : dst).split('/')
  const isOnLink = scope === 'link' && withNeighbours.has(device) && Number(bits) >= widestLinkBits
  return [{ device, cidr: `${address}/${bits}`, isOnLink }]
}

/** What Node knows, for a machine that has no `ip` yet. */
function knownAddresses(): readonly KnownNetwork[] {
  return Object.entries(interfacesNow()).flatMap(([device, addresses = []]) => {
    const cidrs = addresses.flatMap(({ family, cidr }) => (family === 'IPv4' && cidr !== null ? [cidr] : []))
    return addressesOf(device, cidrs)
  })
}

/** The addresses, then the routes of all tables. Without the program `ip` only the addresses. */
export async function machineNetworks(): Promise<readonly KnownNetwork[]> {
  const [devices, routes = []] = await Promise.all([
    ask<PrintedDevice>('addr'),
    ask<PrintedRoute>('route', 'show', 'table', 'all'),
  ])
  const withArp = (devices ?? []).filter(({ flags = [] }) => !flags.includes('NOARP'))
  const withNeighbours = new Set(withArp.map(({ ifname = '' }) => ifname))
  const addresses = devices?.flatMap(printedAddresses) ?? knownAddresses()
  const all = [...addresses, ...routes.flatMap((route) => printedRoute(route, withNeighbours))]
  const distinct = new Map(all.map((one) => [`${one.device} ${one.cidr} ${one.isOnLink}`, one]))
  return [...distinct.values()].filter(({ device }) => !ownDevices.has(device))
}
