// A peer's part in an upgrade: it says what its machine runs, fetches the package, changes its machine when its turn has come, and, while
// it leads, has the next step agreed. All of it is done by looks at the agreed wish, so whoever dies or starts meanwhile goes on from there.
// Turns to reboot (reboots/) go by the same looks and reports, so that the two never take a machine each.
import { isDeepStrictEqual } from 'node:util'
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Condition, Transaction } from '../../protocol/message/transaction.ts'
import { every, type Timer } from '../base/clock.ts'
import type { UpgradeStatus } from '../base/control.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Client } from '../client/client.ts'
import { noAgreement } from '../peer/errors.ts'
import { parseObject, peerKeyOf, putJson, unchanged, upgradeKey, upgradeReportKeyOf } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { looksWithoutWish, upgradeCommitMs, upgradeLookMs } from './limits.ts'
import { type Machine, otherProcessors, owes, planUpgrade, standing } from './plan.ts'
import type { OwnReboot } from './reboots/own-reboot.ts'
import { isOverdue } from './reboots/plan.ts'
import { readReboots, rebootsKey, requestRecord } from './reboots/records.ts'
import { readReports, readWish, type Report, reportRecord, type Wish } from './records.ts'
import type { StationView } from './station.ts'
import type { UpgradeGround } from './types.ts'

export interface UpgraderDeps extends UpgradeGround {
  readonly self: PeerId
  /** The state here is a part of that of the others, as on a witness and a guest: its versions are its own, and no condition of the others. */
  readonly isPartial: boolean
  /** The members as this peer sees them. */
  readonly members: () => readonly Omit<Machine, 'report'>[]
  /** This machine, if Shoal is installed on it. */
  readonly station: () => Promise<StationView | undefined>
  /** Writes the package of this hash into a file; false when none of these members gave it. */
  readonly fetch: (hash: string, holders: readonly string[], file: string) => Promise<boolean>
  /** Where people want this machine to reboot by itself. */
  readonly ownReboot?: Pick<OwnReboot, 'attend'> | undefined
  /** With all rights; a peer that may lead turns to reboot has one. */
  readonly client?: Client | undefined
}

export class Upgrader implements Startable {
  readonly #deps: UpgraderDeps
  #station: StationView | undefined
  #timer: Timer | undefined
  #busy = false
  #looks = 0
  #conductedMs = -Infinity
  #fetching: Promise<void> | undefined
  /** What was tidied up for last. */
  #tidied = ''

  constructor(deps: UpgraderDeps) {
    this.#deps = deps
  }

  /** Reads what is installed here later: nobody waits for it. */
  start(): Promise<void> {
    this.#timer = every(this.#deps.clock, upgradeLookMs, () => {
      // Without a wish only somebody at this machine could change anything.
      const { store } = this.#deps
      const isQuiet = readWish(store) === undefined && readReboots(store).turn === undefined
      if (this.#busy || (this.#looks++ % looksWithoutWish !== 0 && isQuiet)) return
      this.#busy = true
      this.look().catch((error: unknown) => this.#failed(error)).finally(() => { this.#busy = false })
    })
    return Promise.resolve()
  }

  /** What it is at goes on from the agreed wish, here or elsewhere: nobody waits for it. */
  stop(): Promise<void> {
    this.#timer?.cancel()
    return Promise.resolve()
  }

  /** This machine, if Shoal is installed on it, and once that is known. */
  get station(): StationView | undefined {
    return this.#station
  }

  /** The members with what they say of themselves. */
  machines(): readonly Machine[] {
    const reports = readReports(this.#deps.store)
    const { turn } = readReboots(this.#deps.store)
    // One that does not come back holds no upgrade up: that may be what mends it.
    const rebooting = turn === undefined || isOverdue(turn, this.#deps.clock.wallMs()) ? undefined : turn.peer
    return this.#deps.members().map((member) => ({ ...member, reboots: member.peer === rebooting, report: reports.get(member.peer) }))
  }

  /** The upgrade that was wished last, for people. */
  status(): UpgradeStatus | undefined {
    const wish = readWish(this.#deps.store)
    if (wish === undefined) return undefined
    const machines = this.machines()
    const step = planUpgrade(wish, machines, this.#deps.clock.wallMs())
    const over = wish.reached && wish.turn === undefined
    return {
      id: wish.id, version: wish.build.version, aim: wish.aim, over,
      ...(wish.why === undefined ? {} : { why: wish.why }),
      ...(step.kind === 'wait' && !over ? { waitsFor: step.for } : {}),
      machines: machines.map((machine) => {
        const { text, failed } = standing(wish, machine)
        return { name: machine.name, standing: text, failed }
      }),
      otherProcessors: wish.aim === 'forward' ? otherProcessors(wish.build, machines) : [],
    }
  }

  /** One look: does what is due now. */
  async look(): Promise<void> {
    this.#station ??= await this.#deps.station()
    const wish = readWish(this.#deps.store)
    if (this.#station !== undefined) await this.#attend(this.#station, wish)
    if (!this.#deps.members().some(({ peer, leads }) => leads && peer === this.#deps.self)) return
    await this.#lead()
    await this.#conductReboots()
  }

  /** Sees to this machine. */
  async #attend(station: StationView, wish: Wish | undefined): Promise<void> {
    const attempt = await station.attempt()
    const holds = wish !== undefined && station.packageFile(wish.package.hash) !== undefined ? wish.package.hash : ''
    const { turn } = readReboots(this.#deps.store)
    // As it will be read, or it would be said again and again.
    const reboot = requestRecord(await this.#deps.ownReboot?.attend(turn?.peer === this.#deps.self ? turn : undefined))
    const report: Report = { build: station.build, holds, ...(attempt === undefined ? {} : { attempt }), ...(reboot === undefined ? {} : { reboot }) }
    if (wish === undefined || attempt?.outcome === 'begun') return void await this.#say(report)
    const { id, aim, build } = wish
    if (wish.turn === this.#deps.self && (attempt?.id !== id || attempt.aim !== aim)) {
      // Said first: a machine that was never heard to begin has not changed.
      if (!await this.#say({ ...report, attempt: { id, aim, outcome: 'begun' } }, this.#deps.isPartial ? [] : [unchanged(this.#deps.store, upgradeKey)])) return
      // From then on nobody ends the turn unheard; it may have ended before.
      const now = readWish(this.#deps.store)
      if (now?.turn !== this.#deps.self || now.id !== id || now.aim !== aim) return
      this.#deps.logger.warn('this machine changes its version; the daemon ends for that', { aim, version: build.version })
      return station.begin(wish)
    }
    const machines = this.machines()
    await this.#tidy(station, wish, machines)
    this.#fetch(station, wish, machines)
    await this.#say(report)
  }

  /** Has the others know this of the machine; false if a condition did not hold any more. */
  async #say(report: Report, conditions: readonly Condition[] = []): Promise<boolean> {
    const { store, self, commit } = this.#deps
    const key = upgradeReportKeyOf(self)
    const said = reportRecord(parseObject(store.get(key)?.value))
    if (isDeepStrictEqual(said, report)) return true
    const result = await commit({ conditions: [...conditions, { kind: 'present', key: peerKeyOf(self), live: false }], writes: [putJson(key, report)] }, upgradeCommitMs)
    return result.kind === 'applied'
  }

  /** Has the package brought here while this machine needs it. */
  #fetch(station: StationView, wish: Wish, machines: readonly Machine[]): void {
    const own = machines.find(({ peer }) => peer === this.#deps.self)
    if (this.#fetching !== undefined || own === undefined || wish.aim === 'back' || !owes(wish, own) || station.packageFile(wish.package.hash) !== undefined) return
    const holders = machines.filter(({ report }) => report?.holds === wish.package.hash).map(({ name }) => name)
    if (holders.length === 0) return
    this.#fetching = station.fetch(wish.package, (file) => this.#deps.fetch(wish.package.hash, holders, file))
      .then((isHere) => this.#deps.logger.info('a package of Shoal was asked of other peers', { version: wish.build.version, isHere }))
      .catch((error: unknown) => this.#failed(error))
      .finally(() => { this.#fetching = undefined })
  }

  /** The package stays while any member has yet to get it, the version before while this machine may have to return to it. */
  async #tidy(station: StationView, wish: Wish, machines: readonly Machine[]): Promise<void> {
    const isOwed = (machine: Machine): boolean => owes(wish, machine)
    const needed = wish.aim === 'forward' && (!wish.reached || machines.some(isOwed)) ? wish.package.hash : undefined
    const isOver = wish.reached && wish.turn !== this.#deps.self && !machines.some((machine) => machine.peer === this.#deps.self && isOwed(machine))
    const state = `${wish.id} ${needed ?? ''} ${isOver}`
    if (state === this.#tidied) return
    await station.tidy(needed, isOver)
    this.#tidied = state
  }

  /** Has the next step agreed. */
  async #lead(): Promise<void> {
    const { store, clock, commit, logger } = this.#deps
    const wish = readWish(store)
    if (wish === undefined) return
    const step = planUpgrade(wish, this.machines(), clock.wallMs())
    if (step.kind === 'wait') return
    const { turn, aim, reached, why } = step.wish
    // Whoever has the turn may just have said that it begins.
    const conditions = [upgradeKey, rebootsKey, ...(wish.turn === undefined ? [] : [upgradeReportKeyOf(wish.turn)])].map((key) => unchanged(store, key))
    const result = await commit({ conditions, writes: [putWish(store, step.wish)] }, upgradeCommitMs)
    logger.info('an upgrade went on', { version: wish.build.version, aim, turn, reached, why, outcome: result.kind })
  }

  /** While nobody has the turn it is enough to look seldom: a window may be days away. */
  async #conductReboots(): Promise<void> {
    const { store, clock, client } = this.#deps
    const { turn, notes } = readReboots(store)
    if (client === undefined || (turn === undefined && clock.bootMs() - this.#conductedMs < (looksWithoutWish - 1) * upgradeLookMs)) return
    this.#conductedMs = clock.bootMs()
    const isAsked = this.machines().some(({ report }) => report?.reboot !== undefined)
    if (!isAsked && Object.keys(notes).length === 0) return
    const { conductReboots } = await import('./reboots/conductor.ts')
    await conductReboots(this.#deps, client, () => this.machines())
  }

  #failed(error: unknown): void {
    // The next look tries again.
    if (noAgreement.is(error)) this.#deps.logger.debug('an upgrade waits for agreement', { reason: error.details.reason })
    else this.#deps.logger.error('a step of an upgrade failed', { error })
  }
}

/** A wish as it is stored: a newer build may have put more into it than this one reads. */
export const putWish = (store: StateReader, wish: Wish): Transaction['writes'][number] =>
  putJson(upgradeKey, { ...parseObject(store.get(upgradeKey)?.value), turn: undefined, why: undefined, ...wish })
