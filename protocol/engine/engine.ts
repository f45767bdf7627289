// The engine: one peer's consensus, spreading, membership and ownership joined behind one door (types.ts). It decides who
// is asked, who votes and who works, by calling pure parts; it reads no clock and does no I/O. The daemon's peer thread and
// the simulator drive this very class.
import { assert, unreachable } from '../base/assert.ts'
import { historyLevel } from '../base/levels.ts'
import { Raft } from '../consensus/raft.ts'
import { History } from '../history/history.ts'
import { createMembership } from '../membership/membership.ts'
import type { ConnectionLoss } from '../membership/types.ts'
import { planAssignments } from '../ownership/assignments.ts'
import { createLeaseGrantor, createLeaseHolder } from '../ownership/lease.ts'
import { CatchUp } from './catch-up.ts'
import { HealthWatch } from './health-watch.ts'
import { KnownLeader } from './known-leader.ts'
import { Leader } from './leader.ts'
import { LeaderRoute } from './leader-route.ts'
import { LeaseRelay } from './lease-relay.ts'
import { Leases } from './leases.ts'
import { shortLeaseMs } from './limits.ts'
import { inEnvelopes, Outbox } from './outbox.ts'
import { OwnHealth } from './own-health.ts'
import { Pace } from './pace.ts'
import { Requests } from './requests.ts'
import { Roster } from './roster.ts'
import { isLarge } from './size.ts'
import { Spreading } from './spreading.ts'
import { Works } from './works.ts'
import type { BootMs, PeerId, WallMs } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { RaftReady } from '../consensus/types.ts'
import type { Symptom } from '../health/types.ts'
import type { ConsensusMessage } from '../message/consensus.ts'
import type { Entry, SnapshotMark } from '../message/entry.ts'
import type { GossipBatch, Message } from '../message/message.ts'
import { takesNone } from '../message/ownership.ts'
import type { OwnershipMessage, WorkReport } from '../message/ownership.ts'
import type { ProposalId } from '../message/transaction.ts'
import type { Applied, EngineOptions, EngineStatus, Kept, PeerEngine, Ready, Recovered } from './types.ts'

/** The engine of one peer, from what its disk held. `random` decides timeouts and whom to ask. */
export function createEngine(options: EngineOptions, recovered: Recovered, random: Random): PeerEngine {
  return new Engine(options, recovered, random)
}

class Engine implements PeerEngine {
  readonly #self: PeerId
  readonly #raft: Raft
  readonly #outbox = new Outbox()
  readonly #pace = new Pace()
  readonly #roster: Roster
  readonly #spreading: Spreading
  readonly #requests: Requests
  readonly #leases: Leases
  readonly #relay: LeaseRelay
  readonly #works: Works
  readonly #leader: Leader
  readonly #history: History
  readonly #catchUp: CatchUp
  readonly #own: OwnHealth
  readonly #health: HealthWatch
  readonly #route: LeaderRoute
  readonly #known: KnownLeader
  readonly #smallUpTo: number | undefined
  #nowMs: BootMs = 0
  #applied: number
  #durable: number
  #reports: readonly WorkReport[] = []
  #healthy = true
  #full = false
  #leaving = false

  constructor(options: EngineOptions, recovered: Recovered, random: Random) {
    this.#self = options.self
    this.#raft = new Raft(options.self, recovered, random.fork(), options)
    this.#applied = recovered.snapshot.index
    this.#durable = recovered.snapshot.index
    this.#catchUp = new CatchUp(this.#raft)
    this.#smallUpTo = options.smallUpTo
    const { self, cluster } = options
    const raft = this.#raft
    const outbox = this.#outbox
    this.#roster = new Roster(self, raft, createMembership({ self, arrives: options.arrives }, random.fork()))
    const roster = this.#roster
    this.#known = new KnownLeader(self, raft, roster)
    this.#spreading = new Spreading({
      self,
      cluster,
      raft,
      outbox,
      random: random.fork(),
      reachable: (isStuck) => roster.reachable(isStuck).filter((peer) => !this.#history.isForked(peer)),
      mirrors: () => roster.mirrors(),
      mayHold: (peer) => roster.mayHold(peer),
      speaksForLog: (peer) => roster.speaksForLog(peer),
      heard: (peer) => roster.heardSince(peer, raft.leadsSinceMs ?? 0),
      mayBeParent: (peer) => roster.record(peer)?.role === 'peer' && (roster.member(peer)?.state ?? 'alive') === 'alive',
      leadership: () => this.#known.leadership,
      toldOf: (leadership) => this.#known.toldOf(leadership),
    })
    const firstContext = random.integer(0x100000) * 0x100000000
    this.#requests = new Requests(
      {
        outbox,
        target: () => this.#known.target(),
        deliver: (to, message) => this.#deliver(to, message),
        applied: () => raft.commit,
        term: () => this.#catchUp.mayHaveForgotten ? 0 : raft.term,
      },
      firstContext,
    )
    this.#history = new History({
      self, raft, send: (to, body) => outbox.add(to, { zone: 'history', body }),
      deliver: (from, message) => this.#take(from, message), mayHold: (peer) => roster.mayHold(peer),
      speaksForLog: (peer) => roster.speaksForLog(peer), want: (index) => this.#spreading.want(index),
    }, recovered.memory, firstContext)
    this.#relay = new LeaseRelay(outbox, firstContext)
    const isMember = (peer: PeerId): boolean => roster.isMember(peer)
    this.#leases = new Leases({ self, raft, outbox, holder: createLeaseHolder(), grantor: createLeaseGrantor(), relay: this.#relay, isMember })
    this.#works = new Works(self, options.works, planAssignments)
    this.#route = new LeaderRoute({
      self, outbox, roster, leader: () => this.#known.leadership?.peer,
      deliver: (from, message) => this.#take(from, message),
      found: (leader) => {
        this.#known.heard(leader, raft.term)
        this.#leases.askAgain()
      },
    })
    this.#own = new OwnHealth(self, outbox)
    const isForked = (peer: PeerId): boolean => this.#history.isForked(peer)
    this.#health = new HealthWatch({ self, raft, outbox, roster, leases: this.#leases, own: this.#own, isForked })
    const { maxVoters } = options
    const parts = { self, maxVoters, raft, outbox, roster, spreading: this.#spreading, leases: this.#leases, works: this.#works }
    this.#leader = new Leader({ ...parts, health: this.#health })
  }

  bootstrap(): void {
    this.#raft.bootstrap()
  }

  step(from: PeerId, message: Message): void {
    this.#route.heard(from, message)
    this.#take(from, message)
  }

  /** The message may have waited, or have come through a relay. */
  #take(from: PeerId, message: Message): void {
    if (from === this.#self || (this.#roster.isGuest(from) && !isOfGuests(message))) return
    if (!this.#history.admits(from, message)) return
    this.#roster.hear(from, this.#nowMs)
    this.#pace.hears(message, this.#nowMs)
    switch (message.zone) {
      case 'consensus':
        return this.#stepConsensus(from, message.body)
      case 'membership':
        return this.#roster.membership.step(from, this.#health.credible(message.body), this.#nowMs)
      case 'ownership':
        return this.#stepOwnership(from, message.body)
      case 'spreading':
        if (this.#roster.speaksForLog(from)) this.#own.heardOfLog(message.body)
        return this.#spreading.step(from, message.body, this.#nowMs)
      case 'history':
        return this.#history.step(from, message.body)
      case 'relay':
        return this.#route.step(from, message.body)
      default:
        unreachable(message, 'message')
    }
  }

  #stepConsensus(from: PeerId, message: ConsensusMessage): void {
    switch (message.kind) {
      case 'propose':
        return this.#leader.proposed(from, message.proposal, message.command)
      case 'proposed':
        if (message.proposal.peer !== this.#self || !this.#requests.isProposedTo(from, message.proposal)) return
        if (message.outcome !== 'committed') {
          this.#known.forget(from)
          return this.#requests.refused(message.proposal, message.outcome)
        }
        this.#known.heard(from, this.#raft.term)
        this.#spreading.want(message.index)
        return this.#spreading.feed(message.entries, this.#nowMs)
      case 'read':
        if (!this.#raft.read({ from, context: message.context, purpose: 'read', applied: message.applied, term: message.term })) {
          this.#outbox.consensus(from, { kind: 'readReply', context: message.context, outcome: 'notLeader', index: 0, entries: [] })
        }
        return
      case 'readReply':
        if (!this.#requests.isReadOf(from, message.context)) return
        if (message.outcome === 'notLeader') {
          this.#known.forget(from)
          this.#requests.readAnswered(message.context, undefined)
          return
        }
        if (this.#requests.readAnswered(message.context, message.index)) {
          this.#known.heard(from, this.#raft.term)
          this.#spreading.want(message.index)
        }
        return this.#spreading.feed(message.entries, this.#nowMs)
      default:
        if (!this.#roster.speaksForLog(from)) return this.#spreading.askAround(this.#nowMs)
        // Heartbeats ask every follower anyway, so that a leader need not ping them as well. One that hears no answers falls silent.
        if (message.kind === 'appendReply' || message.kind === 'append') this.#roster.membership.answered(from, this.#nowMs)
        return this.#raft.step(from, message)
    }
  }

  #stepOwnership(from: PeerId, message: OwnershipMessage): void {
    if (message.kind === 'leaseAsk') {
      // A peer that was removed gets no lease any more, so that the last one it had runs out.
      if (this.#roster.isMember(from)) this.#leases.arrived(from, message)
      return
    }
    if (message.kind === 'relayAsk' && this.#roster.isMember(from)) this.#relay.asked(from, message.sequence, this.#nowMs)
    // Only a full peer speaks for others: anybody else could keep the lease of a dead machine going.
    if (message.kind === 'bulkAsk' && this.#roster.record(from)?.role === 'peer') this.#leases.bulkArrived(from, message)
    if (message.kind === 'verdict' && this.#roster.record(from)?.role === 'peer') return this.#own.told(message)
    if (message.kind === 'symptoms') return this.#health.reported(from, message, this.#known.peer)
    if (!this.#roster.speaksForLog(from)) return
    if (message.kind === 'bulkGrant') this.#relay.granted(from, message)
    if (message.kind !== 'leaseGrant') return
    this.#known.heard(from, message.term)
    if (this.#healthy) this.#leases.granted(from, message, this.#nowMs)
  }

  gossiped(batch: GossipBatch): void {
    if (this.#roster.isGuest(batch.leader)) return
    if (!this.#roster.speaksForLog(batch.leader)) return this.#spreading.askAround(this.#nowMs)
    if (batch.leader !== this.#self && !this.#history.admitsGossip(batch.leader)) return
    if (!this.#spreading.gossiped(batch, this.#nowMs)) return
    if (batch.leader !== this.#self) this.#known.heard(batch.leader, batch.term)
  }

  tick(nowMs: BootMs, wallMs: WallMs, areProcessorsShort = false): void {
    assert(nowMs >= this.#nowMs, 'time does not go back')
    const readMs = this.#nowMs
    const restedMs = this.#pace.ticks(nowMs)
    const roundTripMs = this.#roster.farthestMs(this.#raft.members)
    this.#nowMs = nowMs
    this.#known.tick(nowMs)
    this.#history.tick(nowMs, wallMs)
    this.#raft.tick(nowMs, wallMs, restedMs, areProcessorsShort, roundTripMs)
    if (this.#raft.heartbeatMs === nowMs) this.#leases.sendGranted()
    const watched = !this.#raft.isLeader && this.#known.isHeard ? this.#raft.members : nobody
    this.#roster.tick(nowMs, restedMs, watched, this.#known.hasQuorum)
    this.#own.tick(nowMs, wallMs, this.#known.peer, {
      hasStoodStill: this.#pace.hasStoodStill, isMainThreadSilent: !this.#healthy, isDiskFull: this.#full,
      isRelayed: this.#route.isRelayed,
      mirroredIndex: this.#known.isHeard && !this.#raft.isMember(this.#self) ? this.#raft.commit : undefined,
    })
    this.#health.tick(nowMs, wallMs)
    this.#leader.tick(nowMs, readMs, { healthy: this.#healthy, full: this.#full })
    this.#spreading.tick(nowMs, roundTripMs)
    for (const [peer, message] of this.#leases.takeArrived()) this.#leaseAsked(peer, message)
    const leader = this.#known.peer
    this.#requests.tick(nowMs, leader, roundTripMs)
    this.#leases.tickBulks(leader, nowMs)
    if (this.#healthy && !this.#leaving) {
      const asked = this.#leases.tick(leader, this.#full ? takesNone : this.#reports, nowMs)
      if (asked !== undefined && leader === this.#self) this.#leaseAsked(this.#self, asked)
    }
    this.#catchUp.tick(this.#requests, nowMs)
    const lacksLease = this.#healthy && !this.#leaving && this.#leases.validUntilMs() - nowMs < shortLeaseMs
    this.#route.tick(nowMs, lacksLease || !this.#known.isHeard)
  }

  sleep(nowMs: BootMs): number {
    const dueMs = Math.min(this.#roster.membership.dueMs(), this.#raft.dueMs, this.#spreading.dueMs)
    return this.#pace.sleeps(nowMs, Math.min(dueMs, this.#leases.bulksDueMs, this.#history.dueMs, this.#route.dueMs))
  }

  /** Only right after the clock was read: see `Leases.arrived`. */
  #leaseAsked(peer: PeerId, message: OwnershipMessage & { readonly kind: 'leaseAsk' }): void {
    this.#leases.asked(peer, message, this.#nowMs)
    if (this.#raft.isLeader) this.#works.reported(peer, message.reports, this.#nowMs)
  }

  propose(proposal: ProposalId, command: Uint8Array): void {
    assert(proposal.peer === this.#self, 'a peer proposes under its own name')
    this.#requests.propose(proposal, command, this.#nowMs)
  }

  read(context: number): void {
    assert(context >= 0, 'contexts of the driver are not negative')
    this.#requests.read(context, this.#nowMs)
  }

  saved(sequence: number): void {
    this.#own.check.disk.synced(sequence)
    this.#raft.saved(sequence)
  }

  applied(applied: Applied): void {
    assert(applied.durableIndex <= applied.index, 'only what is applied is durable')
    this.#applied = Math.max(this.#applied, applied.index)
    this.#durable = Math.max(this.#durable, applied.durableIndex)
    this.#own.check.applied(applied.index)
    this.#raft.compact(applied.durableIndex)
    const { system } = applied
    if (system === undefined) return
    const large = isLarge(system, this.#smallUpTo)
    this.#own.agreed(system)
    this.#health.agreed(system)
    this.#route.agreed(system)
    this.#spreading.resize(large)
    this.#roster.membership.agreedLevel(system.level ?? 0)
    const gone = this.#roster.agreed(system.peers, this.#nowMs, large)
    for (const peer of gone) this.#spreading.forget(peer)
    this.#history.agreed((system.level ?? 0) >= historyLevel, gone)
    this.#outbox.works.push(...this.#works.agreed(system.assignments))
  }

  snapshotInstalled(mark: SnapshotMark): void {
    this.#raft.snapshotInstalled(mark)
    this.#applied = Math.max(this.#applied, mark.index)
    this.#own.check.applied(mark.index)
    this.#spreading.installed()
  }

  connected(peer: PeerId): void {
    this.#history.connected(peer)
  }

  connectionLost(peer: PeerId, loss: ConnectionLoss): void {
    this.#history.connectionLost(peer)
    // The dead are dialled again and again, for as long as they are members.
    if (this.#roster.isPresent(peer) || peer === this.#known.peer) this.#hurryFor(peer)
    this.#spreading.connectionLost(peer, this.#nowMs)
    this.#roster.membership.connectionLost(peer, loss, this.#nowMs)
    // Dials go on failing while a relay carries the messages.
    if (this.#route.relayTo(peer) !== undefined) return
    this.#raft.connectionLost(peer)
    this.#requests.lost(peer)
    this.#known.forget(peer)
  }

  report(reports: readonly WorkReport[]): void {
    // The loops of a work may turn, but they get nowhere on a state that stands still.
    if (!this.#own.check.isStuck) this.#reports = reports
  }

  symptoms(symptoms: readonly Symptom[], isTransferring = false): void {
    this.#own.check.reported(symptoms, isTransferring)
  }

  health(healthy: boolean): void {
    this.#healthy = healthy
  }

  room(full: boolean): void {
    this.#full = full
  }

  announce(addresses: readonly string[]): void {
    this.#roster.membership.announce(addresses)
  }

  stop(leave: boolean): void {
    this.#leaving = true
    if (leave) this.#roster.membership.leave(this.#nowMs)
    this.#leader.handOver()
  }

  ready(): Ready | undefined {
    const ready = this.#takeReady()
    if (ready === undefined) return undefined
    this.#pace.does(ready, this.#nowMs, this.#raft.isLeader && this.#isFollowedUp(ready.committed))
    for (const { peer } of ready.members) this.#hurryFor(peer)
    if (ready.fetchSnapshot !== undefined) this.#own.check.mirror.fetchesState()
    return this.#route.directed(ready)
  }

  /** Something became of a member. The leader may have to give its works away; for all others it matters only if they may get another leader. */
  #hurryFor(peer: PeerId): void {
    const leader = this.#known.peer
    if (leader === undefined || leader === peer || leader === this.#self) this.#pace.hurry(this.#nowMs)
  }

  /** A leader passes entries on to mirrors, and plans the next change of voters after the last one. */
  #isFollowedUp(committed: readonly Entry[]): boolean {
    return committed.length > 0 && (this.#roster.mirrors().length > 0 || committed.some(({ body }) => body.kind !== 'command'))
  }

  #takeReady(): Ready | undefined {
    this.#roster.collect(this.#outbox)
    const raft = this.#raft.ready()
    if (raft !== undefined) this.#digestRaft(raft)
    this.#catchUp.collect(this.#outbox)
    this.#spreading.push()
    const remember = this.#history.takeMemory()
    if (raft === undefined && this.#outbox.empty && remember === undefined) return undefined
    const out = this.#outbox.take()
    if (raft === undefined) return { ...out, save: undefined, sendAfterSave: [], committed: [], remember }
    return {
      ...out,
      send: out.send.length === 0 ? inEnvelopes(raft.send) : [...inEnvelopes(raft.send), ...out.send],
      save: raft.save,
      sendAfterSave: inEnvelopes(raft.sendAfterSave),
      committed: raft.committed,
      fetchSnapshot: raft.fetchSnapshot ?? out.fetchSnapshot,
      remember,
    }
  }

  /** Answers the reads and proposals that consensus has finished. */
  #digestRaft(raft: RaftReady): void {
    this.#own.check.handed(raft.save?.sequence, raft.committed.at(-1)?.index)
    for (const entry of raft.committed) this.#noteCommitted(entry)
    this.#history.committed(raft.committed)
    this.#leader.answerCommitted()
    for (const result of raft.reads) {
      const { request, index } = result
      if (request.purpose === 'lease') this.#leases.confirmed(result, this.#nowMs)
      else if (request.from === this.#self) this.#ownReadDone(request.context, index)
      else this.#leader.answerRead(request, index)
    }
  }

  #noteCommitted(entry: Entry): void {
    if (entry.body.kind !== 'command') return
    if (entry.body.proposal.peer === this.#self) this.#requests.committed(entry.body.proposal)
  }

  #ownReadDone(wire: number, index: number | undefined): void {
    this.#requests.readAnswered(wire, index)
  }

  #deliver(to: PeerId, message: ConsensusMessage & { readonly kind: 'propose' | 'read' }): void {
    if (to !== this.#self) {
      this.#outbox.consensus(to, message)
    } else if (message.kind === 'propose') {
      const outcome = this.#leader.append(message.proposal, message.command)
      if (outcome !== undefined) this.#requests.refused(message.proposal, outcome)
    } else if (!this.#raft.read({ from: to, context: message.context, purpose: 'read', applied: message.applied })) {
      this.#requests.readAnswered(message.context, undefined)
    }
  }

  status(): EngineStatus {
    const raft = this.#raft.status()
    const { configuration } = raft
    return {
      term: raft.term,
      leader: this.#known.peer,
      role: this.#role(),
      commit: raft.commit,
      applied: this.#applied,
      lastIndex: raft.lastIndex,
      lastTerm: raft.lastTerm,
      lastTimeMs: raft.lastTimeMs,
      configuration,
      members: this.#roster.membership.members(),
      attachment: this.#roster.membership.attachment(),
      assignments: this.#works.table,
      progress: this.#leader.progress(),
      leaseUntilMs: this.#leases.validUntilMs(),
      expired: this.#leader.expired(this.#nowMs),
      mayVote: raft.mayVote,
      history: this.#history.status(),
      unhealthy: this.#own.verdict,
      leftBehind: raft.leftBehind,
      quorum: this.#known.hasQuorum,
    }
  }

  kept(): Kept {
    const oldEntries = Math.max(0, Math.min(this.#durable, this.#raft.commit) - this.#raft.firstIndex + 1)
    const requests = this.#requests.size + this.#leader.underWay
    return { oldEntries, requests, runs: this.#spreading.heldRuns, unsavedBytes: this.#raft.unsavedBytes }
  }

  leaseOver(peer: PeerId): boolean {
    return this.#leader.leaseOver(peer, this.#nowMs)
  }

  #role(): EngineStatus['role'] {
    const { voters, learners, witnesses } = this.#raft.configuration
    if (this.#raft.isLeader) return 'leader'
    if (witnesses.includes(this.#self)) return 'witness'
    if (voters.includes(this.#self)) return 'voter'
    return learners.includes(this.#self) ? 'learner' : 'mirror'
  }
}

const nobody: ReadonlySet<PeerId> = new Set()

/** A guest lives, asks for its lease and reports its symptoms. The log is not its business. */
const isOfGuests = ({ zone, body }: Message): boolean =>
  zone === 'membership' || body.kind === 'leaseAsk' || body.kind === 'relayAsk' || body.kind === 'symptoms'
