// The leader's side of health: it gathers evidence (health/monitor.ts), has the verdict agreed (health/plan.ts), tells
// the unhealthy of it, and says who is fit for duties. Any other full peer only passes reports on to the leader.
import { healthLevel } from '../base/levels.ts'
import { FollowerLag } from '../health/follower-lag.ts'
import {
  healthReportMs,
  healthReportValidMs,
  holdBackMs,
  lagMs,
  maxStepMs,
  relapseAfterMs,
  stepDownEveryMs,
} from '../health/limits.ts'
import { HealthMonitor } from '../health/monitor.ts'
import { isCurrent, planHealth } from '../health/plan.ts'
import { assignRetryMs, replaceVoterMs } from './limits.ts'
import type { BootMs, PeerId, Term, WallMs } from '../base/ids.ts'
import type { Raft } from '../consensus/raft.ts'
import type { Standing } from '../health/monitor.ts'
import type { Fitness, HealthCause, HealthRecord } from '../health/types.ts'
import type { AttachmentMessage } from '../message/attachment.ts'
import type { MembershipMessage, Rumour } from '../message/membership.ts'
import type { SymptomsMessage } from '../message/ownership.ts'
import type { Leases } from './leases.ts'
import type { Outbox } from './outbox.ts'
import type { OwnHealth } from './own-health.ts'
import type { Roster } from './roster.ts'
import type { SystemState } from './types.ts'

/** The parts of the engine that the watch reads and acts on. */
export interface HealthWatchDeps {
  readonly self: PeerId
  readonly raft: Raft
  readonly outbox: Outbox
  readonly roster: Roster
  readonly leases: Leases
  readonly own: OwnHealth
  readonly isForked: (peer: PeerId) => boolean
}

/** What is kept during one term as the leader. */
interface Leading {
  readonly term: Term
  readonly monitor: HealthMonitor
  readonly lags: Map<PeerId, FollowerLag>
  /** The verdict, which may not be agreed yet. */
  planned: readonly HealthRecord[]
  nextProposalMs: BootMs
}

/** The health of all nodes, as far as this peer has to do with it. */
export class HealthWatch {
  /** Leader: those that have been excluded for so long, for their disk or their network, that others should vote. */
  cannotReplicate: readonly PeerId[] = []
  readonly #deps: HealthWatchDeps
  #isEnabled = false
  #agreed: readonly HealthRecord[] = []
  #leading: Leading | undefined
  #nowMs: BootMs = 0
  #nextReviewMs: BootMs = 0
  #steppedDownMs: BootMs = -Infinity
  /** When this peer last knew of a leader at work. */
  #ledMs: BootMs | undefined

  constructor(deps: HealthWatchDeps) {
    this.#deps = deps
  }

  /** The agreed state changed. */
  agreed({ level = 0, health = [] }: SystemState): void {
    this.#isEnabled = level >= healthLevel
    this.#agreed = health
  }

  /**
   * The message without what a node that is excluded for its network holds against others. It misses everybody now and
   * then, and each of its suspicions would take a healthy node's endpoints and addresses away for a moment.
   */
  credible(message: MembershipMessage | AttachmentMessage): MembershipMessage | AttachmentMessage {
    if (this.#agreed.length === 0 || !('rumours' in message)) return message
    const isDoubtful = ({ by, peer, state }: Rumour): boolean => {
      const accuser = recordOf(this.#agreed, by)
      const hasPoorNetwork = accuser?.isExcluded === true && accuser.cause === 'replication'
      // A node must still hear what it has to refute.
      return hasPoorNetwork && peer !== this.#deps.self && (state === 'suspect' || state === 'dead')
    }
    return { ...message, rumours: message.rumours.filter((rumour) => !isDoubtful(rumour)) }
  }

  /** A node's report, from itself or by way of a full peer. */
  reported(from: PeerId, message: SymptomsMessage, leader: PeerId | undefined): void {
    const { self, roster, outbox } = this.#deps
    const { peer } = message
    if (!roster.isMember(peer) || (from !== peer && roster.record(from)?.role !== 'peer')) return
    if (this.#leading !== undefined) this.#leading.monitor.reported(peer, message, this.#nowMs)
    else if (from === peer && leader !== undefined && leader !== self) outbox.ownership(leader, message)
  }

  tick(nowMs: BootMs, wallMs: WallMs): void {
    const { raft, own, roster } = this.#deps
    const stepMs = Math.min(maxStepMs, nowMs - this.#nowMs)
    this.#nowMs = nowMs
    if (raft.quorum || this.#ledMs === undefined) this.#ledMs = nowMs
    raft.holdBack(nowMs - this.#ledMs < holdBackMs && this.#isPoorLeader())
    if (own.wantsDiskProbe) raft.saveAgain()
    if (!raft.isLeader || !this.#isEnabled) {
      this.#leading = undefined
      this.cannotReplicate = nobody
      return
    }
    if (this.#leading?.term !== raft.term) {
      const monitor = new HealthMonitor(
        roster.records.map(({ peer }) => peer),
        nowMs,
      )
      this.#leading = { term: raft.term, monitor, lags: new Map(), planned: this.#agreed, nextProposalMs: 0 }
    }
    this.#watchFollowers(this.#leading, stepMs)
    if (nowMs < this.#nextReviewMs) return
    this.#nextReviewMs = nowMs + healthReportMs
    this.#review(this.#leading, wallMs)
  }

  /** Whether another voter would lead better. It needs no agreement: a leader is elected when there is none. */
  #isPoorLeader(): boolean {
    const { own } = this.#deps
    const hasSteppedDown = this.#nowMs - this.#steppedDownMs < 2 * holdBackMs
    return hasSteppedDown || own.verdict?.isExcluded === true
  }

  /** A follower that is not heard at all, and is suspected, is left to membership. */
  #watchFollowers({ monitor, lags }: Leading, stepMs: number): void {
    const { raft, roster, leases, own } = this.#deps
    const nowMs = this.#nowMs
    const { isBusy } = own.check.report
    const { lastIndex } = raft.status()
    for (const peer of lags.keys()) if (!raft.isMember(peer) || !roster.isPresent(peer)) lags.delete(peer)
    for (const [peer, row] of raft.followers()) {
      const isHeard = roster.heardSince(peer, nowMs - healthReportValidMs)
      if (isHeard && !lags.has(peer)) lags.set(peer, new FollowerLag(lastIndex, nowMs))
      const lag = lags.get(peer)
      const roundTripMs = Math.min(roster.farthestMs([peer]), lag?.fastestMs ?? Infinity)
      const newLagMs = lag?.newLagMs(row, lastIndex, lagMs + roundTripMs + stepMs, nowMs)
      if (newLagMs === undefined || isBusy || !(isHeard || roster.member(peer)?.state === 'alive')) continue
      monitor.replicated(peer, stepMs, leases.takesWorks(peer) ? newLagMs : 0, nowMs)
    }
  }

  #review(leading: Leading, wallMs: WallMs): void {
    const { self, raft, outbox, roster, own, isForked } = this.#deps
    const { monitor } = leading
    const nowMs = this.#nowMs
    monitor.reported(self, own.check.report, nowMs)
    const isOwnFault = monitor.doMostLag(raft.configuration.voters.filter((peer) => peer !== self))
    if (isOwnFault && nowMs - this.#steppedDownMs >= stepDownEveryMs) {
      this.#steppedDownMs = nowMs
      return raft.stepDown()
    }
    const standings = roster.records.map(({ peer, role }) => ({
      peer,
      role,
      isForked: isForked(peer),
      ...this.#standingOf(peer),
    }))
    leading.planned = planHealth(
      this.#agreed,
      monitor.observe(standings, () => !isOwnFault && !this.#losesPackets(), nowMs),
      wallMs,
    )
    this.cannotReplicate = this.#agreed
      .filter(
        ({ isExcluded, cause, sinceMs }) => isExcluded && logCauses.has(cause) && wallMs - sinceMs >= replaceVoterMs,
      )
      .map(({ peer }) => peer)
    for (const record of this.#agreed) {
      const isTold = isCurrent(record) && record.peer !== self && roster.mayHold(record.peer)
      if (isTold && roster.isPresent(record.peer)) outbox.ownership(record.peer, { kind: 'verdict', ...record })
    }
    // A witness may not write the verdict, and leads only in passing.
    if (nowMs >= leading.nextProposalMs && roster.record(self)?.role === 'peer') this.#propose(leading)
  }

  /** Whether this leader has measured loss on all its paths. That explains the lag of any follower. */
  #losesPackets(): boolean {
    return this.#deps.own.check.report.symptoms.some(({ cause }) => cause === 'replication')
  }

  #standingOf(peer: PeerId): Pick<Standing, 'state' | 'lease'> {
    const { self, roster, leases } = this.#deps
    const state = peer === self ? 'alive' : (roster.member(peer)?.state ?? 'alive')
    if (leases.isGranted(peer, this.#nowMs)) return { state, lease: 'granted' }
    return { state, lease: leases.expired(peer, this.#nowMs) ? 'over' : 'unknown' }
  }

  #propose(leading: Leading): void {
    const { verdicts } = this.#deps.outbox
    for (const peer of new Set([...this.#agreed, ...leading.planned].map((record) => record.peer))) {
      const record = recordOf(leading.planned, peer)
      if (!isSame(record, recordOf(this.#agreed, peer))) verdicts.push({ peer, record })
    }
    if (verdicts.length > 0) leading.nextProposalMs = this.#nowMs + assignRetryMs
  }

  /** Leader: how fit a peer is for the lead and the works. */
  fitnessOf(peer: PeerId): Fitness {
    const record = recordOf(this.#leading?.planned ?? this.#agreed, peer)
    // Works ask the leader questions that no other peer passes on.
    if (record !== undefined && isCurrent(record)) {
      return record.isExcluded || record.cause === 'leaderLink' ? 'unfit' : 'ailing'
    }
    const lags = this.#deps.raft.isMember(peer) && this.#leading?.monitor.lags(peer) === true
    if (lags && !this.#losesPackets()) return 'unfit'
    const symptoms = this.#leading?.monitor.reportOf(peer, this.#nowMs).symptoms ?? []
    return symptoms.some(({ forMs }) => forMs >= relapseAfterMs) ? 'ailing' : 'well'
  }
}

const nobody: readonly PeerId[] = []

const logCauses: ReadonlySet<HealthCause> = new Set(['slowDisk', 'diskErrors', 'replication', 'noLease', 'forked'])

const recordOf = (records: readonly HealthRecord[], peer: PeerId): HealthRecord | undefined =>
  records.find((record) => record.peer === peer)

const comparedFields = ['cause', 'sinceMs', 'isExcluded', 'hasNoLease', 'relapses', 'recoveredMs'] as const

const isSame = (a: HealthRecord | undefined, b: HealthRecord | undefined): boolean =>
  comparedFields.every((field) => a?.[field] === b?.[field])
