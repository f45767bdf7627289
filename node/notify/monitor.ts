// The loop that every full peer runs to record problems and have them sent. One peer at a time is the reporter: the one
// that runs the controllers, or, among peers that reach no quorum, the first by name. The others only keep a copy of
// the history and pass on their own machine's problems. docs/internals/notifications.md explains the design.
import { afterPause, type Timer } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { reportIfUnexpected } from '../base/exceptions.ts'
import { stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { Deliveries } from './deliveries.ts'
import type { History } from './model/history.ts'
import { downtimeMs, historyMs, hurriedRoundMs, roundMs } from './model/limits.ts'
import { asRecorded, isAboutAny } from './model/node-problems.ts'
import { distinct, noQuorum, type Problem, type Sighting, unhealthy, unreachable, wasDown } from './model/problem.ts'
import { afterDowntime, type FirstSeen, newIncident, track } from './model/tracking.ts'
import { Replica } from './replica.ts'
import type { ClusterView, MonitorDeps } from './types.ts'

const asBroken = (problem: Problem): Sighting => ({ problem, level: 'broken' })

/** See the head of this file. */
export class Monitor {
  readonly #deps: MonitorDeps
  readonly #replica: Replica
  readonly #deliveries: Deliveries
  #firstSeen: FirstSeen = new Map()
  /** The reporter's situation in the last round; empty if this peer was not the reporter. */
  #situation = ''
  #hasWaited = false
  #hurriedRounds = 0
  /** Undefined during a round. */
  #timer: Timer | undefined
  #isStopped = false

  constructor(deps: MonitorDeps) {
    this.#deps = deps
    this.#replica = new Replica(deps)
    this.#deliveries = new Deliveries(deps, this.#replica)
  }

  /** Reads the stored history, and starts the rounds. */
  async start(): Promise<void> {
    const { storage, clock } = this.#deps
    const stored = await storage.load().catch((error: unknown) => this.#failed(error))
    if (stored !== undefined) {
      const { history, aliveMs } = stored
      const awayMs = clock.wallMs() - aliveMs
      const incidents = awayMs < downtimeMs ? history.incidents : afterDowntime(history.incidents, aliveMs)
      // The others have forgotten how the incidents in so old a copy ended.
      if (awayMs < historyMs) this.#replica.merge({ ...history, incidents })
      this.#recordDowntime(awayMs)
    }
    this.#schedule()
  }

  /** Ends the rounds, and what is being sent. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#deliveries.stop()
  }

  /** A node's health has changed: the next rounds come sooner. Two, since a new reporter sends nothing in its first. */
  hurry(): void {
    this.#hurriedRounds = 2
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#schedule()
  }

  /** All that this peer and those that it reaches know. */
  async history(): Promise<History> {
    await this.#replica.sync('all')
    return this.#replica.history
  }

  /** How the deliveries to each receiver stand, without asking other peers. */
  deliveries(): History['deliveries'] {
    return this.#replica.history.deliveries
  }

  /** Sends a test message to a receiver. Resolves with the failure, or an empty text. */
  async test(name: string): Promise<string> {
    const receiver = this.#deps.receivers().find((one) => one.name === name)
    return receiver === undefined ? 'this node does not know the receiver' : this.#deliveries.test(receiver)
  }

  /** Answers the monitor of another full peer. */
  async answer(peer: string, question: JsonObject): Promise<object> {
    const answer = await this.#replica.answer(peer, question)
    const wanted = stringIn(question, 'deliverTo')
    const receiver = wanted === '' ? undefined : this.#deps.receivers().find(({ id }) => id === wanted)
    if (receiver !== undefined) this.#deliveries.start(receiver, false)
    return answer
  }

  #schedule(): void {
    if (this.#isStopped) return
    const { clock } = this.#deps
    const pausedMs = clock.bootMs()
    this.#timer = afterPause(clock, this.#hurriedRounds > 0 ? hurriedRoundMs : roundMs, () => {
      this.#timer = undefined
      this.#hurriedRounds = Math.max(0, this.#hurriedRounds - 1)
      // The machine has slept, or the daemon was stopped by a signal.
      this.#recordDowntime(clock.bootMs() - pausedMs)
      void this.#round()
        .catch((error: unknown) => this.#failed(error))
        .finally(() => this.#schedule())
    })
  }

  #failed(error: unknown): undefined {
    reportIfUnexpected({ loop: 'notifications' }, error)
    this.#deps.logger.warn('problems could not be tracked', { error: messageOf(error) })
  }

  #recordDowntime(awayMs: number): void {
    if (awayMs < downtimeMs) return
    const toMs = this.#deps.clock.wallMs()
    const fromMs = Math.round(toMs - Math.min(awayMs, historyMs))
    this.#replica.merge({ incidents: [{ ...newIncident(wasDown(this.#deps.self), fromMs), toMs }] })
  }

  async #round(): Promise<void> {
    const { ownProblems, view, clock } = this.#deps
    const replica = this.#replica
    this.#deps.refreshAddresses?.().catch((error: unknown) => this.#failed(error))
    const own = (await ownProblems().catch((error: unknown) => this.#failed(error))) ?? []
    // The reporter may run an earlier version.
    replica.ownProblems = asRecorded(own, replica.history, clock.wallMs())
    await replica.sync(replica.ownProblems.length > 0 || !view().hasQuorum ? 'all' : 'differing')
    const seen = view()
    if (this.#isReporter(seen)) {
      await this.#report(seen)
    } else {
      this.#firstSeen = new Map()
      this.#situation = ''
      this.#hasWaited = false
    }
    if (!this.#isStopped) await replica.save()
  }

  #isReporter({ hasQuorum, runsControllers, peers }: ClusterView): boolean {
    if (hasQuorum) return runsControllers
    const others = this.#replica.reports().filter(({ name }) => peers.includes(name))
    return !others.some((other) => other.hasQuorum || other.name < this.#deps.self)
  }

  async #look({ hasQuorum, missing, unhealthy: verdicts = [] }: ClusterView): Promise<readonly Sighting[]> {
    const { self, survey, clock } = this.#deps
    if (!hasQuorum) return [asBroken((await this.#deps.lostQuorum?.()) ?? noQuorum(self, missing))]
    const reported = [...this.#replica.ownProblems, ...this.#replica.reports().flatMap(({ problems }) => problems)]
    const ofMachines = [
      ...missing.map((name) => unreachable(self, name)),
      // Not by their Nodes: a single node whose disk hangs cannot write its own.
      ...verdicts.filter(({ name }) => !missing.includes(name)).map(unhealthy),
      // That a dead machine's ports are closed is no problem of its own.
      ...asRecorded(reported, this.#replica.history, clock.wallMs()).filter((problem) => !isAboutAny(problem, missing)),
    ]
    return distinct([...ofMachines.map(asBroken), ...(await survey())])
  }

  async #report(view: ClusterView): Promise<void> {
    const { clock, receivers } = this.#deps
    const { hasQuorum, peers, missing } = view
    const look = { hasQuorum, missing, sightings: await this.#look(view), nowMs: clock.wallMs() }
    const { changed, firstSeen } = track(this.#replica.history, this.#firstSeen, look)
    this.#firstSeen = firstSeen
    if (changed.length > 0) {
      this.#replica.merge({ incidents: changed })
      await this.#replica.sync('differing')
    }
    // After a change, messages wait for one round: the last reporter may still be sending, and the objects may not yet
    // show that a machine is back.
    const situation = JSON.stringify([hasQuorum, peers])
    const waits = situation !== this.#situation && !this.#hasWaited
    this.#situation = situation
    this.#hasWaited = waits
    if (this.#isStopped) return
    for (const receiver of receivers()) if (!waits || receiver.type === 'ping') this.#deliveries.start(receiver, true)
  }
}
