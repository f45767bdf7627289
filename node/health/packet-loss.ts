// Notices that this node's own network loses packets: TCP sends much of its data again, to every node that it talks to.
// The leader sees that only while the cluster is busy, since few and small messages mostly get through in time.
// A healthy node has the same trouble with the faulty one only, and so has no symptom.
import type { Symptom } from '../../protocol/health/types.ts'
import type { Logger } from '../base/logger.ts'
import { packetLoss } from './limits.ts'
import type { RetransmissionCounters, Segments } from './retransmissions.ts'

/** What the check needs. */
export interface PacketLossDeps {
  readonly counters: RetransmissionCounters
  readonly logger: Logger
  /** A node that fills a slow line causes the loss itself. */
  readonly isTransferring: () => boolean
}

/** The share of segments that were sent again, for each node that has got enough of them to tell. */
function sharesOf(segments: readonly Segments[]): readonly number[] {
  const byPeer = Map.groupBy(segments, ({ peer }) => peer)
  return [...byPeer.values()].flatMap((its) => {
    const sent = its.reduce((sum, one) => sum + one.sent, 0)
    const retransmitted = its.reduce((sum, one) => sum + one.retransmitted, 0)
    return sent < packetLoss.leastSegments ? [] : [retransmitted / sent]
  })
}

/** See the head of this file. */
export class PacketLossCheck {
  readonly #deps: PacketLossDeps
  #dueInMs = 0
  #total = Infinity
  /** Undefined while connections are not being watched. */
  #connections: ReadonlyMap<string, Segments> | undefined
  /** What was sent between the last looks. */
  #periods: readonly (readonly Segments[])[] = []
  #lossyMs: number | undefined

  constructor(deps: PacketLossDeps) {
    this.#deps = deps
  }

  /** As a `HealthCheck`. */
  readonly check = (elapsedMs: number): readonly Symptom[] => {
    if (this.#lossyMs !== undefined) this.#lossyMs += elapsedMs
    this.#dueInMs -= elapsedMs
    if (this.#dueInMs <= 0) void this.#look()
    return this.#lossyMs === undefined ? [] : [{ cause: 'replication', forMs: this.#lossyMs }]
  }

  async #look(): Promise<void> {
    this.#dueInMs = Infinity
    const isWorthWatching = await this.#measure().catch((error: unknown) => {
      this.#deps.logger.debug('packet loss could not be measured', { error })
      return false
    })
    const wasWatching = this.#connections !== undefined
    this.#dueInMs = wasWatching && !isWorthWatching ? packetLoss.restMs : packetLoss.lookEveryMs
    if (isWorthWatching) return
    this.#connections = undefined
    this.#periods = []
    this.#lossyMs = undefined
  }

  /** Returns whether this node may be losing packets. */
  async #measure(): Promise<boolean> {
    const { counters, isTransferring } = this.#deps
    const [totalBefore, before] = [this.#total, this.#connections]
    this.#total = await counters.total()
    const isQuiet = before === undefined && this.#total - totalBefore < packetLoss.leastRetransmissions
    if (isQuiet) return false
    this.#connections = await counters.connections()
    if (before === undefined) return true
    const mayBeOwnDoing = ({ leastRoundTripMs }: Segments): boolean =>
      isTransferring() && leastRoundTripMs > packetLoss.lanRoundTripMs
    const telling = [...this.#connections].filter(([, segments]) => !mayBeOwnDoing(segments))
    const period = telling.map(([ends, segments]) => ({
      ...segments,
      sent: segments.sent - (before.get(ends)?.sent ?? 0),
      retransmitted: segments.retransmitted - (before.get(ends)?.retransmitted ?? 0),
    }))
    this.#periods = [...this.#periods, period].slice(-packetLoss.periods)
    // Otherwise a short outage would count for as long as its period is remembered.
    if (period.every(({ retransmitted }) => retransmitted === 0)) return false
    const shares = sharesOf(this.#periods.flat())
    // Remembering a clean period would hide a fault that begins in the next one.
    if (shares.some((share) => share < packetLoss.cleanShare)) return false
    const areAllLossy = shares.every((share) => share >= packetLoss.leastShare)
    // With one other node, nothing shows which end is at fault.
    this.#lossyMs = areAllLossy && shares.length >= 2 ? (this.#lossyMs ?? 0) : undefined
    return areAllLossy || this.#periods.length < packetLoss.periods
  }
}
