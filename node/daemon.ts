// The composition root: builds every zone, hands each what it uses, starts them in the order in which they need each other,
// and stops them in reverse. Read it from top to bottom, and daemon/member.ts after it, to know what a daemon is. It imports
// only what the peer needs to be heard; the rest is loaded then. It decides nothing itself.
import { randomBytes, randomInt } from 'node:crypto'
import { existsSync, mkdirSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { required } from '../protocol/base/assert.ts'
import { seededRandom } from '../protocol/base/random.ts'
import type { PeerRole } from '../protocol/base/roles.ts'
import type { Clock } from './base/clock.ts'
import { ClusterClock } from './base/cluster-clock.ts'
import type { ClusterNetwork } from './base/cluster-network.ts'
import { reportingLogger, rethrowAsFatal } from './base/exceptions.ts'
import type { Startable } from './base/lifecycle.ts'
import type { Logger } from './base/logger.ts'
import type { Metrics } from './base/metrics.ts'
import { withOptionsFile } from './config/options-file.ts'
import { readOptions } from './config/read.ts'
import { type ControlRoutes, ControlServer } from './control/control-server.ts'
import { freshRoutes } from './control/fresh-routes.ts'
import { nodeChecks, watchPeerThread } from './health/node-checks.ts'
import { DiskWatch } from './peer/disk-watch.ts'
import { Meeting } from './peer/meeting/meeting.ts'
import { catchUpTimeoutMs, farewellMs, firstStateTimeoutMs, timeKnownMs } from './daemon/limits.ts'
import { Location } from './tunnel/member/location.ts'
import type { MemberDeps } from './daemon/machine.ts'
import type { Member } from './daemon/member.ts'
import { AddressWatch } from './network/address/address-watch.ts'
import { internalErrors } from './daemon/metrics.ts'
import { addressesNow, interfaceOf, ownAddress } from './network/address/own-address.ts'
import { type Settings, settingSpecs, version } from './daemon/settings.ts'
import { nameSuffix } from './daemon/suffix.ts'
import { movedTo } from './peer/addresses.ts'
import { DataDirectory } from './peer/data-directory.ts'
import { noAgreement, onlyStateDamaged } from './peer/errors.ts'
import { initCluster } from './peer/joining/new-cluster.ts'
import { invite } from './peer/joining/invitations.ts'
import { Peer } from './peer/peer.ts'
import { keptBy } from './peer/records.ts'
import type { PeerThread } from './peer/thread/worker-thread.ts'
import { systemClock } from './platform/clock.ts'
import { keepCodeAfterStart } from './platform/linked/kept-code.ts'
import { limitGarbage } from './platform/memory/garbage-limit.ts'
import { releaseMemory, trimAllocator } from './platform/memory/release.ts'
import { keepShells } from './platform/processes.ts'
import { stateDamaged } from './store/errors.ts'
import { Journal } from './store/journal/journal.ts'
import { openStore } from './store/level-store.ts'
import { type Lack, Reserve } from './store/reserve.ts'
import type { StateStore } from './store/types.ts'
import { catchUncaught, logExceptions } from './telemetry/exception-log.ts'
import { createLogger, type LogLevel, logLevels } from './telemetry/logger.ts'
import { createMetrics } from './telemetry/metrics.ts'
import { tunnelInUse } from './tunnel/errors.ts'
import type { GivenNetwork } from './tunnel/member/network-options.ts'

const works = ['controllers', 'scheduler'] as const

/** What the daemon does when its data directory is fresh. */
export type FirstStep = { readonly kind: 'wait' } | { readonly kind: 'init' } | { readonly kind: 'join'; readonly invitation: string }

/** What every zone gets. */
interface Ground {
  /** It shows the cluster's time once the peer runs. */
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Runs a daemon until it is told to stop; answers the exit status. Throws what keeps it from starting. */
export async function runDaemon(
  flags: { readonly [name: string]: string | boolean | undefined },
  environment: { readonly [name: string]: string | undefined },
  first: FirstStep,
  started: () => void,
  peerThread: PeerThread,
): Promise<number> {
  const options = readOptions(settingSpecs, { flags, environment: withOptionsFile(environment) })
  const level = logLevels.find((known): known is LogLevel => known === options.logLevel) ?? 'info'
  const logger = createLogger(level)
  const clock = new ClusterClock(systemClock())
  const ground: Ground = { clock, logger: reportingLogger(logger), metrics: createMetrics() }
  logExceptions({ clock, logger, counter: ground.metrics.counter(internalErrors) })
  const ended = Promise.withResolvers<number>()
  const daemon = new Daemon(ground, options, peerThread, { end: ended.resolve, fail: ended.reject })
  const releaseShells = keepShells()
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => ended.resolve(0))
  const stopCatching = catchUncaught(logger)
  try {
    // A signal ends it also while it still waits for the cluster.
    const stopped = await Promise.race([daemon.start(first), ended.promise])
    if (stopped === undefined) started()
    return await ended.promise
  } finally {
    // A daemon that fails to start or to stop must end, so that its supervisor starts another.
    stopCatching()
    // The shells would keep the process, also of a daemon that does not stop as it should.
    await daemon.stop().finally(releaseShells)
  }
}

/** One peer: fresh, or a member with everything that a member runs. */
class Daemon {
  readonly #ground: Ground
  readonly #options: Settings
  readonly #peerThread: PeerThread
  readonly #ended: { readonly end: (status: number) => void; readonly fail: (error: unknown) => void }
  readonly #directory: DataDirectory
  readonly #control: ControlServer
  readonly #journal: Journal
  readonly #name: string
  #foundAddress: string | undefined
  /** What runs, in the order in which it was started. */
  readonly #running: Startable[] = []
  #member: Member | undefined
  /** What the control socket of a witness, a guest or a follower answers. */
  #lesser: ControlRoutes | undefined
  #meeting: Meeting | undefined
  #location: Location | undefined
  #joining = false
  /** Why `shoal init` or `shoal join` has failed after parts had started. The daemon is about to end. */
  #failure: unknown
  /** What the disk lacked when the daemon started. */
  #lack: Lack | undefined
  /** What a joiner waits for, while it waits. */
  #waitsFor: string | undefined
  readonly #stopping = new AbortController()

  constructor(ground: Ground, options: Settings, peerThread: PeerThread, ended: { readonly end: (status: number) => void; readonly fail: (error: unknown) => void }) {
    this.#ground = ground
    this.#options = options
    this.#peerThread = peerThread
    this.#ended = ended
    this.#directory = new DataDirectory(options.dataDirectory)
    this.#journal = new Journal(ground.logger.child('store'), { directory: this.#directory.journal, mostBytes: options.journalSize * 1024 * 1024 })
    this.#name = options.name === '' ? hostname().toLowerCase() : options.name
    this.#control = new ControlServer(join(options.dataDirectory, 'shoal.sock'), () => this.#routes(), ground.logger.child('daemon'))
  }

  async start(first: FirstStep): Promise<void> {
    mkdirSync(this.#options.dataDirectory, { recursive: true, mode: 0o700 })
    // Even the socket needs an inode.
    this.#lack = new Reserve(this.#directory.log).makeRoomToStart()
    await this.#control.start()
    this.#running.push(this.#control)
    if (this.#directory.hasLeft()) this.#directory.forget()
    if (this.#options.meeting !== '' && first.kind === 'wait') await this.#meet()
    else if (this.#directory.occupant() !== undefined) await this.#becomeMember()
    else if (first.kind === 'init') await this.#found()
    else if (first.kind === 'join') await this.#join(first.invitation)
    else this.#ground.logger.info('waiting for shoal init or shoal join', { name: this.#name })
  }

  /** Stops what runs, the last started first. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#meeting?.stop()
    for (const part of this.#running.splice(0).reverse()) await part.stop()
  }

  /** Looked up when it is first needed: a fresh daemon may start before its machine is in a network. */
  get #address(): string {
    return (this.#foundAddress ??= ownAddress(this.#options.address))
  }

  #routes(): ControlRoutes {
    if (this.#member !== undefined) return this.#member.routes
    if (this.#lesser !== undefined) return this.#lesser
    // A daemon that finds its identity on disk is a member that has not come up yet.
    const state = this.#joining || this.#meeting !== undefined || this.#directory.occupant() !== undefined ? 'joining' : 'fresh'
    return freshRoutes({ name: this.#name, state, waitsFor: this.#waitsFor, found: (given) => this.#once(() => this.#found(given)), join: (invitation) => this.#once(() => this.#join(invitation)) })
  }

  async #once(step: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    this.#joining = true
    // The machine may have got another address since the last attempt.
    this.#foundAddress = undefined
    try {
      await step()
    } catch (error) {
      if (this.#directory.occupant() !== undefined) this.#failure = error
      // A member that has not come up would stay so. The command hears why, and the supervisor tries again.
      if (this.#failure !== undefined) this.#ground.clock.after(farewellMs, () => this.#ended.fail(error))
      throw error
    } finally {
      this.#joining = false
    }
  }

  #newcomer(): { readonly name: string; readonly addresses: readonly string[]; readonly hosts: readonly string[]; readonly zone: string } {
    return { name: this.#name, addresses: this.#multiaddrs(), hosts: [this.#address], zone: this.#options.zone }
  }

  /** This machine's address with the port on which peers listen. */
  #multiaddrs(): readonly string[] {
    return [movedTo(this.#address, this.#options.listen[0])]
  }

  async #found(given?: GivenNetwork): Promise<void> {
    const hadState = existsSync(this.#directory.state)
    await this.#init(given)
    try {
      await this.#becomeMember()
    } catch (error) {
      // Until the member's routes are served, nobody can have got a credential or an invitation for this cluster.
      const isUnused = !hadState && this.#member === undefined
      if (isUnused && !this.#stopping.signal.aborted) await this.#discardCluster(error)
      throw error
    }
  }

  /** Undoes an init that has failed, so that it can be tried again, also with other options. */
  async #discardCluster(cause: unknown): Promise<void> {
    this.#failure = cause
    try {
      // With this mark, the next daemon removes the files if this one does not get that far.
      this.#directory.markLeft()
      // The first part is the control socket, on which the command waits.
      for (const part of this.#running.splice(1).reverse()) await part.stop()
      if (!tunnelInUse.is(cause)) await this.#location?.forget()
      this.#directory.forget()
    } catch (error) {
      this.#ground.logger.error('the failed init was not undone completely', { error })
    }
  }

  async #init(given?: GivenNetwork): Promise<void> {
    const { newNetwork } = await import('./tunnel/member/admission.ts')
    await initCluster(this.#directory, { ...this.#newcomer(), network: await newNetwork(this.#options, given) }, this.#ground.clock)
  }

  async #join(invitation: string): Promise<void> {
    await this.#joinAs(invitation, this.#name)
    await this.#becomeMember()
  }

  async #joinAs(invitation: string, name: string): Promise<void> {
    // Joining dials with a host of its own, which a member never needs.
    const [{ joinCluster }, { checkJoiner }] = await Promise.all([import('./peer/joining/join.ts'), import('./tunnel/member/admission.ts')])
    const check = (network: ClusterNetwork): Promise<void> => checkJoiner(network, this.#options)
    const waits = (why: string): void => {
      if (this.#waitsFor !== why) this.#ground.logger.child('daemon').info('waiting to be let in', { reason: why })
      this.#waitsFor = why
    }
    try {
      await joinCluster(this.#directory, invitation, { ...this.#newcomer(), name, featureLevel: this.#options.featureLevel, check, waits, signal: this.#stopping.signal }, this.#ground.clock)
    } finally {
      this.#waitsFor = undefined
    }
  }

  /** Finds the others at the meeting place; this goes on while the daemon answers on its socket. */
  #meet(): Promise<void> {
    this.#meeting = new Meeting(
      {
        directory: this.#directory, clock: this.#ground.clock, logger: this.#ground.logger.child('daemon'),
        found: () => this.#init(),
        join: (invitation, name) => this.#joinAs(invitation, name),
        run: () => this.#becomeMember(),
        mayInvite: () => this.#member !== undefined,
        invite: (terms) => {
          const { manage, peer } = required(this.#member, 'a member')
          return invite(manage, peer.identity.authority, terms)
        },
        suffix: () => nameSuffix((below) => randomInt(below), 4),
        failed: this.#ended.fail,
      },
      { folder: this.#options.meeting, name: this.#name, addresses: this.#multiaddrs() },
    )
    return this.#meeting.start()
  }

  async #run<Part extends Startable>(part: Part): Promise<Part> {
    // What would start now nobody would stop.
    if (this.#stopping.signal.aborted) throw noAgreement.make({ reason: 'stopped' })
    this.#running.push(part)
    await part.start()
    return part
  }

  async #openStore(): Promise<StateStore> {
    this.#directory.dropCondemnedState()
    const deps = { ...this.#ground, logger: this.#ground.logger.child('store') }
    const keeps = keptBy(this.#role())
    const options = { directory: this.#directory.state, ...(keeps === undefined ? { recorder: this.#journal } : { keeps }) }
    try {
      return await openStore(deps, options)
    } catch (error) {
      if (!stateDamaged.is(error)) throw error
      const { key, file } = this.#directory.read()
      if (!file.peers.some(({ peer }) => peer !== key.peerId)) throw onlyStateDamaged.make(error.details, error)
      // The other peers had it when this one last heard of them, so it is fetched.
      this.#ground.logger.error('the state on disk is damaged; fetching it from another peer', { error })
      this.#directory.setStateAside()
      return openStore(deps, options)
    }
  }

  /** Everything that a member runs, in order: state, agreement, and on top of them what daemon/member.ts builds. */
  async #becomeMember(): Promise<void> {
    const { clock, metrics, logger } = this.#ground
    const seed = randomBytes(4).readUInt32LE()
    if (this.#directory.logIsGone()) {
      const { joinAnew } = await import('./peer/joining/join-anew.ts')
      await joinAnew(this.#directory, { ...this.#newcomer(), featureLevel: this.#options.featureLevel }, clock, logger.child('peer'))
    }
    logger.child('daemon').debug('opening the state', { uptimeMs: Math.round(performance.now()) })
    const store = await this.#openStore()
    this.#running.push({ start: () => Promise.resolve(), stop: () => store.close() })
    const restart = (): void => this.#ended.end(0)
    const place = { clock, logger: logger.child('network'), random: seededRandom(seed), directory: this.#directory }
    this.#location = new Location({ ...place, store, restart }, this.#options, this.#address)
    const location = await this.#run(this.#location)
    let beats: SharedArrayBuffer | undefined
    const peer = await this.#run(
      new Peer(
        {
          store, clock, metrics, logger: logger.child('peer'), directory: this.#directory,
          thread: (core, ended) => {
            beats = core.boards.beats
            return this.#peerThread.start(core, ended)
          },
          failed: (error) => {
            logger.error('the peer cannot go on', { error })
            this.#ended.end(1)
          },
          recover: () => this.#ground.clock.after(farewellMs, () => void this.#recover(peer)),
          roleChanged: restart,
          machine: location,
        },
        { ...location.peerSettings(this.#multiaddrs()), maxVoters: this.#options.maxVoters, holders: this.#options.holders, works, seed, version, featureLevel: this.#options.featureLevel },
      ),
    )
    logger.child('daemon').debug('the peer runs')
    location.follow(peer)
    const loaded = (): void => {
      peer.loaded()
      location.loaded()
    }
    // If it fails, parts have stopped that only a new daemon starts again.
    const farewell = (): void => {
      this.#directory.markLeft()
      clock.after(farewellMs, () => void this.#farewell(peer, location).catch(rethrowAsFatal))
    }
    // An address that people named is theirs to change, and in the tunnel a machine keeps its own.
    const began = interfaceOf(this.#address)
    if (this.#options.address === '' && location.mode !== 'inside') await this.#run(new AddressWatch({ clock, logger: logger.child('daemon'), addresses: () => addressesNow(began), moved: restart }, this.#address))
    const role = this.#role()
    const disk = { clock, logger: logger.child('store'), store, peer, reserve: new Reserve(this.#directory.log) }
    if (role !== 'guest') await this.#run(new DiskWatch(disk, this.#options.dataDirectory, this.#lack))
    const views = { health: peer.health, peers: () => peer.peers(), paths: () => location.ownPaths() }
    const checking = { clock, metrics, logger: logger.child('daemon'), ...views }
    const checks = nodeChecks(checking, this.#options.dataDirectory, role !== 'guest')
    watchPeerThread(checks, required(beats, 'the peer thread'))
    await this.#run(checks.monitor)
    if (role === 'witness') {
      const { witnessRoutes } = await import('./daemon/witness.ts')
      this.#lesser = witnessRoutes({ store, peer, clock, logger: logger.child('daemon'), location, farewell })
      loaded()
      const { endpointByTable, upgraderOf } = await import('./daemon/upgrading/of-peer.ts')
      await this.#run(upgraderOf({
        store, peer, clock, logger: logger.child('daemon'), random: seededRandom(seed), options: this.#options, nodes: () => [],
        endpoint: (name) => endpointByTable(peer, this.#options.kubeletPort, name),
      }))
      return
    }
    const deps: MemberDeps = {
      clock,
      metrics,
      logger,
      random: seededRandom(seed),
      store,
      journal: this.#journal,
      peer,
      location,
      checks,
      run: (part) => this.#run(part),
      farewell,
    }
    const [address = this.#address] = location.internal()
    if (role === 'guest') {
      const [{ runGuest }] = await Promise.all([import('./daemon/guest.ts'), peer.time.known(timeKnownMs)])
      this.#lesser = await runGuest(deps, this.#options, address)
      this.#afterStart()
      loaded()
      return
    }
    // Only now: the others suspect a peer that was killed until it speaks, and the rest takes longer to load than to be heard.
    const [{ runMember }] = await Promise.all([import('./daemon/member.ts'), this.#catchUp(peer, store)])
    logger.child('daemon').debug('the state is caught up')
    const { api, objects, copying, images } = this.#member = await runMember(deps, this.#options, address)
    // Clients and Pods are served now; none of them waits for these.
    const { runWorks } = await import('./works/run-works.ts')
    const { defaultTolerationSeconds } = this.#options
    await runWorks({ ...deps, images, defaultTolerationSeconds, ranges: location.network, holders: async () => (await copying.station()).holders }, api, this.#options.apiPort, objects)
    this.#afterStart()
    loaded()
  }

  /** For a daemon that has loaded all its parts. */
  #afterStart(): void {
    const { clock, logger } = this.#ground
    keepCodeAfterStart()
    limitGarbage(() => void trimAllocator(logger.child('daemon')))
    const timer = releaseMemory(clock, logger.child('daemon'))
    this.#running.push({ start: () => Promise.resolve(), stop: () => Promise.resolve(timer.cancel()) })
  }

  #role(): PeerRole {
    return this.#directory.read().file.role
  }

  /** A joiner is not Ready before its first full sync; without a majority, or far behind it, a peer serves what it has. */
  async #catchUp(peer: Peer, store: StateStore): Promise<void> {
    try {
      await peer.agreed.barrier(catchUpTimeoutMs)
      await peer.time.known(timeKnownMs)
    } catch (error) {
      if (!noAgreement.is(error) || error.details.reason === 'stopped') throw error
      this.#ground.logger.warn('not level with a majority yet; serving from the own copy', { error })
    }
    // Without any state the kubelet would end every Pod that it finds. It comes late when this peer took a newer incarnation,
    // or dropped a damaged state.
    await store.waitForIndex(1, firstStateTimeoutMs)
  }

  /** Begins a new incarnation with this peer alone; the supervisor starts the daemon in it. */
  async #recover(peer: Peer): Promise<void> {
    const logger = this.#ground.logger.child('daemon')
    try {
      const authorityKey = peer.keys.authority()?.privateKey
      await peer.stop()
      await this.stop()
      const { recoverAlone } = await import('./peer/recovery/recovery.ts')
      const { isChosen } = peer.survivors.forks
      const deps = { ...this.#ground, openState: () => this.#openStore(), authorityKey, isChosen }
      const lineage = await recoverAlone(deps, this.#directory, randomInt(2 ** 20))
      logger.warn('the cluster was recovered alone; the daemon ends to be started in the new incarnation', { incarnation: lineage.incarnation })
      this.#ended.end(0)
    } catch (error) {
      logger.error('the cluster was not recovered; everything is as it was', { error })
      this.#ended.end(1)
    }
  }

  async #farewell(peer: Peer, location: Location): Promise<void> {
    await peer.stop(true)
    await this.stop()
    await location.forget()
    this.#meeting?.left(peer.peerId)
    this.#directory.forget()
    this.#ended.end(0)
  }
}
