// The main thread's part in what happens without agreement: it asks the other peers how they stand, answers their questions,
// finds out who should recover a cluster that lost its majority, and follows a newer incarnation when it meets one.
// It never recovers by itself; a person says so. The act is in recovery.ts, when the peer has stopped.
import { isCurrent } from '../../../protocol/health/plan.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { provenLevel } from '../../../protocol/base/levels.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { messageVersion } from '../../../protocol/message/codec-version.ts'
import { timestamp, withTimeout } from '../../base/clock.ts'
import { ClusterClock } from '../../base/cluster-clock.ts'
import type { HistoryReport } from '../../base/findings/history.ts'
import { onNodes } from '../../base/findings/finding.ts'
import { fewMachines } from '../../base/many.ts'
import { validity } from '../../identity/certificates.ts'
import type { Reply } from '../writes/asking.ts'
import { incarnationLeft, noNewerIncarnation, recoveryImpossible, recoveryNotNeeded } from '../errors.ts'
import { readSystem } from '../records.ts'
import { diagnose, type Diagnosis, withUnasked } from './diagnosis.ts'
import { chooseExamined, type Examined } from './examined.ts'
import { Forks } from './forks.ts'
import { historyFindings, ofRefusal } from './history-findings.ts'
import { hasWritesSince, mayFollow, standing, type Lineage } from '../lineage.ts'
import { longQuestionBytes, requestTimeoutMs } from '../limits.ts'
import { agreedLevel } from '../writes/feature-levels.ts'
import { isChoiceProven, isProven, type Witnessed } from './proof.ts'
import { planRecovery, type RecoveryPlan } from './recovery-plan.ts'
import { encodeQuestion, encodeSight, readQuestion, readSight, type Looked, type Question, type Sight } from './sight.ts'
import type { SurvivorsDeps } from './survivors-deps.ts'

export type { SurvivorsDeps }

/** `report` goes on without a peer that takes longer: people wait for it, and `shoal doctor` asks such a peer. */
const reportPatienceMs = 1_500

export class Survivors {
  readonly forks: Forks
  readonly #deps: SurvivorsDeps
  readonly #startedMs: number
  #foundMs = 0
  #leaving = false
  /** A newer incarnation that a person has to choose. */
  #refused: { readonly from: PeerId; readonly lineage: Lineage } | undefined
  /** Peers of other incarnations that the log has told of. */
  readonly #told = new Set<string>()

  constructor(deps: SurvivorsDeps) {
    this.#deps = deps
    this.#startedMs = deps.clock.wallMs()
    this.forks = new Forks(deps, { own: () => this.sight(), all: () => this.#livingSights() })
  }

  /** The peer listens: the newest entry in its log is of this time. */
  started(foundMs: number): void {
    this.#foundMs = Math.max(foundMs, this.#deps.store.appliedTimeMs())
  }

  /** How this peer stands. */
  sight(): Sight {
    const { identity, status, members, clock, store, version } = this.#deps
    const { key, file } = identity()
    const engine = status()
    return {
      peer: key.peerId, name: file.name, version, messageVersion, lineage: { incarnation: file.incarnation, left: file.left },
      wallMs: ClusterClock.of(clock).machine.wallMs(), role: file.role === 'peer' ? engine?.role ?? 'mirror' : file.role, lastTerm: engine?.lastTerm ?? 0, lastIndex: engine?.lastIndex ?? 0,
      commit: engine?.commit ?? 0, applied: store.appliedIndex(), newestMs: Math.max(engine?.lastTimeMs ?? 0, store.appliedTimeMs()),
      opensKeys: this.#deps.opensKeys(), mayVote: engine?.mayVote !== false, quorum: engine?.quorum === true, leader: engine?.leader, voters: engine?.configuration.voters ?? [],
      misses: members.members().filter(({ state }) => state !== 'alive').map(({ peerId }) => peerId),
      refused: this.#refused === undefined ? undefined : { incarnation: this.#refused.lineage.incarnation, from: this.#refused.from },
      ...(engine?.history === undefined ? {} : { history: engine.history }),
    }
  }

  /** Asks all other agreed peers that have a log at once how they stand. */
  look(): Promise<readonly Looked[]> {
    const { peers, identity } = this.#deps
    const others = peers().filter(({ peer, role }) => role !== 'guest' && peer !== identity().key.peerId)
    return Promise.all(others.map((record) => this.#lookAt(record)))
  }

  /** Damaged logs, rollbacks and forks. It is quick, since it asks only the peers that seem alive. */
  async report(): Promise<HistoryReport> {
    const { peers, clock } = this.#deps
    const sights = await this.#livingSights(reportPatienceMs)
    const own = this.sight()
    const refusal = ofRefusal(own, (peer) => this.#nameOf(peer)).map((found) => onNodes([own.name], found))
    return {
      findings: [...refusal, ...historyFindings(own, sights, peers(), clock.wallMs())],
      nodes: sights.map(({ name, lineage, quorum, applied }) => ({
        name, incarnation: lineage.incarnation, isInQuorum: quorum && applied > 0,
      })),
    }
  }

  /** This peer's sight, and those of the peers with a log that seem alive and answer in time. */
  async #livingSights(patienceMs = requestTimeoutMs): Promise<readonly Sight[]> {
    const { peers, clock, members } = this.#deps
    const own = this.sight()
    const gone = members.members().filter(({ state }) => state === 'dead' || state === 'left')
    const skipped = new Set([own.peer, ...gone.map(({ peerId }) => peerId)])
    const asked = peers().filter(({ peer, role }) => role !== 'guest' && !skipped.has(peer))
    const looked = await Promise.all(asked.map((one) => withTimeout(clock, patienceMs, this.#lookAt(one), undefined)))
    return [own, ...looked.flatMap((one) => one?.sight ?? [])]
  }

  /** Whom `examine` would ask now. */
  examined(): Examined {
    const { peer, misses } = this.sight()
    return chooseExamined(this.#deps.peers(), peer, new Set(misses))
  }

  /** What is wrong, as far as this peer and those that it reaches can tell. */
  async examine(): Promise<Diagnosis> {
    const machines = this.#deps.peers().length
    const { asked, missed } = this.examined()
    const { health = [] } = readSystem(this.#deps.store)
    const unhealthy = new Set(health.filter(isCurrent).map(({ peer }) => peer))
    const answers = await Promise.all(
      asked.map(async (record) => ({ ...(await this.#lookAt(record)), isUnhealthy: unhealthy.has(record.peer) })),
    )
    const looked = await Promise.all(answers.map(async (one): Promise<Looked> => {
      if (one.sight === undefined) return one
      // Longer than any packet: a way that carries only short ones breaks here.
      const long = await this.#ask(one.record.peer, { kind: 'look', padding: 'x'.repeat(longQuestionBytes) })
      return 'why' in long ? { ...one, sight: undefined, why: long.why, small: true } : one
    }))
    const { node, serving } = this.#deps.identity()
    const certificateMs = Math.min(...[node, serving].map((pair) => validity(pair.certificate).toMs))
    const { clock, sharesTime } = this.#deps
    const diagnosis = diagnose(this.sight(), looked, { certificateMs }, sharesTime?.() === true ? clock.wallMs() : undefined)
    return machines <= fewMachines ? diagnosis : withUnasked(diagnosis, machines - asked.length - 1, missed.map(({ name }) => name))
  }

  async #lookAt(record: PeerRecord): Promise<Looked> {
    const { clock } = this.#deps
    const fromMs = clock.bootMs()
    const reply = await this.#ask(record.peer, { kind: 'look' })
    const seen = { record, atMs: clock.wallMs(), tookMs: clock.bootMs() - fromMs }
    if ('why' in reply) return { ...seen, sight: undefined, why: reply.why }
    const said = readSight(reply.frame)
    if (said === undefined) return { ...seen, sight: undefined, why: 'its answer cannot be read; it may be of another version' }
    // Who it is and what it may become was agreed; a witness or a guest that calls itself a voter would be chosen to recover the cluster.
    const { peer, name, role } = record
    return { ...seen, sight: { ...said, peer, name, ...(role === 'peer' ? {} : { role }) }, why: '' }
  }

  /** Who would recover, and what of. Throws SHOAL_RECOVERY_*, SHOAL_HISTORY_FORKED. */
  async plan(): Promise<RecoveryPlan & { readonly kind: 'recover' }> {
    const sights = (await this.look()).flatMap(({ sight }) => (sight === undefined ? [] : [sight]))
    // The other side would follow a recovery, and lose its writes, if it has made none since.
    this.forks.refuse('a recovery', [this.sight(), ...sights])
    const plan = planRecovery(this.sight(), sights, this.#deps.peers())
    if (plan.kind === 'notNeeded') throw recoveryNotNeeded.make({ reachable: plan.reachable.map((peer) => this.#nameOf(peer)) })
    if (plan.kind === 'impossible') throw recoveryImpossible.make({ why: 'the surviving nodes are witnesses or guests, which store no state' })
    return plan
  }

  /** Has the chosen survivor recover: this peer, or another one that must agree. Throws SHOAL_RECOVERY_*. */
  async recover(incarnation: number): Promise<Sight> {
    const { chosen } = await this.plan()
    if (chosen.lineage.incarnation !== incarnation) throw recoveryImpossible.make({ why: 'the cluster has already been recovered' })
    if (chosen.peer === this.#deps.identity().key.peerId) {
      this.#deps.recover()
      return chosen
    }
    const reply = await this.#ask(chosen.peer, { kind: 'recover', incarnation })
    const refusal = 'why' in reply ? reply.why : Buffer.from(reply.frame).toString()
    if (refusal !== '') throw recoveryImpossible.make({ why: `${chosen.name} has newer data, but did not recover: ${refusal}` })
    return chosen
  }

  /**
   * Whether the agreed table has this peer as one that holds the state; without a state, what was noted of it. The word of such a
   * peer counts: it could as well have agreed on what it says. That of a witness, a guest, or whoever this peer does not know, does not.
   */
  isFullPeer(peer: PeerId): boolean {
    const agreed = this.#deps.peers()
    const table = agreed.length > 0 ? agreed : this.#deps.identity().file.peers
    return table.some((record) => record.peer === peer && (record.role ?? 'peer') === 'peer')
  }

  /** The answer to another peer's question; empty for one that cannot be read. */
  answer(from: PeerId, frame: Uint8Array): Uint8Array {
    const question = readQuestion(frame)
    if (question?.kind === 'look') return encodeSight(this.sight())
    if (question === undefined) return Buffer.from('the question cannot be read; it may be of another version')
    if (!this.isFullPeer(from)) return Buffer.from('neither a witness nor a guest can ask for it; run `shoal recover --alone` on a node that holds the state')
    if (question.kind !== 'recover') return this.forks.answer(question)
    const own = this.sight()
    if (own.quorum) return Buffer.from('it has a quorum')
    if (own.lineage.incarnation !== question.incarnation) return Buffer.from('it is at another incarnation')
    this.#deps.logger.warn('another peer was told to have the cluster recovered here', { by: this.#nameOf(from) })
    this.#deps.recover()
    return new Uint8Array()
  }

  /** A member is at another incarnation: a newer one is followed if nothing is lost by it that was agreed since. */
  otherIncarnation(from: PeerId, lineage: Lineage): void {
    const own = this.sight()
    const how = standing(own.lineage, lineage)
    const ends = { startedMs: this.#startedMs, foundMs: this.#foundMs, newestMs: own.newestMs }
    const isBelieved = how === 'newer' && this.#isBelieved(lineage)
    // A guest holds nothing that could be lost, and goes when nobody agrees any more where it is.
    const may = own.role === 'guest' ? !own.quorum : mayFollow(lineage, own.lineage.incarnation, ends)
    const isChosen = isBelieved && isChoiceProven(lineage, own.lineage.incarnation, this.#witnessed())
    // A node that was restored from an older snapshot may have accepted writes that nobody has agreed to give up.
    const hasNewWrites = hasWritesSince(lineage, own.lineage.incarnation, ends, this.#deps.agreed.userWriteMs)
    if ((isChosen || (isBelieved && may)) && !hasNewWrites) return this.#follow(from, lineage)
    if (isBelieved) this.#refused = { from, lineage }
    const key = `${from} ${lineage.incarnation}`
    if (this.#told.has(key)) return
    this.#told.add(key)
    const fields = { peer: this.#nameOf(from), incarnation: lineage.incarnation, own: own.lineage.incarnation }
    const { logger } = this.#deps
    if (how === 'newer' && !isBelieved) logger.error('a peer says that the cluster was recovered, and does not prove it; if that is true, this peer has to leave and to join anew', fields)
    else if (how === 'older') logger.info('a peer of an incarnation that was left is refused until it takes this one', fields)
    else if (how === 'newer') logger.error('the cluster was recovered without this peer, which agreed on more since; `shoal recover --rejoin` gives that up', fields)
    else logger.error('two halves of the cluster were recovered apart; end one of them and let its peers join anew', fields)
  }

  /** A build from before the proofs may have recovered the cluster, and there is none, as long as not all were known to be newer. */
  #isBelieved(lineage: Lineage): boolean {
    const { store, identity } = this.#deps
    const { file } = identity()
    if (Math.max(agreedLevel(store), file.level ?? 0) < provenLevel) return true
    return isProven(lineage, file.incarnation, this.#witnessed())
  }

  #witnessed(): Witnessed {
    const { file, authority } = this.#deps.identity()
    return { cluster: file.cluster, authority, isFullPeer: (peer) => this.isFullPeer(peer) }
  }

  /** Gives up what was agreed here for the newer incarnation that was refused. Throws SHOAL_NO_NEWER_INCARNATION. */
  rejoin(): void {
    const refused = this.#refused
    if (refused === undefined) this.forks.refuse('rejoining')
    if (refused === undefined) throw noNewerIncarnation.make({ name: this.#deps.identity().file.name })
    this.#follow(refused.from, refused.lineage)
  }

  #follow(from: PeerId, lineage: Lineage): void {
    if (this.#leaving) return
    this.#leaving = true
    this.forks.followed()
    const { directory, logger } = this.#deps
    const own = this.sight()
    const by = this.#nameOf(from)
    logger.warn('this peer takes a newer incarnation and fetches its state', {
      from: by, incarnation: lineage.incarnation, own: own.lineage.incarnation, lastIndex: own.lastIndex, newest: timestamp(own.newestMs),
    })
    directory.turn(lineage)
    this.#deps.left(incarnationLeft.make({ incarnation: lineage.incarnation, by }))
  }

  #ask(to: PeerId, question: Question): Promise<Reply> {
    return this.#deps.ask(to, encodeQuestion(question))
  }

  #nameOf(peer: PeerId): string {
    return this.#deps.peers().find((record) => record.peer === peer)?.name ?? peer
  }
}
