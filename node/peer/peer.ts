// The peer as the rest of the daemon sees it: it starts the peer thread, applies what is committed, answers the thread's
// questions from the state, and offers agreement, membership, works, invitations and leaving to the main thread.
// It decides nothing about consensus; that is the engine's, behind the link.
import { isDeepStrictEqual } from 'node:util'
import { unreachable } from '../../protocol/base/assert.ts'
import type { PeerId } from '../../protocol/base/ids.ts'
import { type StoredRole, storedRole } from '../../protocol/base/roles.ts'
import type { EngineStatus, PeerRecord } from '../../protocol/engine/types.ts'
import type { Transaction, TransactionResult } from '../../protocol/message/transaction.ts'
import { every, type Timer } from '../base/clock.ts'
import { ClusterClock } from '../base/cluster-clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import { Answering } from './answering.ts'
import { Agreement } from './writes/agreement.ts'
import { Asking, type Reply } from './writes/asking.ts'
import { ClusterTime } from './time/cluster-time.ts'
import { ClusterKeys } from './keys/cluster-keys.ts'
import { coreOptions } from './thread/core-options.ts'
import type { ClusterFile, PeerIdentity } from './data-directory.ts'
import { featureLevelUnknown, joinsAnew, peerThreadFailed, stateDiverged } from './errors.ts'
import { agreedLevel, FeatureLevels } from './writes/feature-levels.ts'
import { FullPeers } from './guests/full-peers.ts'
import { Guest } from './guests/guest.ts'
import { GuestDesk } from './guests/guest-desk.ts'
import { OwnRole } from './guests/own-role.ts'
import { Health } from './health.ts'
import { Hearsay } from './hearsay.ts'
import { JoinDesk } from './joining/join-desk.ts'
import { hasJoined } from './joining/join-proof.ts'
import { leaseLeft } from './metrics.ts'
import { beatMs, compareMs, durableReportMs, highestLevel, renewCheckMs } from './limits.ts'
import { KeyCopies } from './keys/key-copies.ts'
import { Others } from './others.ts'
import { AppliedReports } from './thread/applied-reports.ts'
import { Notices } from './thread/notices.ts'
import { OwnIdentity } from './keys/own-identity.ts'
import { OwnRecords } from './own-records.ts'
import type { PeerDeps, PeerFollower, PeerSettings } from './peer-deps.ts'
import { afterLoss, ProposalCounter } from './writes/proposals.ts'
import { keptBy, readRemoved, readSystem } from './records.ts'
import { Renewal } from './keys/renewal.ts'
import { Rotation } from './keys/rotation.ts'
import { Signing } from './keys/signing.ts'
import { StateComparison } from './snapshots/state-comparison.ts'
import { SnapshotDesk } from './snapshots/snapshot-desk.ts'
import { SnapshotIntake } from './snapshots/snapshot-intake.ts'
import { stateAsideDropper } from './snapshots/state-aside.ts'
import { enterRecords } from './thread-metrics.ts'
import { startError } from './thread/start-failure.ts'
import type { Link, Order, Report } from './types.ts'
import { Survivors } from './recovery/survivors.ts'
import { Refusals } from './wire/refusals.ts'
import { withOwnRevision } from './writes/own-revision.ts'
import { Takeover } from './writes/takeover.ts'
import { Members, OwnLease, Works } from './views.ts'

export class Peer implements Startable {
  readonly members: Members
  readonly works: Works
  readonly lease: OwnLease
  readonly health: Health
  readonly takeover: Takeover
  readonly agreed: Agreement
  readonly time: ClusterTime
  readonly survivors: Survivors
  /** The cluster's keys, as far as this peer can open them. */
  readonly keys: ClusterKeys
  readonly signing: Signing
  readonly renewal: Renewal
  readonly rotation: Rotation
  readonly comparison: StateComparison
  readonly copies: KeyCopies
  readonly role: OwnRole
  /** Asks one member. */
  readonly ask: Asking['ask']
  readonly #deps: PeerDeps
  readonly #settings: PeerSettings
  readonly #snapshots: SnapshotDesk
  readonly #intake: SnapshotIntake
  readonly #answering: Answering
  readonly #asking: Asking
  readonly #levels: FeatureLevels
  /** Announces no higher feature level while an update of this machine may be rolled back. */
  readonly holdLevelWhile = (mayRollBack: () => boolean): void => this.#levels.holdWhile(mayRollBack)
  readonly #identity: OwnIdentity
  readonly #records: OwnRecords
  readonly #others: Others
  readonly #fullPeers: FullPeers
  /** In the place of agreement, on a guest. */
  readonly #guest: Guest | undefined
  /** For guests, on a full peer. */
  readonly #guestDesk: GuestDesk | undefined
  readonly #hearsay: Hearsay
  #follower: PeerFollower | undefined
  #link: Link<Order, Report> | undefined
  #notices: Notices | undefined
  #addresses: readonly string[] = []
  #peers: readonly PeerRecord[] = []
  readonly #reports: AppliedReports
  #timers: readonly Timer[] = []
  #started: PromiseWithResolvers<void> | undefined
  #stopped: PromiseWithResolvers<void> | undefined
  readonly #dropAside: () => void
  #failing = false
  #removed = false
  #hadQuorum = false

  constructor(deps: PeerDeps, settings: PeerSettings) {
    const clock = ClusterClock.of(deps.clock)
    this.#deps = { ...deps, clock }
    this.#settings = settings
    this.#identity = new OwnIdentity(deps, () => this.#failing)
    this.#dropAside = stateAsideDropper(deps.directory, deps.logger)
    const { store, logger, metrics } = deps
    const { key, file } = this.#identity.now
    const self = key.peerId
    const send = (order: Order): void => this.#link?.send(order)
    this.#reports = new AppliedReports({ store, clock, send, madeDurable: this.#dropAside })
    this.health = new Health({ clock, logger, send }, self, file.name)
    this.members = new Members()
    this.works = new Works(self)
    this.lease = new OwnLease(self, clock)
    this.time = new ClusterTime({
      store, clock, logger, metrics, file: () => this.identity.file, leader: () => this.status()?.leader, attachment: () => this.status()?.attachment, moved: () => this.renewal.doubt(),
      ask: (to, frame) => this.ask(to, frame), commit: (transaction, timeoutMs) => this.commit(transaction, timeoutMs), send: (order) => this.#link?.send(order),
    }, self)
    const counter = new ProposalCounter(deps.directory.counter, file.ran > 0 ? afterLoss(clock.wallMs()) : 1)
    this.agreed = new Agreement({ store, clock, metrics, counter, send: (order, transfer) => this.#link?.send(order, transfer) }, self)
    this.#snapshots = new SnapshotDesk({ store, clock, keeps: (peer) => keptBy(this.#peers.find((record) => record.peer === peer)?.role ?? 'witness') })
    this.#intake = new SnapshotIntake({ store, logger, directory: deps.directory.incoming, makeRoom: () => this.#dropAside() }, () => {
      this.agreed.stateReplaced()
      this.#applied()
    })
    const commit = this.commit.bind(this)
    const { cluster, incarnation, left } = file
    this.#records = new OwnRecords({ ...this.#deps, commit })
    this.#levels = new FeatureLevels({ store, clock, logger, commit }, self, settings.featureLevel ?? highestLevel)
    this.#asking = new Asking({ clock, send: (order) => this.#link?.send(order) })
    const ask = this.ask = this.#asking.ask.bind(this.#asking)
    const refusals = new Refusals({ clock, logger, metrics })
    this.#others = new Others({ members: this.members, peers: () => this.#peers, known: () => this.identity.file.peers, attached: () => this.status()?.attachment?.holders }, self)
    this.#fullPeers = new FullPeers({ clock, ask, peers: () => this.#others.full() })
    const ofGuest = { store, clock, ask, peers: this.#fullPeers, isShort: deps.machine === undefined }
    this.#guest = file.role === 'guest' ? new Guest({ ...ofGuest, changed: () => this.#applied() }, self) : undefined
    this.#guestDesk = file.role === 'peer' ? new GuestDesk({
      store, clock, ask, commit, leader: () => this.status()?.leader, barrier: (timeoutMs) => this.agreed.barrier(timeoutMs),
      guests: () => (this.status()?.leader === self ? this.#others.liveGuests() : []), attached: () => this.status()?.attachment?.machines,
    }) : undefined
    this.role = new OwnRole({ clock, peers: this.#fullPeers, changed: (role) => void this.#takeRole(role) }, storedRole(file))
    this.copies = new KeyCopies(clock)
    this.#hearsay = new Hearsay({
      logger, peers: () => this.#peers, others: this.#others, copies: this.copies, leader: () => this.status()?.leader, hadQuorum: () => this.#hadQuorum,
      removed: (toldBy) => this.#wasRemoved(toldBy), failed: (error) => this.#fail(error), otherRole: () => void this.role.doubt(),
    })
    this.takeover = new Takeover({
      store, clock, ask, leader: () => this.status()?.leader, send: (order) => this.#link?.send(order), barrier: (timeoutMs) => this.agreed.barrier(timeoutMs),
    }, self)
    this.comparison = new StateComparison({
      checkpoints: () => store.checkpoints(), ask, logger, others: () => (file.role === 'peer' ? this.#others.liveFull(this.voters()) : []),
      wrong: (index) => {
        deps.directory.condemnState()
        this.#fail(stateDiverged.make({ index }))
      },
    })
    this.keys = new ClusterKeys({ store, logger, commit }, key, cluster)
    this.signing = new Signing({
      store, clock, logger, refusals, keys: this.keys, commit, ask, alive: (peer) => this.#others.isAlive(peer), barrier: (timeoutMs) => this.agreed.barrier(timeoutMs),
      joined: (member, request, proof) => hasJoined(store, cluster, member, request, proof),
    }, self)
    this.renewal = new Renewal({
      store, clock, logger, sign: (request) => this.signing.node(request), identity: () => this.identity, renewed: (changed) => this.#renewed(changed),
      authorities: file.role === 'witness' ? () => this.signing.authorities() : undefined,
    })
    this.rotation = new Rotation({ store, clock, logger, keys: this.keys, commit }, self, cluster)
    const desk = new JoinDesk({ store, clock, logger, keys: this.keys, signing: this.signing, commit, answers: async (peer) => peer === self || 'frame' in await ask(peer, Buffer.from('{}')) }, { cluster, lineage: { incarnation, left }, self, holders: settings.holders })
    this.survivors = new Survivors({
      directory: deps.directory, store, clock, logger, members: this.members, version: settings.version,
      agreed: this.agreed, identity: () => this.identity, status: () => this.status(), peers: () => this.#peers,
      ask, sharesTime: () => this.time.isShared, opensKeys: () => this.keys.authority() !== undefined, recover: deps.recover, left: (error) => this.#fail(error),
    })
    this.#answering = new Answering({
      logger, refusals, peers: () => this.#peers, send: (order, transfer) => this.#link?.send(order, transfer), desk, snapshots: this.#snapshots, intake: this.#intake,
      questions: [
        (from, frame) => this.time.answer(from, frame),
        (from, frame) => this.#guestDesk?.answer(from, frame) ?? this.#guest?.answer(frame), (_from, frame) => this.comparison.answer(frame), (_from, frame) => this.takeover.answer(frame),
        (from, frame) => this.signing.answer(from, frame), (from, frame) => deps.machine?.asked(from, frame), (from, frame) => this.agreed.toldOfDisk(from, frame) ?? this.#follower?.asked?.(from, frame),
      ],
      otherwise: (from, frame) => this.survivors.answer(from, frame),
    })
  }

  get peerId(): PeerId {
    return this.identity.key.peerId
  }

  get identity(): PeerIdentity {
    return this.#identity.now
  }

  /** Multiaddrs under which others reach this peer. */
  addresses(): readonly string[] {
    return this.#addresses
  }

  /** The agreed table of peers, by name. */
  peers(): readonly PeerRecord[] {
    return this.#peers
  }

  /** How the engine stood at the last beat; undefined before the first. */
  status(): EngineStatus | undefined {
    return this.agreed.status()
  }

  /** Who votes, as this peer knows it. */
  voters(): readonly PeerId[] {
    return this.status()?.configuration.voters ?? []
  }

  /** Has a transaction agreed, through a full peer where this is a guest. Throws SHOAL_NO_AGREEMENT. */
  commit(transaction: Transaction, timeoutMs: number): Promise<TransactionResult> {
    // A witness may write no object, not even one that is not there. What a guest writes has a revision by whoever has it agreed.
    return (this.#guest ?? this.agreed).commit(this.identity.file.role === 'peer' ? withOwnRevision(transaction) : transaction, timeoutMs)
  }

  /** Changes what the cluster file says. */
  note(changed: Partial<ClusterFile>): void {
    this.#identity.note(changed)
  }

  /** These members are dialled outside the tunnel as well, until they are no longer named. */
  detour(addresses: ReadonlyMap<PeerId, readonly string[]>): void {
    this.#link?.send({ kind: 'detours', addresses })
  }

  /** Asks full peers, one after the other, until one answers. For questions that may be asked twice. */
  async askFullPeer(frame: Uint8Array): Promise<Reply> {
    const answer = await this.#fullPeers.ask(frame, (found) => found)
    return answer === undefined ? { why: 'no full peer answers' } : { frame: answer }
  }

  /** Whether this peer was removed from the cluster, as its state or another peer says. */
  removed(): boolean {
    return this.#removed
  }

  /** Tells of certificates and of removal from now on, and at once how both stand: they may have changed while the follower started. */
  follow(follower: PeerFollower): void {
    this.#follower = follower
    follower.renewed(this.identity)
    if (this.#removed) follower.removed()
  }

  /** Resolves when the peer listens. Throws SHOAL_LISTEN_FAILED, SHOAL_PEER_THREAD_FAILED, SHOAL_FEATURE_LEVEL_UNKNOWN. */
  async start(): Promise<void> {
    this.#levels.check()
    const system = readSystem(this.#deps.store)
    this.#peers = system.peers
    this.members.agreed(system.peers)
    this.health.agreed(system)
    if (readRemoved(this.#deps.store).includes(this.peerId)) this.#wasRemoved(this.identity.file.name)
    this.#identity.noteLevel(agreedLevel(this.#deps.store))
    this.#followAuthority()
    const started = Promise.withResolvers<void>()
    this.#started = started
    const options = { ...coreOptions(this.#deps, this.identity, this.#settings), timeOffsetMs: this.time.entryOffsetMs }
    // Noted before the log is made: a log that is missed for nothing only delays a vote, one that is not missed may repeat one.
    if (options.role !== 'guest') this.#identity.note({ ran: options.cluster.incarnation })
    this.#notices = new Notices(options.boards, (order) => this.#link?.send(order), (status) => this.#stands(status))
    this.#link = this.#deps.thread(options, (why) => this.#threadEnded(why))
    this.#link.onMessage((report) => this.#take(report))
    await started.promise
    this.health.tellEngine()
    const { clock } = this.#deps
    this.#timers = [
      every(clock, beatMs, () => this.#beat()),
      every(clock, durableReportMs, () => this.#tellDurable()),
      every(clock, compareMs, () => { void this.comparison.compare() }),
      every(clock, renewCheckMs, () => { void this.renewal.look() }),
    ]
    void this.#guest?.look()
    await this.#records.found(this.identity, this.#addresses, this.#levels.known)
  }

  /** The daemon has loaded all that runs on top of this peer: its main thread is expected to answer promptly now. */
  loaded(): void {
    this.#levels.loaded()
    this.#link?.send({ kind: 'loaded' })
  }

  /** Hands leadership over and stops the thread. `leave` tells the others that it is on purpose. */
  async stop(leave = false): Promise<void> {
    this.#endWaiting()
    if (this.#link === undefined || this.#stopped !== undefined) return this.#stopped?.promise
    this.#stopped = Promise.withResolvers<void>()
    this.#link.send({ kind: 'stop', leave })
    await this.#stopped.promise
    await this.halt()
  }

  /** Ends at once and without a goodbye, as a crash does. */
  async halt(): Promise<void> {
    this.#failing = true
    this.#endWaiting()
    const link = this.#link
    this.#link = undefined
    await link?.close()
    this.#snapshots.stop()
    await this.#intake.stop()
  }

  #beat(): void {
    this.#notices?.beat(this.works.reports())
    this.time.tick()
    if (!this.agreed.quorum()) return
    this.#hadQuorum = true
    void this.keys.reseal(this.status()?.leader)
    void this.#move()
    if (this.time.isKnown) void this.rotation.tick(this.status()?.leader)
    void this.#levels.tick(this.status()?.role === 'leader' && this.identity.file.role !== 'witness')
    // A machine that was switched off for a year does not wait with certificates that have ended.
    this.renewal.untilDone()
  }

  /** How the engine stands. */
  #stands(status: EngineStatus): void {
    const { metrics, clock } = this.#deps
    const [hadQuorum, hadLeader] = [this.agreed.quorum(), this.status()?.leader]
    this.agreed.told(status)
    if (status.leader !== hadLeader) this.time.tick()
    this.#guest?.told(status)
    if (!hadQuorum && this.agreed.quorum()) void this.#move()
    metrics.gauge(leaseLeft).set({}, Math.max(0, status.leaseUntilMs - clock.bootMs()) / 1_000)
    this.lease.told(status.leaseUntilMs)
    this.health.told(status.unhealthy)
  }

  #take(report: Report): void {
    switch (report.kind) {
      case 'started':
        this.#addresses = report.addresses
        if (this.identity.file.role !== 'guest' && this.identity.file.logged !== this.identity.file.incarnation) this.#identity.note({ logged: this.identity.file.incarnation })
        this.survivors.started(report.foundMs)
        if (report.problem !== undefined) this.#deps.logger.error('the log was damaged', { problem: report.problem })
        return this.#started?.resolve()
      case 'failed':
        return this.#fail(startError(report.why, report.cause, { listen: this.#settings.listen, logDirectory: this.#deps.directory.log }))
      case 'committed':
        return this.agreed.committed(report.entries) ? this.#applied() : this.#reports.soon()
      case 'outcome':
        return this.agreed.outcome(report.counter, report.outcome)
      case 'read':
        return this.agreed.read(report.context, report.index)
      case 'members':
        return this.members.seen(report.members)
      case 'works':
        return this.works.changed(report.works)
      case 'assign':
        for (const assignment of report.assignments) void this.#records.assign(assignment)
        return
      case 'verdicts':
        return void this.#records.judge(report.changes)
      case 'status':
        return this.#notices?.told(report.status)
      case 'leaseOver':
        return this.takeover.standing(report.id, report)
      case 'disk':
        return this.agreed.roomChanged(report.full)
      case 'ask':
        void this.#answering.answer(report.id, report.ask)
        return
      case 'answered':
        return this.#asking.answered(report.id, report.answer)
      case 'otherIncarnation':
        return this.survivors.otherIncarnation(report.from, report.lineage)
      case 'log':
        return this.#deps.logger[report.level](report.message, report.fields)
      case 'metrics':
        return enterRecords(this.#deps.metrics, report.records)
      case 'stopped':
        return this.#stopped?.resolve()
      case 'copyRefused':
        return this.copies.refused(report.peer, report)
      case 'refusedAsCopy':
        return this.#hearsay.copy(report.by, report.kept)
      case 'removed':
        return this.#hearsay.removed(report.by)
      case 'otherRole':
        return this.#hearsay.otherRole(report.by)
      default:
        return unreachable(report, 'report')
    }
  }

  /** Entries were applied that may have changed the protocol's own records. */
  #applied(): void {
    const { store } = this.#deps
    const leader = this.#guest?.leader
    const system = { ...readSystem(store), ...(leader === undefined ? {} : { leader }) }
    this.#reports.now(system)
    this.health.agreed(system)
    this.#guestDesk?.changed()
    this.#checkLevel()
    this.#followAuthority()
    if (readRemoved(store).includes(this.peerId)) this.#wasRemoved(this.identity.file.name)
    const changed = !isDeepStrictEqual(system.peers, this.#peers)
    this.#peers = system.peers
    this.members.agreed(system.peers)
    if (storedRole(system.peers.find(({ peer }) => peer === this.peerId) ?? this.identity.file) !== storedRole(this.identity.file)) void this.role.doubt()
    if (changed && system.peers.length > 0) this.#identity.remember(system.peers)
    this.#identity.noteLevel(agreedLevel(this.#deps.store))
    this.#deps.machine?.tableChanged()
    if (!changed) return
    // Whoever joins or comes back now finds the others by this table.
    void this.#move()
    void this.renewal.look()
  }

  /** It runs on, so that its state and logs can still be looked at, and says on every occasion what it is; its Pods end. */
  #wasRemoved(toldBy: string): void {
    if (this.#removed) return
    this.#removed = true
    if (this.#deps.directory.goesAnew()) return this.#fail(joinsAnew.make({ peer: this.peerId }))
    this.agreed.removed()
    this.#guest?.end('removed')
    this.#follower?.removed()
    this.#deps.logger.error('this peer was removed from the cluster; `shoal leave` here keeps its volumes, and then it may join again', { toldBy })
  }

  /** What is on its disk is of the former role, and so is all that runs. */
  async #takeRole(role: StoredRole): Promise<void> {
    this.#deps.logger.warn('this machine has another role in the cluster; the daemon ends, to be started in it', { role, was: storedRole(this.identity.file) })
    await this.stop()
    this.#deps.directory.takeRole(role)
    this.#deps.roleChanged()
  }

  /** A peer that was away while the others went on to a level that it does not know must not go on either. */
  #checkLevel(): void {
    try {
      this.#levels.check()
    } catch (error) {
      if (!featureLevelUnknown.is(error)) throw error
      this.#fail(error)
    }
  }

  async #move(): Promise<void> {
    const record = this.#peers.find(({ peer }) => peer === this.peerId)
    if (record !== undefined) await this.#records.move(record, this.#addresses, this.#deps.machine?.describe())
  }

  #tellDurable(): void {
    this.#identity.writeAgain()
    this.#reports.ifMoreIsDurable()
  }

  /** The cluster may have got a new authority; who was signed by the old one is still known. */
  #followAuthority(): void {
    const authority = this.keys.authorities() ?? this.identity.authority
    if (authority === this.identity.authority) return
    this.#renewed({ authority })
    this.renewal.authorityChanged()
  }

  #renewed(changed: Parameters<OwnIdentity['renew']>[0]): void {
    this.#identity.renew(changed)
    const { authority, node } = this.identity
    this.#link?.send({ kind: 'certificate', authority, certificate: node.certificate })
    this.#follower?.renewed(this.identity)
  }

  #threadEnded(why: string): void {
    if (this.#stopped !== undefined) this.#stopped.resolve()
    else this.#fail(peerThreadFailed.make({ why }))
  }

  #fail(error: Error): void {
    if (this.#failing) return
    void this.halt()
    const starting = this.#started
    // Before the start has ended the caller of start() hears it, afterwards the daemon.
    if (starting !== undefined && this.#addresses.length === 0) starting.reject(error)
    else this.#deps.failed(error)
  }

  #endWaiting(): void {
    this.agreed.stop()
    this.#guest?.end('stopped')
    this.#guestDesk?.stop()
    this.role.stop()
    this.#asking.stop()
    this.takeover.stop()
    this.works.stop()
    for (const timer of this.#timers) timer.cancel()
    this.#timers = []
    this.#reports.cancel()
  }
}
