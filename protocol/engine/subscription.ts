// A child's side of the tree (tree.ts): it keeps a subscription with its parent, and so mends the tree. It takes
// another parent if this one seems dead, does not answer, knows no leader, or does not bring in time what is known to
// be committed.
import { avoidParentMs, subscribeMs, treePatienceMs, treeRoundTrips } from './limits.ts'
import { parentOf, type Tree } from './tree.ts'
import type { BootMs, LogIndex, PeerId } from '../base/ids.ts'
import type { Raft } from '../consensus/raft.ts'
import type { SpreadingMessage } from '../message/spreading.ts'
import type { Outbox } from './outbox.ts'

export interface SubscriptionDeps {
  readonly self: PeerId
  readonly raft: Pick<Raft, 'commit' | 'hasRoom'>
  readonly outbox: Outbox
}

interface Parent {
  readonly peer: PeerId
  /** How far it says that it has brought this peer. */
  upTo: LogIndex
  renewMs: BootMs
  /** It has named a leader since the last renewal. */
  hasAnswered: boolean
}

/** An entry that is committed and not here yet. */
interface Awaited {
  readonly index: LogIndex
  readonly untilMs: BootMs
  isOverdue: boolean
}

/** The subscription of this peer, if it needs one. */
export class Subscription {
  readonly #deps: SubscriptionDeps
  #parent: Parent | undefined
  #awaited: Awaited | undefined
  /** Parents that failed, and until when others are preferred. */
  readonly #avoided = new Map<PeerId, BootMs>()

  constructor(deps: SubscriptionDeps) {
    this.#deps = deps
  }

  /**
   * `tree` is undefined while this peer needs no parent; `wanted` is the newest index that is known to be committed.
   */
  tick(tree: Tree | undefined, wanted: LogIndex, nowMs: BootMs, roundTripMs: number): void {
    if (tree === undefined) return this.#moveTo(undefined, nowMs)
    this.#noteLag(wanted, nowMs, treePatienceMs + treeRoundTrips * roundTripMs)
    if (this.#parent?.hasAnswered === false && nowMs >= this.#parent.renewMs) this.lost(this.#parent.peer, nowMs)
    this.#moveTo(this.#choose(tree, nowMs), nowMs)
    this.#renew(nowMs)
  }

  /** When the next tick is needed; `wanted` as there. */
  dueMs(wanted: LogIndex): BootMs {
    const parent = this.#parent
    if (parent === undefined) return Infinity
    if (this.#avoided.has(parent.peer)) return 0
    const { commit } = this.#deps.raft
    if (wanted <= commit) return parent.renewMs
    const awaited = this.#awaited
    if (awaited === undefined || commit >= awaited.index) return 0
    return awaited.isOverdue ? parent.renewMs : awaited.untilMs
  }

  /** Whether what this peer lacks is probably on its way, so that to fetch it would bring it twice. */
  get isBringing(): boolean {
    const { commit } = this.#deps.raft
    const isOverdue = this.#awaited?.isOverdue === true && commit < this.#awaited.index
    return this.#parent !== undefined && this.#parent.upTo <= commit && !isOverdue
  }

  /** Whether it comes from the parent; nobody else was asked. */
  accepts(from: PeerId, { upTo, leadership }: SpreadingMessage & { readonly kind: 'pushed' }): boolean {
    const parent = this.#parent
    if (parent?.peer !== from) return false
    parent.upTo = Math.max(parent.upTo, upTo)
    if (leadership !== undefined) parent.hasAnswered = true
    return true
  }

  /** If it is the parent, another one is chosen with the next tick. */
  lost(peer: PeerId, nowMs: BootMs): void {
    if (peer === this.#parent?.peer) this.#avoided.set(peer, nowMs + avoidParentMs)
  }

  #noteLag(wanted: LogIndex, nowMs: BootMs, patienceMs: number): void {
    const { commit, hasRoom } = this.#deps.raft
    if (this.#awaited !== undefined && (commit >= this.#awaited.index || !hasRoom)) this.#awaited = undefined
    if (wanted <= commit) return
    this.#awaited ??= { index: wanted, untilMs: nowMs + patienceMs, isOverdue: false }
    if (this.#awaited.isOverdue || nowMs < this.#awaited.untilMs) return
    this.#awaited.isOverdue = true
    // A parent that has sent it is not to blame.
    if (this.#parent !== undefined && this.#parent.upTo < this.#awaited.index) this.lost(this.#parent.peer, nowMs)
  }

  #choose(tree: Tree, nowMs: BootMs): PeerId | undefined {
    const { self } = this.#deps
    for (const [peer, untilMs] of this.#avoided) if (nowMs >= untilMs) this.#avoided.delete(peer)
    const isWelcome = (peer: PeerId): boolean => !this.#avoided.has(peer)
    const parent = parentOf(self, { voters: tree.voters.filter(isWelcome), mirrors: tree.mirrors.filter(isWelcome) })
    if (parent !== undefined) return parent
    // All have failed once, so each gets another chance.
    this.#avoided.clear()
    return parentOf(self, tree)
  }

  #moveTo(peer: PeerId | undefined, nowMs: BootMs): void {
    if (peer === this.#parent?.peer) return
    if (this.#parent !== undefined) this.#deps.outbox.spreading(this.#parent.peer, { kind: 'unsubscribe' })
    this.#parent = peer === undefined ? undefined : { peer, upTo: 0, renewMs: nowMs, hasAnswered: false }
  }

  #renew(nowMs: BootMs): void {
    const { raft, outbox } = this.#deps
    const parent = this.#parent
    if (parent === undefined || nowMs < parent.renewMs) return
    parent.renewMs = nowMs + subscribeMs
    parent.hasAnswered = false
    outbox.spreading(parent.peer, { kind: 'subscribe', applied: raft.commit })
  }
}
