// The order in which the users of a node's ports came, and who is refused because another was first. Pure.
import { familyOf } from '../../objects/services/ip-families.ts'

/** One that has or wants a port. It stays the same when its Pods are replaced. */
export interface PortUser {
  /** As `8080/tcp`. */
  readonly port: string
  /** Empty for all addresses. */
  readonly address: string
  /** A `socket` listens itself. The others get their traffic by the proxy's rules. */
  readonly kind: 'socket' | 'service' | 'pod'
  /** The key of the Service, the namespace of the Pod, or who has the socket. */
  readonly name: string
}

/** A user, and when it was last there. */
export interface SeenUser extends PortUser {
  readonly seenMs: number
}

/** A program keeps others out for so long after it was last seen: sshd must not lose its port by a restart. */
const keptForProgramMs = 60_000

/** A user that returns within this time has its place again. Meanwhile the next user has the port. */
const keptPlaceMs = 600_000

/** Equal for the same user of the same port. */
export const idOf = ({ port, address, kind, name }: PortUser): string => `${port} ${address} ${kind} ${name}`

/** The owner of a socket that is not Shoal's proxy. */
export const program = 'a program of the machine'

/** The owner of the sockets of Gateways. */
export const gatewayUser = 'a Gateway'

/** Who it is, for messages. */
export function userText({ kind, name }: PortUser): string {
  if (kind === 'socket') return name
  return kind === 'service' ? `the Service ${name}` : `a Pod in the namespace ${name}`
}

/** The Services of a namespace share a place, so that a renamed one does not lose its port to another project. */
function placeOf(user: PortUser): string {
  const [namespace = ''] = user.name.split('/')
  return idOf(user.kind === 'service' ? { ...user, name: namespace } : user)
}

/** Adds those of `present` that are new, in their order, and drops who has been away for too long. */
export function nextOrder(
  before: readonly SeenUser[],
  present: readonly PortUser[],
  nowMs: number,
): readonly SeenUser[] {
  const users = new Map(before.map((user) => [idOf(user), user]))
  for (const { port, address, kind, name } of present) {
    const user = { port, address, kind, name, seenMs: nowMs }
    users.set(idOf(user), user)
  }
  // A program never loses its place: however long sshd was stopped, it must be reachable when it runs again.
  const kept = [...users.values()].filter(({ name, seenMs }) => name === program || nowMs - seenMs < keptPlaceMs)
  const published = new Set(kept.filter(({ kind }) => kind !== 'socket').map(({ port }) => port))
  const ordered = [...Map.groupBy(kept, placeOf).values()].flat()
  return ordered.filter(({ port }) => published.has(port))
}

function covers({ address, kind }: PortUser, other: string): boolean {
  if (address === other) return true
  const isLoopback = other === '::1' || other.startsWith('127.')
  // Rules for all addresses leave loopback alone.
  if (isLoopback && kind !== 'socket') return false
  return address === '' || address === (familyOf(other) === 'IPv4' ? '0.0.0.0' : '::')
}

function compete(one: PortUser, other: PortUser): boolean {
  // The kernel decides between sockets, and the scheduler between Pods.
  if (one.kind === other.kind && one.kind !== 'service') return false
  return covers(one, other.address) || covers(other, one.address)
}

/** By the id of each user that does not get its port, the one that has it. `present`: ids of those who are there. */
export function refusalsIn(
  order: readonly SeenUser[],
  present: ReadonlySet<string>,
  nowMs: number,
): ReadonlyMap<string, PortUser> {
  // The port of a ListenerSet is known only by its socket too, which after a boot comes later than the rules.
  const isReserved = ({ name, seenMs }: SeenUser): boolean =>
    [program, gatewayUser].includes(name) && nowMs - seenMs < keptForProgramMs
  const counted = order.filter((user) => present.has(idOf(user)) || isReserved(user))
  const refusals = new Map<string, PortUser>()
  for (const users of Map.groupBy(counted, ({ port }) => port).values()) {
    for (const [at, user] of users.entries()) {
      const holds = (earlier: PortUser): boolean => earlier.kind === 'socket' || !refusals.has(idOf(earlier))
      const first = users.slice(0, at).find((earlier) => holds(earlier) && compete(earlier, user))
      if (first !== undefined) refusals.set(idOf(user), first)
    }
  }
  return refusals
}
