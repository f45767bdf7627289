// A parent's side of the tree (tree.ts): who has subscribed, and how far each was brought. What is committed goes to
// them at once, but at most once between two ticks, so that a busy cluster sends batches. Nothing is sent twice: a
// child fetches what gets lost.
import { maxAnswerBytes, maxAnswerEntries, subscriptionMs } from './limits.ts'
import type { BootMs, LogIndex, PeerId } from '../base/ids.ts'
import type { Raft } from '../consensus/raft.ts'
import type { Entry } from '../message/entry.ts'
import type { Leadership } from '../message/spreading.ts'
import type { Outbox } from './outbox.ts'

export interface SubscribersDeps {
  readonly raft: Pick<Raft, 'commit' | 'committedEntries'>
  readonly outbox: Outbox
  /** Whether it may have entries. */
  readonly mayHold: (peer: PeerId) => boolean
  /** Who leads, if this peer hears it. */
  readonly leadership: () => Leadership | undefined
}

interface Child {
  /** It has everything up to here, or was sent it, or was told to fetch it. */
  upTo: LogIndex
  readonly untilMs: BootMs
}

/** The children of this peer. */
export class Subscribers {
  readonly #deps: SubscribersDeps
  readonly #children = new Map<PeerId, Child>()
  #hasPushed = false

  constructor(deps: SubscribersDeps) {
    this.#deps = deps
  }

  /** A subscription begins or is renewed, and is answered either way. */
  subscribed(peer: PeerId, applied: LogIndex, nowMs: BootMs): void {
    const { raft, mayHold } = this.#deps
    if (!mayHold(peer)) return
    const child = { upTo: Math.max(applied, this.#children.get(peer)?.upTo ?? 0), untilMs: nowMs + subscriptionMs }
    this.#children.set(peer, child)
    const entries = this.#lacking(child)
    // What does not fit into one answer the child fetches, as fast as it can take it.
    child.upTo = Math.max(child.upTo, raft.commit)
    this.#send(peer, entries, raft.commit)
  }

  forget(peer: PeerId): void {
    this.#children.delete(peer)
  }

  tick(nowMs: BootMs): void {
    this.#hasPushed = false
    for (const [peer, { untilMs }] of this.#children) if (nowMs >= untilMs) this.#children.delete(peer)
  }

  /** Whether something waits for the next tick. */
  get isPending(): boolean {
    for (const { upTo } of this.#children.values()) if (upTo < this.#deps.raft.commit) return true
    return false
  }

  /** Passes on what was committed since the last time. */
  push(): void {
    if (this.#hasPushed) return
    const { raft, mayHold } = this.#deps
    for (const [peer, child] of this.#children) {
      if (!mayHold(peer)) this.#children.delete(peer)
      else if (child.upTo < raft.commit) {
        const entries = this.#lacking(child)
        // There are none if this peer skipped them by a snapshot.
        child.upTo = entries.at(-1)?.index ?? raft.commit
        this.#send(peer, entries, child.upTo)
        this.#hasPushed = true
      }
    }
  }

  #lacking({ upTo }: Child): readonly Entry[] {
    const { raft } = this.#deps
    return raft.committedEntries(upTo + 1, raft.commit, maxAnswerEntries, maxAnswerBytes)
  }

  #send(to: PeerId, entries: readonly Entry[], upTo: LogIndex): void {
    const { outbox, leadership } = this.#deps
    outbox.spreading(to, { kind: 'pushed', entries, upTo, leadership: leadership() })
  }
}
