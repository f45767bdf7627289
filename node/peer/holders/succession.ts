// Keeps the holders of a large cluster complete: the leader looks at them now and then, and has the step agreed that
// plan.ts wants. The machines see their new roles in the table and start again in them. A step that is refused is
// planned anew at the next look.
import { isFollower } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Condition, Write } from '../../../protocol/message/transaction.ts'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import type { MemberView } from '../../base/views.ts'
import type { StateReader } from '../../store/types.ts'
import { noAgreement } from '../errors.ts'
import type { Peer } from '../peer.ts'
import { isUpgrading, peerKeyOf, readPeers, unchanged } from '../records.ts'
import { holdersLookMs, holdersSettleMs } from './limits.ts'
import { roleWrites } from './places.ts'
import { type Candidate, type HoldersStep, planHolders } from './plan.ts'

export interface SuccessionDeps {
  readonly store: StateReader
  readonly peer: Pick<Peer, 'peerId' | 'peers' | 'status' | 'members' | 'keys' | 'commit'>
  readonly clock: Clock
  readonly logger: Logger
  /** What the Node of this name says of its machine. */
  readonly fitness: (name: string) => Pick<Candidate, 'isWell' | 'memoryBytes'>
}

export interface SuccessionOptions {
  readonly holders: number
  readonly holderLostSeconds: number
}

/** Nobody gets the state, or comes back into the table, who was removed or whose trust was revoked meanwhile. */
const conditionsOn = (store: StateReader, keys: readonly string[]): readonly Condition[] =>
  keys.flatMap((key): readonly Condition[] => [{ kind: 'present', key, live: false }, unchanged(store, key)])

export class Succession implements Startable {
  readonly #deps: SuccessionDeps
  readonly #options: SuccessionOptions
  #timer: Timer | undefined
  #isChanging = false
  /** When this peer last took a step, or saw another lead, which may have taken one. */
  #changedMs: number

  constructor(deps: SuccessionDeps, options: SuccessionOptions) {
    this.#deps = deps
    this.#options = options
    this.#changedMs = deps.clock.bootMs()
  }

  start(): Promise<void> {
    this.#timer = every(this.#deps.clock, holdersLookMs, () => void this.look())
    return Promise.resolve()
  }

  stop(): Promise<void> {
    this.#timer?.cancel()
    return Promise.resolve()
  }

  /** Takes the next step, if there is one and this peer leads. */
  async look(): Promise<void> {
    const step = this.#isChanging ? undefined : this.#plan()
    if (step === undefined) return
    this.#isChanging = true
    try {
      await this.#take(step)
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      this.#deps.logger.debug('a change of the holders was not agreed', { reason: error.details.reason })
    } finally {
      this.#isChanging = false
    }
  }

  #plan(): HoldersStep | undefined {
    const { store, peer, clock, fitness } = this.#deps
    const status = peer.status()
    if (status?.leader !== peer.peerId) this.#changedMs = clock.bootMs()
    if (status?.leader !== peer.peerId || !peer.peers().some(isFollower)) return undefined
    const seen = new Map(peer.members.members().map((member) => [member.peerId, member]))
    const { voters, learners } = status.configuration
    return planHolders({
      members: readPeers(store).map((record) => ({
        record,
        presence: this.#presence(seen.get(record.peer)),
        ...fitness(record.name),
      })),
      busy: new Set([...voters, ...learners, ...status.assignments.map((assignment) => assignment.peer)]),
      limit: this.#options.holders,
      isSettled: clock.bootMs() - this.#changedMs >= holdersSettleMs,
      isUpgrading: isUpgrading(store),
    })
  }

  #presence(member: MemberView | undefined): Candidate['presence'] {
    if (member?.state === 'alive') return 'alive'
    if (member === undefined || member.state === 'suspect') return 'away'
    return this.#deps.clock.bootMs() - member.sinceMs >= this.#options.holderLostSeconds * 1000 ? 'lost' : 'away'
  }

  async #take({ promote, demote, why }: HoldersStep): Promise<void> {
    const { store, peer, clock, logger } = this.#deps
    const change = (record: PeerRecord | undefined, role: 'peer' | 'follower'): ReturnType<typeof roleWrites> =>
      record === undefined ? [] : roleWrites(store, peer.keys, record.peer, role)
    const [promotion, demotion] = [change(promote, 'peer'), change(demote, 'follower')]
    if (promotion === undefined || demotion === undefined) return
    const keys = [promote, demote].flatMap((record) => (record === undefined ? [] : [peerKeyOf(record.peer)]))
    this.#changedMs = clock.bootMs()
    const result = await peer.commit(
      { conditions: conditionsOn(store, keys), writes: [...promotion, ...demotion] },
      holdersLookMs,
    )
    if (result.kind === 'applied')
      logger.info('other machines hold the state', { holds: promote?.name, follows: demote?.name, why })
    else await this.#confirm(keys)
  }

  /** Witnesses know no versions, so they took the step for agreed. The records as they stand put that right. */
  async #confirm(keys: readonly string[]): Promise<void> {
    const { store, peer } = this.#deps
    const rows = keys.flatMap((key) => store.get(key) ?? [])
    if (rows.length === 0) return
    const writes = rows.map(({ key, value }): Write => ({ kind: 'put', key, value, terminating: false }))
    const result = await peer.commit(
      {
        conditions: conditionsOn(
          store,
          rows.map(({ key }) => key),
        ),
        writes,
      },
      holdersLookMs,
    )
    if (result.kind === 'refused') await this.#confirm(keys)
  }
}
