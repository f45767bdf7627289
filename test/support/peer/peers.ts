// Peers of a test cluster in one process: real sockets on loopback, real logs and state on disk, each core in a thread of
// its own, as in the daemon, or all in the caller's thread. A kill ends the thread without a goodbye.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../../node/base/clock.ts'
import { silentLogger, type Logger } from '../../../node/base/logger.ts'
import { type Metrics, noMetrics } from '../../../node/base/metrics.ts'
import { PeerThread } from '../../../node/peer/thread/worker-thread.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { atEndOfTurn } from '../../../node/platform/turn.ts'
import { DataDirectory } from '../../../node/peer/data-directory.ts'
import { incarnationLeft } from '../../../node/peer/errors.ts'
import { defaultHolders } from '../../../node/peer/holders/limits.ts'
import { highestLevel } from '../../../node/peer/limits.ts'
import { initCluster } from '../../../node/peer/joining/new-cluster.ts'
import { invite, type InvitationTerms } from '../../../node/peer/joining/invitations.ts'
import { joinAnew } from '../../../node/peer/joining/join-anew.ts'
import { joinCluster } from '../../../node/peer/joining/join.ts'
import type { PeerDeps } from '../../../node/peer/peer-deps.ts'
import { changeTrust } from '../../../node/peer/joining/trust-change.ts'
import { Peer } from '../../../node/peer/peer.ts'
import { joinLogAndState } from '../../../node/peer/thread/peer-log.ts'
import { keptBy } from '../../../node/peer/records.ts'
import { recoverAlone } from '../../../node/peer/recovery/recovery.ts'
import { agreedLevel } from '../../../node/peer/writes/feature-levels.ts'
import { startInline } from './inline-thread.ts'
import { openLog } from '../../../node/store/log/open-log.ts'
import { openStore } from '../../../node/store/level-store.ts'
import type { Journal } from '../../../node/store/journal/journal.ts'
import type { StateStore } from '../../../node/store/types.ts'
import { guestLevel } from '../../../protocol/base/levels.ts'
import { createEngine } from '../../../protocol/engine/engine.ts'
import { createGuestEngine } from '../../../protocol/engine/guest.ts'
import { eventually } from '../eventually.ts'
import { reservePort } from '../network/ports.ts'

/** How far the peers' wall clocks are ahead of the machine's, for tests of what time does; threads keep the machine's. */
const aheadMs = { now: 0 }
const system = systemClock()
const clock: Clock = { ...system, wallMs: () => system.wallMs() + aheadMs.now }
/** Nothing that was said stays on its way for longer on one machine. */
const damagedQuietMs = 3_000

export const oneDay: InvitationTerms = { lifeMs: 86_400_000, uses: 100, role: 'peer' }

/** One peer with everything that a test wants to look at. */
export interface TestPeer {
  readonly name: string
  readonly directory: DataDirectory
  readonly store: StateStore
  readonly peer: Peer
}

export interface TestClusterOptions {
  readonly maxVoters?: number
  /** So many hold the state; further ones that are trusted follow. */
  readonly holders?: number
  readonly logger?: Logger
  /** Of all peers together. */
  readonly metrics?: Metrics
  /** A thread for each peer, as in the daemon. */
  readonly threads?: boolean
}

/** A cluster that grows by real joins. */
export class TestCluster {
  readonly root = mkdtempSync(join(tmpdir(), 'shoal-peers-'))
  readonly peers = new Map<string, TestPeer>()
  /** Peers that were told to recover: a test stops them, recovers, and starts them. */
  readonly restarts: Promise<void>[] = []
  readonly recovering = new Set<string>()
  /** By name: the journals that peers get at their next start. */
  readonly journals = new Map<string, Journal>()
  readonly #logger: Logger
  readonly #metrics: Metrics
  readonly #maxVoters: number
  readonly #holders: number
  readonly #threads: boolean
  readonly #clocksOffMs = new Map<string, number>()
  #starts = 0
  /** Where each peer listened at first: it comes back to the same port. */
  readonly #addresses = new Map<string, readonly string[]>()

  constructor(options: TestClusterOptions = {}) {
    this.#maxVoters = options.maxVoters ?? 5
    this.#holders = options.holders ?? defaultHolders
    this.#logger = options.logger ?? silentLogger
    this.#metrics = options.metrics ?? noMetrics
    this.#threads = options.threads ?? false
  }

  /** Lets time go by on the wall, for all peers in this thread. */
  passTime(ms: number): void {
    aheadMs.now += ms
  }

  /** From now on this machine's own clock is so far ahead. */
  setClock(name: string, offMs: number): void {
    this.#clocksOffMs.set(name, offMs)
  }

  #clockOf(name: string): Clock {
    return { ...clock, wallMs: () => clock.wallMs() + (this.#clocksOffMs.get(name) ?? 0) }
  }

  directory(name: string): DataDirectory {
    return new DataDirectory(join(this.root, name))
  }

  get(name: string): TestPeer {
    const found = this.peers.get(name)
    if (found === undefined) throw new Error(`no peer ${name}`)
    return found
  }

  async init(name: string, featureLevel = highestLevel): Promise<TestPeer> {
    await initCluster(this.directory(name), { name, addresses: [], hosts: [], zone: '' }, this.#clockOf(name))
    return this.start(name, featureLevel)
  }

  /** Joins by an invitation of `through`, and starts. */
  async join(name: string, through: string, role: InvitationTerms['role'] = 'peer'): Promise<TestPeer> {
    if (role === 'guest') await eventually('all peers say that they know guests', () => agreedLevel(this.get(through).store) >= guestLevel)
    // An invitation is a write, which is refused at once while the peers that have just started elect a leader.
    await eventually('a majority', () => this.get(through).peer.agreed.quorum(), 30_000)
    const text = await this.invite(through, { ...oneDay, role })
    await joinCluster(this.directory(name), text, { name, addresses: [], hosts: [], zone: '' }, this.#clockOf(name))
    return this.start(name)
  }

  invite(through: string, terms: InvitationTerms = oneDay): Promise<string> {
    const { store, peer } = this.get(through)
    return invite({ store, clock: peer.time.clock, commit: peer.agreed.commit.bind(peer.agreed), own: () => ({ peer: peer.peerId, addresses: peer.addresses() }) }, peer.identity.authority, terms)
  }

  /** `featureLevel`: of the build that the peer plays. */
  async start(name: string, featureLevel = highestLevel): Promise<TestPeer> {
    const directory = this.directory(name)
    const logger = this.#logger.child('peer', { name })
    directory.dropCondemnedState()
    const keeps = keptBy(directory.read().file.role)
    const recorder = this.journals.get(name)
    const store = await openStore({ clock, logger, metrics: noMetrics }, { directory: directory.state, ...(keeps === undefined ? {} : { keeps }), ...(recorder === undefined ? {} : { recorder }) })
    const listen = this.#addresses.get(name) ?? [`/ip4/127.0.0.1/tcp/${await reservePort()}`]
    this.#addresses.set(name, listen)
    const start: PeerDeps['thread'] = this.#threads ? (core, ended) => new PeerThread().start(core, ended) : inline(this.#clockOf(name), logger, this.#metrics)
    const peer = new Peer({ store, directory, clock: this.#clockOf(name), logger, metrics: this.#metrics, thread: start, failed: (error) => this.#failed(name, error, logger), recover: () => { this.recovering.add(name) }, roleChanged: () => this.#restart(name) }, {
      listen, advertise: [], maxVoters: this.#maxVoters, holders: this.#holders, works: ['controllers', 'scheduler'], seed: 1 + this.#starts++, version: 'test', featureLevel,
    })
    const made = { name, directory, store, peer }
    this.peers.set(name, made)
    await peer.start()
    return made
  }

  async stop(name: string): Promise<void> {
    const { peer, store } = this.get(name)
    this.peers.delete(name)
    await peer.stop()
    await store.close()
  }

  /** Kills the peer: it ends at once, the log is left as it is. */
  async kill(name: string): Promise<void> {
    const { peer, store } = this.get(name)
    this.peers.delete(name)
    await peer.halt()
    await store.close()
  }

  /** The peer comes back at another address than before. */
  moves(name: string): void {
    this.#addresses.delete(name)
  }

  /** As the daemon does when a person says so: stops the peer, recovers, and starts it again after `meanwhile`. */
  async recover(name: string, meanwhile?: () => Promise<void>): Promise<void> {
    const authorityKey = this.get(name).peer.keys.authority()?.privateKey
    const { isChosen } = this.get(name).peer.survivors.forks
    await this.stop(name)
    this.recovering.delete(name)
    const directory = this.directory(name)
    await recoverAlone(
      {
        clock,
        metrics: noMetrics,
        openState: () => openStore({ clock, logger: this.#logger, metrics: noMetrics }, { directory: directory.state }),
        authorityKey,
        isChosen,
      },
      directory,
      this.#starts,
    )
    await meanwhile?.()
    await this.start(name)
  }

  /** A peer that took a newer incarnation or another role is started again, as its supervisor would. */
  #failed(name: string, error: Error, logger: Logger): void {
    logger.error('failed', { reason: error.message })
    if (incarnationLeft.is(error)) this.#restart(name)
  }

  #restart(name: string): void {
    const { store } = this.get(name)
    this.peers.delete(name)
    this.restarts.push(store.close().then(() => this.#startAgain(name)))
  }

  async #startAgain(name: string): Promise<void> {
    const directory = this.directory(name)
    if (directory.logIsGone()) await joinAnew(directory, { name: '', addresses: [], hosts: [], zone: '' }, clock, this.#logger)
    await this.start(name)
  }

  /** Makes a machine a full peer or a guest; it starts again by itself. */
  async trust(name: string, trusted: boolean, through: string): Promise<void> {
    const { store, peer } = this.get(through)
    await changeTrust({ store, clock, commit: peer.commit.bind(peer), voters: () => peer.voters(), keys: peer.keys, holders: this.#holders }, name, trusted)
  }

  /** Closes what a start that failed has opened. */
  async abandon(name: string): Promise<void> {
    const { store } = this.get(name)
    this.peers.delete(name)
    await store.close()
  }

  /** What every peer that runs believes, a line each: for errors whose cause is elsewhere than where they appear. */
  describe(): string {
    return [...this.peers.values()].map(({ name, peer, store }) => {
      const { role, term, leader, commit, applied, lastIndex, mayVote, members = [] } = peer.status() ?? {}
      const seen = members.map((member) => `${member.peer.slice(-4)} ${member.state}`).join(', ')
      return `${name} (${peer.peerId.slice(-4)}): ${role} in term ${term} of ${leader?.slice(-4)}, last ${lastIndex}, commit ${commit}, applied ${applied}, state at ${store.appliedIndex()}, may vote ${mayVote}; sees ${seen}`
    }).join('\n')
  }

  /** Whether all peers that run hold the same state, at the same index. */
  hasEqualStates(): boolean {
    return new Set([...this.peers.values()].map(({ store }) => `${store.appliedIndex()} ${store.hash()}`)).size === 1
  }

  /** The one peer that leads and has a majority; waits for it, and until it has applied the end of its log, which it commits only as leader. */
  async leader(): Promise<TestPeer> {
    const find = (): TestPeer | undefined => [...this.peers.values()].find(({ peer }) => peer.status()?.role === 'leader' && peer.agreed.quorum())
    await eventually('a leader', () => find() !== undefined)
    await find()?.peer.agreed.barrier(10_000)
    return find() ?? this.leader()
  }

  async end(): Promise<void> {
    await Promise.all([...this.peers.keys()].map((name) => this.kill(name)))
    aheadMs.now = 0
    rmSync(this.root, { recursive: true, force: true })
  }
}

function inline(own: Clock, logger: Logger, metrics: Metrics): PeerDeps['thread'] {
  return startInline({
    clock: own, logger, metrics, soon: atEndOfTurn,
    createEngine: (options, recovered, random) => createEngine({ ...options, damagedQuietMs }, recovered, random), createGuestEngine,
    openLog: async ({ logDirectory, logExpected, mark }, self) =>
      joinLogAndState(await openLog({ clock, metrics: noMetrics }, { directory: logDirectory, expected: logExpected }),
        mark, logger, self, logDirectory),
    mainWaitedMs: () => 0,
    waitedMs: () => 0,
    abort: (why) => logger.error('aborted', { why }),
  })
}
