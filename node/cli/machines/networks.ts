// Where the machines of `shoal up` stand, and which addresses they have there. The flat yard is one network. With
// `--homes` there is a public network and there are homes, each behind a router. Pure: wiring.ts makes the devices.
import { required } from '../../../protocol/base/assert.ts'
import { badArgument } from '../errors.ts'

/** How a home's router treats packets; router-rules.ts has the rules of each. */
export const routerKinds = ['cone', 'restricted', 'careless', 'symmetric', 'no-udp'] as const
export type RouterKind = (typeof routerKinds)[number]

/**
 * What `--homes` may say of a machine: public, in a new home with such a router, or in the home of the machine before
 * it.
 */
export const placements = ['public', ...routerKinds, 'same'] as const
export type Placement = (typeof placements)[number]

/** Of `--homes` without a list. */
export const usualPlacements: readonly Placement[] = ['public', 'restricted', 'restricted']

/** Where one machine stands. */
export interface Place {
  /** Number of its home, from 1. Absent in the public network and in the flat yard. */
  readonly home?: number
  /** Last octet of its address. */
  readonly host: number
}

/** A LAN behind a router. */
export interface Home {
  readonly kind: RouterKind
  /** Last octet of its router's public address. */
  readonly host: number
}

/** All places and homes, each at its number less one. */
export interface Networks {
  readonly places: readonly Place[]
  readonly homes: readonly Home[]
  /**
   * The last octet that a move was given last. The next gets a later one, so that an old address does not soon come
   * back.
   */
  readonly lastHost: number
}

/** The first three octets of the public machines' addresses (RFC 5737). */
export const publicPrefix = '198.51.100'
/** The same of the routers' public addresses (RFC 5737). */
export const routersPrefix = '203.0.113'
/** Every home has the same LAN, as most real ones have. */
export const lanPrefix = '192.168.1'
/** The yard reaches host H of home N as 198.18.N.H, by a link to the router that no machine can use (RFC 2544). */
export const managementPrefix = '198.18'
/** The yard is this host in each of its networks. */
export const yardHost = 254
/** A router is this host of its LAN. */
export const routerHost = 1

/** Moves take addresses from here: above those that machines and routers begin with, below those of Services. */
const movedHosts = { first: 100, count: 100 }
/** A home stays when its last machine has left. A move into one more is refused. */
const homesMost = 64

/** Before the first machine. */
export const noNetworks: Networks = { places: [], homes: [], lastHost: movedHosts.first - 1 }

/** Reads the list of `--homes`. Throws SHOAL_BAD_ARGUMENT. */
export function parsePlacements(text: string): readonly Placement[] {
  const refusal = (expected: string): Error => badArgument.make({ argument: `--homes ${text}`, expected })
  const list = text.split(',').map((word) => {
    const placement = placements.find((known) => known === word)
    if (placement === undefined) throw refusal(`a list of ${placements.join(', ')}`)
    return placement
  })
  if (list[0] !== 'public') throw refusal('public first: the others join through that machine')
  const isSameAsPublic = list.some((placement, at) => placement === 'same' && list[at - 1] === 'public')
  if (isSameAsPublic) throw refusal('same only after a machine in a home')
  return list
}

/** Of machine `number`, from 1. */
export const placeOf = (networks: Networks, number: number): Place =>
  required(networks.places[number - 1], 'the place of a machine')

/** Home `number`, from 1. */
export const homeOf = (networks: Networks, number: number): Home => required(networks.homes[number - 1], 'a home')

/** The last octets that machines have in a home, or without one in the yard's own network. */
export function hostsIn(networks: Networks, home: number | undefined): readonly number[] {
  return networks.places.filter((place) => place.home === home).map((place) => place.host)
}

function lowestFreeHost(networks: Networks, home: number): number {
  const taken = hostsIn(networks, home)
  let host = routerHost + 1
  while (taken.includes(host)) host++
  return host
}

function nextMovedHost({ lastHost }: Networks, taken: readonly number[]): number {
  const { first, count } = movedHosts
  const inTurn = Array.from({ length: count }, (_, step) => first + ((lastHost + 1 - first + step) % count))
  return required(
    inTurn.find((host) => !taken.includes(host)),
    'a free address',
  )
}

function withHome(networks: Networks, kind: RouterKind): Networks {
  if (networks.homes.length >= homesMost)
    throw badArgument.make({ argument: `a new home (${kind})`, expected: `at most ${homesMost} homes` })
  return { ...networks, homes: [...networks.homes, { kind, host: networks.homes.length + 1 }] }
}

/** The first of the homes with the fewest machines; undefined if there are none. */
function emptiestHome(networks: Networks): number | undefined {
  const sizes = networks.homes.map((_, at) => hostsIn(networks, at + 1).length)
  return sizes.length === 0 ? undefined : sizes.indexOf(Math.min(...sizes)) + 1
}

/** With one more machine. Without a placement it goes into the emptiest home, if there is a home. */
export function withMachine(networks: Networks, placement: Placement | undefined): Networks {
  if (placement === undefined) return withMachineIn(networks, emptiestHome(networks))
  if (placement === 'public') return withMachineIn(networks, undefined)
  if (placement === 'same') return withMachineIn(networks, networks.places.at(-1)?.home)
  const grown = withHome(networks, placement)
  return withMachineIn(grown, grown.homes.length)
}

function withMachineIn(networks: Networks, home: number | undefined): Networks {
  const number = networks.places.length + 1
  const place = home === undefined ? { host: number } : { home, host: lowestFreeHost(networks, home) }
  return { ...networks, places: [...networks.places, place] }
}

/** With the machine in `home`, or without one in the yard's own network, at an address that nobody has had lately. */
export function withMove(networks: Networks, number: number, home: number | undefined): Networks {
  const host = nextMovedHost(networks, hostsIn(networks, home))
  const place = home === undefined ? { host } : { home, host }
  return { ...networks, places: networks.places.with(number - 1, place), lastHost: host }
}

/** With the machine alone in a new home, at the first address of that LAN. */
export function withMoveToNewHome(networks: Networks, number: number, kind: RouterKind): Networks {
  const grown = withHome(networks, kind)
  const home = grown.homes.length
  return { ...grown, places: grown.places.with(number - 1, { home, host: lowestFreeHost(grown, home) }) }
}

/** With another public address for the router of `home`. */
export function withReaddress(networks: Networks, home: number): Networks {
  const host = nextMovedHost(
    networks,
    networks.homes.map((each) => each.host),
  )
  return { ...networks, homes: networks.homes.with(home - 1, { ...homeOf(networks, home), host }), lastHost: host }
}

/** What decides the addresses of machines that stand in no home. */
export interface YardShape {
  readonly subnet: number
  readonly homes?: readonly Placement[]
}

/** The first three octets of the machines that stand in no home. */
export const yardPrefix = ({ subnet, homes }: YardShape): string =>
  homes === undefined ? `10.213.${subnet}` : publicPrefix

/** One machine, as each side sees it. */
export interface MachineAddresses {
  /** On its network card. */
  readonly own: string
  /** Its default route. */
  readonly gateway: string
  /** What machines elsewhere see: its router's, or its own. */
  readonly public: string
  /** Where the yard, and so the host, reaches it. */
  readonly fromYard: string
}

/** The present addresses of machine `number`. */
export function addressesOf(yard: YardShape, networks: Networks, number: number): MachineAddresses {
  const { home, host } = placeOf(networks, number)
  if (home === undefined) {
    const own = `${yardPrefix(yard)}.${host}`
    return { own, gateway: `${yardPrefix(yard)}.${yardHost}`, public: own, fromYard: own }
  }
  return {
    own: `${lanPrefix}.${host}`,
    gateway: `${lanPrefix}.${routerHost}`,
    public: `${routersPrefix}.${homeOf(networks, home).host}`,
    fromYard: `${managementPrefix}.${home}.${host}`,
  }
}
