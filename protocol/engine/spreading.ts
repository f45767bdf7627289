// Spreading brings committed entries to those whom the leader does not feed itself. The leader's side packs what was
// committed into batches and publishes each twice; a mirror's side puts runs of entries in order, fetches holes from any
// peer, and says every 10 s how far it is. Only entries that are known to be committed pass through here (P20, P21).
// In a large cluster the leader publishes only that it leads, and entries travel along a tree (tree.ts).
import { chainOf } from '../message/chain.ts'
import { entryBytes } from '../consensus/log.ts'
import * as limits from './limits.ts'
import { Subscribers } from './subscribers.ts'
import { Subscription } from './subscription.ts'
import type { BootMs, ClusterId, LogIndex, PeerId } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { Raft } from '../consensus/raft.ts'
import type { Entry } from '../message/entry.ts'
import type { GossipBatch } from '../message/message.ts'
import type { Leadership, SpreadingMessage } from '../message/spreading.ts'
import type { Outbox } from './outbox.ts'
import type { Tree } from './tree.ts'

export interface SpreadingDeps {
  readonly self: PeerId
  readonly cluster: ClusterId
  readonly raft: Raft
  readonly outbox: Outbox
  readonly random: Random
  /** Peers that may be asked now: alive, or only heard of so far. Never this one. `isStuck`: those who are known did not help. */
  readonly reachable: (isStuck?: boolean) => readonly PeerId[]
  /** Members of the agreed state that the leader does not feed. */
  readonly mirrors: () => readonly PeerId[]
  /** Whether it may have entries. */
  readonly mayHold: (peer: PeerId) => boolean
  /** Whether what it says of the log counts. */
  readonly speaksForLog: (peer: PeerId) => boolean
  /** Has this peer said anything since the leader was elected? */
  readonly heard: (peer: PeerId) => boolean
  /** Whether it is a full peer of the agreed table and seems alive. */
  readonly mayBeParent: (peer: PeerId) => boolean
  /** Who leads, if this peer hears it. */
  readonly leadership: () => Leadership | undefined
  /** The parent says who leads. */
  readonly toldOf: (leadership: Leadership) => void
}

/** Both sides of spreading; which one is at work follows from who leads. */
export class Spreading {
  readonly #deps: SpreadingDeps
  /** Leader: everything up to here was published. */
  #published: LogIndex | undefined
  #pendingSinceMs: BootMs | undefined
  #again: { readonly batch: GossipBatch; readonly dueMs: BootMs }[] = []
  /** Leader: how far each mirror was told to be. */
  readonly #known = new Map<PeerId, LogIndex>()
  /** Runs behind a hole, by their first index. */
  readonly #held = new Map<LogIndex, readonly Entry[]>()
  /** The newest index that is known to be committed somewhere. */
  #wanted: LogIndex = 0
  /** To the farthest voter, as of the last tick. */
  #roundTripMs = 0
  #fetchedMs: BootMs = -Infinity
  #fetchOpen = false
  /** Which entry is asked for, and since when. */
  #stuck: { readonly at: LogIndex; readonly sinceMs: BootMs } = { at: 0, sinceMs: 0 }
  /** Who brought the last entries and has more, from this index on. */
  #source: { readonly peer: PeerId; readonly from: LogIndex } | undefined
  #snapshotMs: BootMs = -Infinity
  #nextDigestMs: BootMs = 0
  #nowMs: BootMs = 0
  /** When each peer was last asked for entries, or told how far this one is: nobody else may bring any. */
  readonly #askedMs = new Map<PeerId, BootMs>()
  #nextGreetMs: BootMs = 0
  #nextTreeDigestMs: BootMs = 0
  /** In a large cluster: what was committed when this peer learnt that it is one. */
  #largeFrom: LogIndex | undefined
  readonly #subscribers: Subscribers
  readonly #subscription: Subscription

  constructor(deps: SpreadingDeps) {
    this.#deps = deps
    this.#subscribers = new Subscribers(deps)
    this.#subscription = new Subscription(deps)
  }

  /** The agreed state says whether the cluster is large. */
  resize(isLarge: boolean): void {
    this.#largeFrom = isLarge ? (this.#largeFrom ?? this.#deps.raft.commit) : undefined
  }

  /** When the tree needs the next tick. */
  get dueMs(): BootMs {
    return this.#subscribers.isPending ? 0 : this.#subscription.dueMs(this.#wanted)
  }

  /** Passes on to the children in the tree what was committed. */
  push(): void {
    this.#subscribers.push()
  }

  connectionLost(peer: PeerId, nowMs: BootMs): void {
    this.#subscription.lost(peer, nowMs)
  }

  /** The tree in which this peer needs a parent, if it does. */
  #tree(): Tree | undefined {
    const { self, raft, mirrors, mayBeParent } = this.#deps
    if (this.#largeFrom === undefined || raft.isLeader || raft.isMember(self)) return undefined
    return { voters: raft.configuration.voters.filter(mayBeParent), mirrors: mirrors().filter(mayBeParent) }
  }

  /** How many runs wait behind a hole. */
  get heldRuns(): number {
    return this.#held.size
  }

  tick(nowMs: BootMs, roundTripMs = 0): void {
    this.#roundTripMs = roundTripMs
    this.#nowMs = nowMs
    this.#subscribers.tick(nowMs)
    this.#subscription.tick(this.#tree(), this.#wanted, nowMs, roundTripMs)
    if (this.#deps.raft.isLeader) {
      this.#publishDue(nowMs)
      this.#greet(nowMs)
    } else {
      this.#published = undefined
      this.#pendingSinceMs = undefined
      this.#again.length = 0
      this.#fillHole(nowMs)
    }
    // What a voter holds may come by its leader meanwhile.
    this.#releaseHeld()
    this.#digest(nowMs)
  }

  /** Leader: publishes what was committed, when it has waited long enough or is enough. */
  #publishDue(nowMs: BootMs): void {
    const { raft, outbox } = this.#deps
    const commit = raft.commit
    // From the entry that made it leader: by that mirrors learn whom to ask, however soon it was committed.
    this.#published ??= Math.min(commit, (raft.leadsFrom ?? 1) - 1)
    if (this.#deps.mirrors().length === 0) {
      this.#published = commit
      return
    }
    while (this.#again.length > 0 && (this.#again[0]?.dueMs ?? 0) <= nowMs) {
      const due = this.#again.shift()
      if (due !== undefined) outbox.publish.push(due.batch)
    }
    // Mirrors must have heard who leads, and that they need a parent now. The tree brings the rest.
    if (this.#published >= Math.max(this.#largeFrom ?? Infinity, raft.leadsFrom ?? 0)) this.#published = commit
    if (commit > this.#published) this.#pendingSinceMs ??= nowMs
    while (this.#published < commit) {
      const entries = raft.committedEntries(this.#published + 1, commit, limits.maxAnswerEntries, limits.batchBytes)
      const first = entries[0]
      const last = entries[entries.length - 1]
      if (first === undefined || last === undefined) {
        this.#published = commit
        return
      }
      const waited = nowMs - (this.#pendingSinceMs ?? nowMs) >= limits.batchMs
      if (last.index === commit && !waited && weigh(entries) < limits.batchBytes) return
      this.#publish(entries, first.index, last.index, nowMs)
    }
    this.#pendingSinceMs = undefined
  }

  #publish(entries: readonly Entry[], first: LogIndex, last: LogIndex, nowMs: BootMs): void {
    const { self: leader, cluster, raft, outbox } = this.#deps
    const batch: GossipBatch = { cluster, leader, term: raft.term, first, last, chain: chainOf(entries), entries }
    outbox.publish.push(batch)
    this.#again.push({ batch, dueMs: nowMs + limits.republishMs })
    if (this.#again.length > limits.maxRepublish) this.#again.shift()
    this.#published = last
  }

  /** Leader: tells mirrors that never spoke that there is something to fetch, so that newcomers find the cluster; in a large one, all. */
  #greet(nowMs: BootMs): void {
    if (nowMs < this.#nextGreetMs) return
    this.#nextGreetMs = nowMs + limits.greetMs
    const tellsAll = this.#largeFrom !== undefined && nowMs >= this.#nextTreeDigestMs
    if (tellsAll) this.#nextTreeDigestMs = nowMs + limits.treeDigestMs
    for (const peer of this.#deps.mirrors()) if (tellsAll || !this.#deps.heard(peer)) this.#sendDigest(peer)
  }

  #digest(nowMs: BootMs): void {
    if (nowMs < this.#nextDigestMs) return
    const { raft, random } = this.#deps
    const to = raft.isLeader ? this.#deps.mirrors() : this.#fed() ? [] : this.#deps.reachable()
    // Spread out, so that peers do not speak at once. A member that no leader feeds may have been replaced while it was
    // away: it asks more often, so that it soon learns that it is a mirror now.
    const soon = to.length === 0 || (!raft.isLeader && raft.isMember(this.#deps.self))
    this.#nextDigestMs = nowMs + (soon ? limits.greetMs / 2 : limits.digestMs * (0.75 + random.float() / 2))
    if (to.length > 0) this.#sendDigest(random.pick(to))
  }

  #sendDigest(to: PeerId): void {
    const { raft, outbox } = this.#deps
    this.#askedMs.set(to, this.#nowMs)
    outbox.spreading(to, { kind: 'digest', applied: raft.commit, firstKept: raft.firstIndex })
  }

  /** Does the leader itself bring everything to this peer? */
  #fed(): boolean {
    const { raft, self } = this.#deps
    return raft.isLeader || (raft.isMember(self) && raft.quorum)
  }

  /** A batch from gossip. False when its chain does not fit its entries. */
  gossiped(batch: GossipBatch, nowMs: BootMs): boolean {
    const { raft } = this.#deps
    if (batch.last <= raft.commit) return true
    if (chainOf(batch.entries) !== batch.chain) return false
    const { voters } = raft.configuration
    if (voters.length === 0 || voters.includes(batch.leader)) this.feed(batch.entries, nowMs)
    else {
      // It leads since a change that this peer has not heard of, or never did: somebody who is asked knows.
      this.want(batch.last)
      this.#fillHole(nowMs)
    }
    return true
  }

  /** Committed entries from anywhere, in any order, any number of times. Dropped while the disk does not keep up, and fetched later. */
  feed(entries: readonly Entry[], nowMs: BootMs): void {
    const { raft } = this.#deps
    const first = entries[0]
    const last = entries[entries.length - 1]
    if (first === undefined || last === undefined || raft.isLeader || last.index <= raft.commit) return
    this.want(last.index)
    if (!raft.hasRoom) return
    if (first.index > raft.commit + 1) {
      this.#hold(first.index, entries)
      this.#fillHole(nowMs)
      return
    }
    raft.takeCommitted(entries)
    this.#releaseHeld()
  }

  /** Everything up to `index` is committed, though not here yet. */
  want(index: LogIndex): void {
    if (index > this.#wanted) this.#wanted = index
  }

  /** Whoever is unknown here and speaks as a voter may be one since a change that this peer has not heard of: others know. */
  askAround(nowMs: BootMs): void {
    this.want(this.#deps.raft.commit + 1)
    this.#fillHole(nowMs)
  }

  #hold(first: LogIndex, entries: readonly Entry[]): void {
    const before = this.#held.get(first)
    if (before !== undefined && before.length >= entries.length) return
    this.#held.set(first, entries)
    if (this.#held.size > limits.maxHeldRuns) this.#held.delete(Math.max(...this.#held.keys()))
  }

  #releaseHeld(): void {
    const { raft } = this.#deps
    if (this.#held.size === 0) return
    for (const [first, entries] of [...this.#held].sort((a, b) => a[0] - b[0])) {
      // Each may fill the room: the others wait for the disk.
      if (first > raft.commit + 1 || !raft.hasRoom) return
      this.#held.delete(first)
      raft.takeCommitted(entries)
    }
  }

  /** Mirror: asks some peer for what lies between its log and the first run it holds, or the newest index it heard of. */
  #fillHole(nowMs: BootMs): void {
    const { raft, outbox } = this.#deps
    const from = raft.commit + 1
    if (this.#wanted < from || this.#fed() || !raft.hasRoom || this.#subscription.isBringing) return
    const retryMs = limits.fetchRetryMs + limits.fetchRoundTrips * this.#roundTripMs
    if (this.#fetchOpen && nowMs - this.#fetchedMs < retryMs) return
    if (this.#stuck.at !== from) this.#stuck = { at: from, sinceMs: nowMs }
    const to = this.#takeSource(from) ?? this.#anybody(nowMs - this.#stuck.sinceMs >= limits.stuckMs)
    if (to === undefined) return
    let until = this.#wanted
    for (const first of this.#held.keys()) if (first > from) until = Math.min(until, first - 1)
    this.#fetchOpen = true
    this.#fetchedMs = nowMs
    this.#askedMs.set(to, nowMs)
    outbox.spreading(to, { kind: 'fetch', from, to: until })
  }

  /**
   * The peer that brought the entries before `from`, if the table that they lead to does not have it. A newcomer goes through the tables
   * of the past, whose members may all be gone: it would wait `stuckMs` for them after every answer.
   */
  #takeSource(from: LogIndex): PeerId | undefined {
    const source = this.#source
    this.#source = undefined
    if (source?.from !== from || this.#deps.speaksForLog(source.peer)) return undefined
    return this.#deps.reachable(true).includes(source.peer) ? source.peer : undefined
  }

  #anybody(isStuck: boolean): PeerId | undefined {
    const { raft, random, reachable } = this.#deps
    const peers = reachable(isStuck)
    if (peers.length === 0) return undefined
    // Anybody but the leader has it as well as the leader, and more time.
    const others = peers.filter((peer) => peer !== raft.leader)
    return random.pick(others.length > 0 ? others : peers)
  }

  step(from: PeerId, message: SpreadingMessage, nowMs: BootMs): void {
    const { raft, outbox } = this.#deps
    if (message.kind === 'fetch') {
      if (this.#deps.mayHold(from)) outbox.spreading(from, this.#answer(message.from, message.to))
    } else if (message.kind === 'fetched') {
      if (nowMs - (this.#askedMs.get(from) ?? -Infinity) <= limits.answerMs) this.#fetched(from, message, nowMs)
    } else if (message.kind === 'subscribe') {
      this.#subscribers.subscribed(from, message.applied, nowMs)
    } else if (message.kind === 'unsubscribe') {
      this.#subscribers.forget(from)
    } else if (message.kind === 'pushed') {
      if (this.#subscription.accepts(from, message)) this.#pushed(message, nowMs)
    } else {
      this.#known.set(from, message.applied)
      if (message.applied < raft.commit && !raft.isMember(from)) {
        if (this.#deps.mayHold(from)) outbox.spreading(from, this.#answer(message.applied + 1, raft.commit))
      } else if (message.applied > raft.commit && !this.#fed()) {
        if (this.#deps.speaksForLog(from)) this.want(message.applied)
        this.askAround(nowMs)
      }
    }
  }

  #pushed({ entries, upTo, leadership }: SpreadingMessage & { readonly kind: 'pushed' }, nowMs: BootMs): void {
    if (leadership !== undefined) this.#deps.toldOf(leadership)
    this.want(upTo)
    this.feed(entries, nowMs)
  }

  #answer(from: LogIndex, to: LogIndex): SpreadingMessage {
    const { raft } = this.#deps
    const entries = raft.committedEntries(from, to, limits.maxAnswerEntries, limits.maxAnswerBytes)
    return { kind: 'fetched', entries, commit: raft.commit, firstKept: raft.firstIndex }
  }

  #fetched(from: PeerId, message: SpreadingMessage & { readonly kind: 'fetched' }, nowMs: BootMs): void {
    const { raft, outbox } = this.#deps
    if (this.#fed()) return
    this.#fetchOpen = false
    this.want(message.commit)
    const had = raft.commit
    this.feed(message.entries, nowMs)
    if (had < raft.commit && raft.commit < message.commit) this.#source = { peer: from, from: raft.commit + 1 }
    if (message.entries.length > 0) {
      this.#fillHole(nowMs)
    } else if (message.firstKept > raft.commit + 1 && nowMs - this.#snapshotMs >= limits.snapshotRetryMs) {
      this.#snapshotMs = nowMs
      const others = this.#deps.reachable().filter((peer) => peer !== from && peer !== raft.leader)
      outbox.fetchSnapshot = { atLeast: message.firstKept - 1, from: [from, ...others] }
    } else {
      this.#fetchOpen = true
      this.#fetchedMs = nowMs
    }
  }

  /**
   * Leader: the committed entries that `peer` lacks up to `index`; none for those whom it feeds itself. `applied` is
   * how far the peer says it is. A proposal does not say that.
   */
  entriesFor(peer: PeerId, applied: LogIndex | undefined, index: LogIndex): readonly Entry[] {
    const { raft, self } = this.#deps
    if (peer === self || raft.isMember(peer) || !this.#deps.mayHold(peer)) return []
    if (this.#largeFrom !== undefined) return this.#entriesBesideTree(peer, applied, index)
    const known = applied ?? this.#known.get(peer)
    // The leader rarely hears a digest, so `known` may be far behind. What was published has reached the mirror
    // by gossip, or it fetches it.
    const unpublished = Math.min(index, (this.#published ?? index) + 1)
    const first = applied === undefined ? Math.max((known ?? 0) + 1, unpublished) : applied + 1
    const entries = raft.committedEntries(first, index, limits.maxAnswerEntries, limits.maxAnswerBytes)
    const last = entries[entries.length - 1]
    if (last !== undefined) this.#known.set(peer, Math.max(known ?? 0, last.index))
    return entries
  }

  /** The tree brings everything anyway. Only the one entry that a peer waits for goes ahead of it, so that a lone writer does not wait. */
  #entriesBesideTree(peer: PeerId, applied: LogIndex | undefined, index: LogIndex): readonly Entry[] {
    this.#known.set(peer, Math.max(this.#known.get(peer) ?? 0, index))
    return applied === undefined ? this.#deps.raft.committedEntries(index, index, 1, limits.maxAnswerBytes) : []
  }

  /** How far a peer that the leader does not feed was last known to be. */
  knownOf(peer: PeerId): LogIndex | undefined {
    return this.#known.get(peer)
  }

  /** A peer is no member any more. */
  forget(peer: PeerId): void {
    this.#known.delete(peer)
    this.#askedMs.delete(peer)
  }

  /** The state machine moved on by a snapshot: what is held may fit now. */
  installed(): void {
    this.#releaseHeld()
    this.#fetchOpen = false
  }
}

function weigh(entries: readonly Entry[]): number {
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  return bytes
}
