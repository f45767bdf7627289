// Where to dial another machine, and in which order. Pure. Every endpoint is only a hint: WireGuard proves who answers.
import { broadcastOf, distinct, endpointText, hostOf, isIn, isPublic, isSpecial } from './endpoints.ts'
import type { Advert, Endpoint, Place, Target } from './types.ts'

/** One try to make a link. */
export interface Attempt {
  readonly target: Target
  /** The other machine has to open its NAT first. */
  readonly needsPunch: boolean
  /** In the own network, where an answer comes at once. */
  readonly isNear: boolean
}

/** What is known of the two machines. */
export interface Whereabouts {
  readonly place: Place
  /** The cluster's own ranges: what is dialled there would travel through the tunnel itself. */
  readonly inside: readonly string[]
  /** From the other machine's record. */
  readonly recorded: readonly Endpoint[]
  readonly advert: Advert | undefined
  /** What worked last. */
  readonly last: Target | undefined
}

const over =
  (transport: Target['transport']) =>
  ({ host, port }: Endpoint): Target => ({ host, port, transport })

/** The other machine's own endpoints, by where they are. */
function sorted({ place, advert, recorded }: Whereabouts): {
  readonly [where in 'near' | 'public' | 'routed']: readonly Endpoint[]
} {
  const all = [...(advert?.declared ?? []), ...(advert?.local ?? []), ...recorded]
  const far = all.filter(({ host }) => !isIn(host, place.networks))
  return {
    near: all.filter(({ host }) => isIn(host, place.networks)),
    public: far.filter(({ host }) => isPublic(host)),
    routed: far.filter(({ host }) => !isPublic(host)),
  }
}

function attemptsAt(
  targets: readonly Target[],
  punched: readonly Endpoint[],
  { place, inside }: Whereabouts,
): readonly Attempt[] {
  // Two homes may both have given 192.168.1.2 to their machine.
  const own = place.networks.map(hostOf)
  const usable = targets.filter(({ host }) => !own.includes(host) && !isSpecial(host) && !isIn(host, inside))
  const behindNat = punched.map(endpointText)
  return distinct(usable, (target) => `${target.transport} ${endpointText(target)}`).map((target) => ({
    target,
    needsPunch: target.transport === 'udp' && behindNat.includes(endpointText(target)),
    isNear: isIn(target.host, place.networks),
  }))
}

/**
 * For a machine of which nothing is heard. A handshake that is broadcast finds it in the own network, whatever address
 * it has got.
 */
export function silentAttempts(known: Whereabouts): readonly Attempt[] {
  const where = sorted(known)
  const endpoints = [...where.near, ...where.public, ...where.routed]
  const port = endpoints[0]?.port ?? known.place.port
  // The neighbours of a public address are strangers.
  const lans = known.place.networks.filter((network) => !isPublic(hostOf(network)))
  const broadcasts = lans.flatMap((network) => broadcastOf(network) ?? []).map((host) => ({ host, port }))
  const targets = [
    ...(known.last === undefined ? [] : [known.last]),
    ...[...endpoints, ...broadcasts].map(over('udp')),
    ...endpoints.map(over('tcp')),
  ]
  return attemptsAt(targets, [], known)
}

/**
 * For a machine that is heard through a relay, so that both can punch. `withTcp`: a link over TCP would be better than
 * that relay.
 */
export function relayedAttempts(known: Whereabouts, withTcp: boolean): readonly Attempt[] {
  const where = sorted(known)
  const reflexive = known.advert?.reflexive ?? []
  const port = known.advert?.local[0]?.port ?? known.place.port
  // Somebody may have forwarded the port at the router by hand.
  const forwarded = reflexive.map(({ host }) => ({ host, port }))
  const targets = [
    ...[...where.near, ...where.public, ...reflexive, ...forwarded, ...where.routed].map(over('udp')),
    ...(withTcp ? [...where.near, ...where.public, ...where.routed].map(over('tcp')) : []),
  ]
  const declared = (known.advert?.declared ?? []).map(endpointText)
  return attemptsAt(
    targets,
    reflexive.filter((one) => !declared.includes(endpointText(one))),
    known,
  )
}

/** For a link that leaves the own network, though the other machine seems to be in it; none if it does not seem so. */
export function nearerAttempts(known: Whereabouts, own: Advert): readonly Attempt[] {
  const [mine, theirs] = [own.reflexive[0], known.advert?.reflexive[0]]
  const isElsewhere = mine !== undefined && theirs !== undefined && mine.host !== theirs.host
  const near = attemptsAt(sorted(known).near.map(over('udp')), [], known)
  if (isElsewhere || near.length === 0 || known.last === undefined) return []
  return [...near, ...attemptsAt([known.last], [], known)]
}
