// Reads a Pod's routes, and writes the commands that keep its traffic from going round its sidecar's tunnel. Pure.
//
// A tun device vanishes with the process that made it, and so do its routes: the next packet would leave by eth0. So a
// rule sends every lookup to a table with two default routes. The better one leads to the tunnel's device, and the rule
// suppresses it, which leaves the choice to the sidecar's own routes. The other is `unreachable`. When the device goes,
// only that one is left. The kernel does this by itself, at once, and also while the daemon is down.
// Source: ip-rule(8), suppress_ifgroup.
import { numberIn, objectsIn, stringIn } from '../../../objects/access.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'

/** The number of that table, and of the group of the tunnel's device. */
const guard = 7346
/** Before the rules of VPN clients. Those that name no priority get the numbers below it. */
const priority = 50
const tunnelKinds = /^(tun|wireguard|amneziawg|ovpn.*|xfrm|vti6?|ppp)$/

/** The input for `ip -json -details -batch`. */
export const survey = 'address show\nroute show table all\n'

interface Route {
  readonly family: 4 | 6
  readonly destination: string
  readonly device: string
  readonly gateway: string
  readonly table: string
  readonly type: string
}

/** What {@link survey} has found. */
export interface Routing {
  /** Of eth0. */
  readonly addresses: readonly string[]
  /** The gateway of the default route by eth0, for IPv4. */
  readonly gateway: string | undefined
  /** Without those that the kernel gives every device. */
  readonly tunnelRoutes: readonly Route[]
  /** `closed`: the device that the guard followed is gone. */
  readonly guard: 'none' | 'open' | 'closed'
}

const routeOf = (route: JsonObject): Route => ({
  // Only routes of IPv6 have a preference.
  family: stringIn(route, 'pref') === '' ? 4 : 6,
  destination: stringIn(route, 'dst'),
  device: stringIn(route, 'dev'),
  gateway: stringIn(route, 'gateway'),
  table: String(numberIn(route, 'table') ?? stringIn(route, 'table')),
  type: stringIn(route, 'type'),
})

/** Throws SyntaxError if `ip` has printed something else. */
export function parseRouting(output: string): Routing {
  const [links = [], found = []] = output
    .trim()
    .split('\n')
    .map((line): Json => JSON.parse(line))
    .map((list) => objectsIn({ list }, 'list'))
  const tunnels = links
    .filter((link) => tunnelKinds.test(stringIn(link, 'linkinfo', 'info_kind')))
    .map((link) => stringIn(link, 'ifname'))
    // A name goes into a command.
    .filter((name) => /^[\w.-]+$/.test(name))
  const routes = found.map(routeOf)
  const own = routes.filter(({ table, family }) => table === String(guard) && family === 4)
  const others = routes.filter(({ table, type }) => table !== String(guard) && type === 'unicast')
  const isDefault = ({ family, device, destination }: Route): boolean =>
    family === 4 && device === 'eth0' && destination === 'default'
  return {
    addresses: links
      .filter((link) => stringIn(link, 'ifname') === 'eth0')
      .flatMap((link) => objectsIn(link, 'addr_info').map((address) => stringIn(address, 'local'))),
    gateway: others.find(isDefault)?.gateway,
    tunnelRoutes: others.filter(({ device, destination }) => tunnels.includes(device) && destination !== 'fe80::/64'),
    guard: own.length === 0 ? 'none' : own.some(({ type }) => type === 'unicast') ? 'open' : 'closed',
  }
}

/**
 * The guard's rules. A VPN's own packets pass them, so that it can reconnect while the others are cut off: those with a
 * mark, and those that name eth0 as their way, for which the route to the tunnel would not count. wireguard-go sends
 * such packets once its peer has answered.
 */
const rules = [
  { added: `priority ${priority + 2} nop`, shown: `^${priority + 2}:.*nop` },
  { added: `priority ${priority} oif eth0 goto ${priority + 2}`, shown: `^${priority}:.*goto` },
  {
    added: `priority ${priority + 1} fwmark 0/0xffffffff lookup ${guard} suppress_ifgroup ${guard}`,
    shown: `lookup ${guard}`,
  },
]

const takesAll = ({ destination }: Route): boolean => /^(default|.*\/[0-3])$/.test(destination)

/** A script that makes the guard follow the tunnel's device. Safe to repeat. */
export function guardScript({ tunnelRoutes }: Routing): string {
  const device = (tunnelRoutes.find(takesAll) ?? tunnelRoutes[0])?.device
  const routes = tunnelRoutes.filter((route) => route.device === device)
  const has = (family: number, test: (route: Route) => boolean = () => true): boolean =>
    routes.some((route) => route.family === family && test(route))
  const lines = (family: number): readonly string[] => [
    `ip -${family} route replace default dev ${device} table ${guard} metric 1`,
    ...rules.map((rule) => `ip -${family} rule show | grep -q '${rule.shown}' || ip -${family} rule add ${rule.added}`),
    `ip -${family} route replace unreachable default table ${guard} metric 2`,
  ]
  // Docker gives a container no IPv6 unless asked, so VPN setups often cover IPv4 alone.
  const noIpv6 = `nft -f - <<END
table ip6 shoal_tunnel
delete table ip6 shoal_tunnel
table ip6 shoal_tunnel {
  chain output {
    type filter hook output priority 0
    oifname "eth0" meta mark 0 ip6 daddr 2000::/3 ct state new reject
  }
}
END`
  return [
    'set -e',
    `ip link set dev ${device} group ${guard}`,
    ...(has(4, takesAll) && !has(6, takesAll) ? [noIpv6] : []),
    ...(has(6) ? lines(6) : []),
    // Last, since it is what `parseRouting` takes for the whole.
    ...lines(4),
  ].join('\n')
}

/** A script that keeps these ranges beside the tunnel, as the subnet of its project is for a container of Docker. */
export const clusterRoutesScript = (ranges: readonly string[], gateway: string): string =>
  ['set -e', ...ranges.map((range) => `ip route replace ${range} via ${gateway} dev eth0`)].join('\n')
