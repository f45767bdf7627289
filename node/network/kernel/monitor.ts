// Tells when devices, addresses, routes, routing rules or forwarding may have changed. What each Pod's start and end
// brings, and the routes of routing daemons, do not count.
// Sources: rtnetlink(7); linux/rtnetlink.h.
import { headerBytes, type NotificationDeps, type Subject, subscribe } from './notifications.ts'

/** NETLINK_ROUTE. */
export const routingProtocol = 0

const groups = {
  link: 1,
  ipv4Address: 5,
  ipv4Route: 7,
  ipv4Rule: 8,
  ipv6Address: 9,
  ipv6Route: 11,
  ipv6Rule: 19,
  ipv4Settings: 24,
  ipv6Settings: 25,
} as const

/** Types of messages come in fours: new, deleted, get and set. These are the first of each. */
const kinds = { link: 16, address: 20, route: 24, settings: 80 } as const
const typesOfAKind = 4

/** The attribute IFLA_EVENT with IFLA_EVENT_FEATURES. A bridge announces its offloads whenever a port comes or goes. */
const featuresEvent = Buffer.from('08002c0002000000', 'hex')
const addressScopeOffset = headerBytes + 3
const linkScope = 253
const routeTableOffset = headerBytes + 4
const localTable = 255
const routeProtocolOffset = headerBytes + 5
/** Higher ones belong to routing daemons, DHCP and router advertisements. */
const staticProtocol = 4
/** The attribute RTA_DST of a route to fe80::/64. */
const linkLocalDestination = Buffer.from('14000100fe80', 'hex')
/** A message about one setting. That of a new device has all of them. */
const oneSettingBytes = headerBytes + 20

function isRelevant(type: number, message: Buffer): boolean {
  switch (type - (type % typesOfAKind)) {
    case kinds.link:
      return !message.includes('veth') && !message.includes(featuresEvent)
    case kinds.address:
      return message[addressScopeOffset] !== linkScope || message.includes('shoal')
    case kinds.route:
      return (
        message[routeTableOffset] !== localTable &&
        (message[routeProtocolOffset] ?? 0) <= staticProtocol &&
        !message.includes(linkLocalDestination)
      )
    case kinds.settings:
      return type === kinds.settings && message.length <= oneSettingBytes
    default:
      return true
  }
}

/** A repair is a change too. The long pause bounds the cost of one that fails, or that another program undoes. */
const subject: Subject = {
  name: 'routes',
  protocol: routingProtocol,
  groups: Object.values(groups),
  busyPauseMs: 5_000,
  isRelevant,
}

/** Calls `check` at such a change, and slowly besides. Returns a function that unsubscribes. */
export const onNetworkChange = (deps: NotificationDeps, check: () => void): (() => void) =>
  subscribe(deps, subject, check)
