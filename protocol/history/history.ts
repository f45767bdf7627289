// Raft trusts that a disk keeps what it has synced; a restored snapshot breaks that without any sign of damage. So two
// peers compare their histories at each new connection, before either takes entries or votes from the other. A peer
// that went back in time stops voting until it has caught up, and forked peers stay apart. It never chooses between
// them: a person does. See protocol/README.md, "Disks that went back in time".
import type { BootMs, LogIndex, PeerId, WallMs } from '../base/ids.ts'
import { isAtLeast, type LogEnd, logStart } from '../consensus/log.ts'
import type { Raft } from '../consensus/raft.ts'
import type { RollbackControl } from '../consensus/rollback.ts'
import type { Entry } from '../message/entry.ts'
import type { Comparison, EntryId, HistoryMessage } from '../message/history.ts'
import type { Message } from '../message/message.ts'
import * as limits from './limits.ts'
import { OwnHistory } from './own-history.ts'
import { Partner } from './partner.ts'
import type { HistoryMemory, HistoryStatus, Rollback } from './types.ts'

/** What the comparison needs of the engine. */
export interface HistoryDeps {
  readonly self: PeerId
  readonly raft: Raft
  readonly send: (to: PeerId, message: HistoryMessage) => void
  /** Takes a message that has waited. */
  readonly deliver: (from: PeerId, message: Message) => void
  /** Whether what it says of the log counts. */
  readonly speaksForLog: (peer: PeerId) => boolean
  /** Whether it may be sent entries. */
  readonly mayHold: (peer: PeerId) => boolean
  /** Entries up to this index are committed, and are to be fetched. */
  readonly want: (index: LogIndex) => void
}

/** No log reaches it. */
const unreachableEnd: LogEnd = { index: 0, term: Infinity }

/** One peer's side of all comparisons. */
export class History {
  readonly #deps: HistoryDeps
  readonly #log: RollbackControl
  readonly #own: OwnHistory
  readonly #partners = new Map<PeerId, Partner>()
  #rollback: Rollback | undefined
  /** When this process learnt of the rollback, and until when its time may be corrected. */
  #notice: { readonly atMs: BootMs; untilMs: BootMs } | undefined
  /** Whether the vote was withdrawn for a rollback alone, so that the partners' answers can give it back. */
  #isRepairing: boolean
  /** Whether every member answers questions, so that its messages can wait for that. */
  #isRequired = false
  #nextQuestion: number
  #nowMs: BootMs = 0
  #wallMs: WallMs = 0
  #startedMs: BootMs | undefined
  #isStarting = true
  #told = { term: 0, index: 0, atMs: -Infinity }
  /** When the memory is to be written, if it has changed. */
  #rememberMs: BootMs = Infinity

  /** `firstQuestion` differs from life to life, so that answers to an earlier one are recognised. */
  constructor(deps: HistoryDeps, memory: HistoryMemory | undefined, firstQuestion: number) {
    this.#deps = deps
    this.#log = deps.raft.rollback
    this.#own = new OwnHistory(this.#log, memory?.terms ?? [])
    this.#nextQuestion = firstQuestion + 1
    this.#rollback = memory?.rollback
    for (const { peer, position } of memory?.seen ?? []) this.#partner(peer).seen = position
    // A damaged log has stricter rules, which cover the rollback too.
    this.#isRepairing = this.#isCatchingUp && this.#log.mayVote
    if (this.#isRepairing) this.#log.withdraw()
    // Only clusters that compare histories leave a memory. The agreed level may come after the first tick.
    this.#isRequired = memory !== undefined
    this.#setFloor()
  }

  get #isCatchingUp(): boolean {
    return this.#rollback?.hasCaughtUp === false
  }

  /** The agreed state says whether all members compare histories, and who is no member any more. */
  agreed(isRequired: boolean, gone: readonly PeerId[]): void {
    this.#isRequired ||= isRequired
    for (const peer of gone) this.#partners.delete(peer)
    this.#setFloor()
  }

  /** Whether the engine may take this message now. If not, it is delivered after the comparison, or never. */
  admits(from: PeerId, message: Message): boolean {
    // What a relay carries is judged by its origin.
    if (message.zone === 'membership' || message.zone === 'history' || message.zone === 'relay') return true
    const known = this.#partners.get(from)
    if (known?.isForked === true) return false
    if (message.zone === 'ownership' || !this.#isRequired) return true
    if (known === undefined && this.#partners.size >= limits.maxPartners) return false
    const partner = known ?? this.#partner(from)
    if (isFromNewLeader(partner, message)) partner.doubt()
    if (partner.agreed !== undefined) {
      if (bringsEntries(message)) this.#doubtThoseAhead(partner)
      return true
    }
    partner.hold(message, this.#nowMs)
    this.#ask(from, partner)
    return false
  }

  /** Whether nothing may be fetched from this peer, least of all its state. */
  isForked(peer: PeerId): boolean {
    return this.#partners.get(peer)?.isForked === true
  }

  /** Whether entries that `leader` has gossiped may be taken. They may come by way of others. */
  admitsGossip(leader: PeerId): boolean {
    const partner = this.#partners.get(leader)
    if (!this.#isRequired) return true
    if (partner?.agreed === undefined) {
      this.#ask(leader, this.#partner(leader))
      const all = [...this.#partners.values()]
      if (all.some(({ isForked }) => isForked) || all.every(({ agreed }) => agreed === undefined)) return false
    }
    this.#doubtThoseAhead(partner)
    return true
  }

  /** A peer that lags behind a fork agrees with both sides, but only until it takes entries from one of them. */
  #doubtThoseAhead(source: Partner | undefined): void {
    for (const partner of this.#partners.values()) {
      const isAhead = !partner.isForked && (partner.lastIndex ?? 0) > this.#log.lastIndex
      if (isAhead && partner !== source) partner.doubt()
    }
  }

  /** A new connection: either side may have been restored since the last one. */
  connected(peer: PeerId): void {
    this.#partners.get(peer)?.reconnect()
    if (this.#isRequired && this.#deps.speaksForLog(peer)) this.#ask(peer, this.#partner(peer))
  }

  connectionLost(peer: PeerId): void {
    const partner = this.#partners.get(peer)
    if (partner === undefined) return
    partner.reconnect()
    partner.release()
    this.#setFloor()
  }

  step(from: PeerId, message: HistoryMessage): void {
    if (!this.#partners.has(from) && this.#partners.size >= limits.maxPartners) return
    const partner = this.#partner(from)
    // A busy leader is always a little ahead. If each answer counted, a mirror would never stop asking it.
    if (message.answer === undefined || partner.lastIndex === undefined) partner.lastIndex = message.last.index
    if (partner.question !== 0 && message.answer?.question === partner.question) {
      this.#answered(from, partner, message, message.answer)
    } else if (message.answer === undefined) {
      this.#heard(from, partner, message)
    }
    this.#setFloor()
  }

  /** A question or a new position. Either may be old, so it can only give a reason to ask. */
  #heard(from: PeerId, partner: Partner, message: HistoryMessage): void {
    const commitsDiffer = this.#commitsDiffer(message)
    const mayBeRolledBack = !partner.isForked && !commitsDiffer && this.#showsRollback(from, message)
    if (partner.agreed !== undefined && (commitsDiffer || message.isForked || mayBeRolledBack)) partner.doubt()
    if (partner.agreed === undefined) this.#ask(from, partner)
    else partner.claimed = message.position
    // An answer makes the asker take this peer's entries, so it waits until the doubt is settled.
    if (message.question === 0 || mayBeRolledBack) return
    const { question, last, position, isCatchingUp } = message
    const after = this.#own.has(last) ? last : position.commit
    const entries = isCatchingUp ? this.#uncommittedFor(from, after) : []
    this.#send(from, partner, 0, { question, commitsDiffer, closest: this.#own.closestTo(last), entries, after })
  }

  #answered(from: PeerId, partner: Partner, message: HistoryMessage, answer: Comparison): void {
    partner.question = 0
    partner.agreed = undefined
    partner.hasSeenMore = !this.#own.has(message.seen.commit)
    if (answer.commitsDiffer || this.#commitsDiffer(message)) return this.#fork(from, partner)
    partner.isForked = false
    const isTermReused = this.#own.isTermReused(answer.closest)
    if (this.#showsRollback(from, message)) return this.#withdraw(from, message, isTermReused)
    // A leader goes on from the last entry whose term matches, and those that came since the question are not compared.
    const hasNewEntries = this.#log.lastIndex > Math.max(partner.askedAtIndex, this.#deps.raft.commit)
    if (hasNewEntries && partner.ledTerm >= this.#deps.raft.term) return this.#ask(from, partner)
    if (isTermReused && this.#yieldsTo(from, partner, message)) this.#log.dropUncommitted()
    partner.agreed = message
    partner.claimed = message.position
    if (this.#deps.speaksForLog(from)) this.#learnFrom(message, answer)
    this.#setFloor()
    for (const waiting of partner.release()) this.#deps.deliver(from, waiting)
  }

  #fork(peer: PeerId, partner: Partner): void {
    partner.release()
    if (partner.isForked) return
    partner.isForked = true
    this.#send(peer, partner, 0, undefined)
  }

  #commitsDiffer({ position: { commit } }: HistoryMessage): boolean {
    return commit.index <= this.#deps.raft.commit && this.#own.contradicts(commit)
  }

  /** Whether this peer is about to take the other's entries, as it would in any conflict between uncommitted ones. */
  #yieldsTo(from: PeerId, partner: Partner, { position }: HistoryMessage): boolean {
    const { raft, speaksForLog } = this.#deps
    const isFurther = position.commit.index > raft.commit || partner.ledTerm >= raft.term
    return isFurther && !raft.isLeader && speaksForLog(from)
  }

  /** Whether the sender knows of something that this peer must have, and has not. */
  #showsRollback(from: PeerId, { seen, position }: HistoryMessage): boolean {
    const { raft, speaksForLog } = this.#deps
    if (!this.#log.mayVote || !speaksForLog(from)) return false
    if (seen.term > raft.term || !this.#own.has(seen.commit)) return true
    // Nothing is committed without the only voter, and a leader has all that was committed until its term.
    const mustHaveAll = this.#log.votesAlone || (raft.isLeader && position.term <= raft.term)
    return mustHaveAll && !this.#own.has(position.commit)
  }

  #withdraw(noticedBy: PeerId, { seen, position }: HistoryMessage, isTermReused: boolean): void {
    const index = this.#deps.raft.commit
    const timeMs = this.#log.entryAt(index)?.timeMs ?? 0
    const continuesTheirs = this.#own.has(seen.commit) && this.#own.has(position.commit) && !isTermReused
    this.#log.withdraw()
    // After a snapshot with memory, a leader may have written them in a term that has gone on without it.
    if (!continuesTheirs) this.#log.dropUncommitted()
    this.#isRepairing = true
    this.#rollback = { noticedBy, noticedMs: this.#wallMs, index, timeMs, hasCaughtUp: false }
    this.#notice = { atMs: this.#nowMs, untilMs: Infinity }
    this.#rememberMs = this.#nowMs
    for (const partner of this.#partners.values()) partner.doubt()
    this.#ask(noticedBy, this.#partner(noticedBy))
  }

  /** What a peer that catches up cannot fetch, since it is not known to be committed. */
  #uncommittedFor(peer: PeerId, after: EntryId): readonly Entry[] {
    const { raft, mayHold } = this.#deps
    const isNext = after.index >= raft.commit && this.#own.has(after)
    return isNext && mayHold(peer) ? this.#log.entriesAfter(after.index) : []
  }

  #learnFrom({ position, last }: HistoryMessage, { entries, after }: Comparison): void {
    const { raft, self, want } = this.#deps
    if (this.#isRepairing || (raft.isMember(self) && !raft.quorum)) want(position.commit.index)
    const continuesLog = entries[0]?.index === after.index + 1 && this.#own.has(after)
    if (this.#isRepairing && continuesLog) this.#log.adopt(entries, position.term, last)
  }

  #see(partner: Partner): void {
    if (partner.see(this.#own)) this.#rememberMs = Math.min(this.#rememberMs, this.#nowMs + limits.rememberMs)
  }

  /** Call before consensus ticks. */
  tick(nowMs: BootMs, wallMs: WallMs): void {
    this.#nowMs = nowMs
    this.#wallMs = wallMs
    this.#startedMs ??= nowMs
    for (const [peer, partner] of this.#partners) {
      partner.expire(nowMs)
      this.#see(partner)
      if (partner.isAwaited || partner.isForked) this.#ask(peer, partner)
    }
    this.#correctNotice()
    if (this.#isCatchingUp) this.#catchUp()
    if (this.#isStarting) this.#start(nowMs - this.#startedMs)
    if (this.#isRequired) this.#tellPosition()
  }

  /** Until a peer has heard the cluster's time, its clock shows that of its last write: the time of the snapshot. */
  #correctNotice(): void {
    const rollback = this.#rollback
    if (this.#isCatchingUp) {
      this.#notice ??= { atMs: this.#nowMs, untilMs: Infinity }
      this.#notice.untilMs = this.#nowMs + limits.timeHeardMs
    }
    if (rollback === undefined || this.#notice === undefined || this.#nowMs > this.#notice.untilMs) return
    const noticedMs = this.#wallMs - (this.#nowMs - this.#notice.atMs)
    if (noticedMs - rollback.noticedMs < limits.timeCorrectedMs) return
    this.#rollback = { ...rollback, noticedMs }
    this.#rememberMs = this.#nowMs
  }

  /** When the next tick is needed. */
  get dueMs(): BootMs {
    const isWaiting = (this.#isStarting && this.#isRequired) || this.#isCatchingUp
    return isWaiting ? this.#nowMs + limits.askAgainMs : Infinity
  }

  /** Before it takes part in an election, a peer that starts gives the others a moment to say what they know. */
  #start(waitedMs: number): void {
    const missing = this.#others().filter(([, partner]) => partner.agreed === undefined && !partner.isForked)
    if (this.#isRequired) for (const [peer, partner] of missing) this.#ask(peer, partner)
    const waitMs = this.#log.votesAlone ? limits.soleVoterStartWaitMs : limits.startWaitMs
    this.#isStarting = waitedMs < waitMs && missing.length > 0
    this.#setFloor()
  }

  /**
   * With a leader, consensus finds out how far to catch up, as for a damaged log. Without one, this peer may vote again
   * once every other voter has answered and it has all that they have: then nothing that it has forgotten exists.
   */
  #catchUp(): void {
    const rollback = this.#rollback
    if (rollback === undefined) return
    if (this.#isRepairing && !this.#log.mayVote) this.#repair(rollback.noticedBy)
    if (!this.#log.mayVote) return
    this.#isRepairing = false
    this.#rollback = { ...rollback, hasCaughtUp: true }
    this.#rememberMs = this.#nowMs
  }

  #repair(noticedBy: PeerId): void {
    const { raft, self, speaksForLog } = this.#deps
    const needed = [...raft.configuration.voters, noticedBy].filter((peer) => peer !== self && speaksForLog(peer))
    const answering = [...this.#partners].filter(([peer, { agreed }]) => agreed !== undefined && speaksForLog(peer))
    let term = 0
    let isDone = true
    for (const peer of new Set([...needed, ...answering.map(([other]) => other)])) {
      const partner = this.#partner(peer)
      const answer = partner.agreed
      term = Math.max(term, answer?.position.term ?? 0)
      if (answer !== undefined && this.#hasAllOf(peer, answer)) continue
      isDone = false
      this.#ask(peer, partner)
    }
    if (isDone) this.#log.resume(term)
  }

  #hasAllOf(peer: PeerId, { isDamaged, position, last }: HistoryMessage): boolean {
    const { raft } = this.#deps
    // A voter with a damaged log cannot say what it had.
    if (isDamaged && raft.configuration.voters.includes(peer)) return false
    return this.#log.savedCommit >= position.commit.index && (!raft.isMember(peer) || this.#log.hasSaved(last))
  }

  /**
   * No candidate can win that lacks a committed entry, unless a voter has forgotten it. So it costs nothing to refuse
   * such candidates, and it protects the entry also from a rollback that nobody has noticed.
   */
  #setFloor(): void {
    let floor = this.#isRequired && this.#isStarting ? unreachableEnd : logStart
    for (const [peer, { agreed }] of this.#partners) {
      const commit = this.#deps.speaksForLog(peer) ? agreed?.position.commit : undefined
      if (commit !== undefined && !isAtLeast(floor, commit)) floor = commit
    }
    this.#log.setFloor(floor)
  }

  #tellPosition(): void {
    const { raft, self } = this.#deps
    const { savedTerm: term, savedCommit: index } = this.#log
    const everyMs = raft.isMember(self) ? limits.tellMs : limits.mirrorTellMs
    const told = this.#told
    if ((term === told.term && index === told.index) || this.#nowMs - told.atMs < everyMs) return
    this.#told = { term, index, atMs: this.#nowMs }
    for (const [peer, partner] of this.#others()) if (!partner.isForked) this.#send(peer, partner, 0, undefined)
  }

  /** The other voters and learners. */
  #others(): (readonly [PeerId, Partner])[] {
    const { raft, self } = this.#deps
    return [...raft.members].filter((peer) => peer !== self).map((peer) => [peer, this.#partner(peer)])
  }

  #partner(peer: PeerId): Partner {
    return this.#partners.getOrInsertComputed(peer, () => new Partner())
  }

  #ask(peer: PeerId, partner: Partner): void {
    if (!partner.takeTurn(this.#nowMs)) return
    // A repeated question keeps its number, or no answer from far away would ever be in time.
    if (partner.question === 0) {
      partner.question = this.#nextQuestion++
      partner.askedAtIndex = this.#log.lastIndex
    }
    this.#send(peer, partner, partner.question, undefined)
  }

  #send(to: PeerId, partner: Partner, question: number, answer: Comparison | undefined): void {
    this.#deps.send(to, {
      kind: 'position',
      position: this.#own.position(),
      last: this.#own.last(),
      seen: partner.seen,
      isDamaged: !this.#log.mayVote && !this.#isRepairing,
      isCatchingUp: this.#isRepairing,
      isForked: partner.isForked,
      question,
      answer,
    })
  }

  /** These entries were handed to the state machine. */
  committed(entries: readonly Entry[]): void {
    if (this.#own.committed(entries)) this.#rememberMs = this.#nowMs
  }

  /** What to keep for the next start, if it is time to write that. */
  takeMemory(): HistoryMemory | undefined {
    if (!this.#isRequired || this.#nowMs < this.#rememberMs) return undefined
    this.#rememberMs = Infinity
    const seen = [...this.#partners].map(([peer, partner]) => ({ peer, position: partner.seen }))
    return { seen: seen.filter(({ position }) => position.term > 0), terms: this.#own.terms, rollback: this.#rollback }
  }

  status(): HistoryStatus {
    const forked = [...this.#partners].filter(([peer, { isForked }]) => isForked && this.#deps.speaksForLog(peer))
    const status = { rollback: this.#rollback, forkedFrom: forked.map(([peer]) => peer) }
    return forked.some(([, partner]) => partner.hasSeenMore) ? { ...status, isSetBackSide: true } : status
  }
}

/** Notes a leader's first message in its term. Either log may have changed since the last comparison. */
function isFromNewLeader(partner: Partner, { body }: Message): boolean {
  if (body.kind !== 'append' || body.term <= partner.ledTerm) return false
  partner.ledTerm = body.term
  return true
}

const bringsEntries = ({ body }: Message): boolean => 'entries' in body && body.entries.length > 0
