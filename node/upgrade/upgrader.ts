// A peer's part in an upgrade: it says what its machine runs, fetches the package, changes its machine when its turn
// has come, and, while it leads, has the next step agreed. All of it is done by looks at the agreed wish, so whoever
// dies or starts meanwhile goes on from there. Turns to reboot (reboots/) go by the same looks and reports, so that the
// two never take a machine each.
import { isDeepStrictEqual } from 'node:util'
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Condition } from '../../protocol/message/transaction.ts'
import { every, type Timer } from '../base/clock.ts'
import type { UpgradeStatus } from '../base/control.ts'
import type { Startable } from '../base/lifecycle.ts'
import { fewMachines } from '../base/many.ts'
import type { Client } from '../client/client.ts'
import { noAgreement } from '../peer/errors.ts'
import {
  parseObject,
  peerKeyOf,
  peersPrefix,
  putJson,
  unchanged,
  upgradeKey,
  upgradeReportKeyOf,
} from '../peer/records.ts'
import { looksWithoutWish, upgradeCommitMs, upgradeLookMs } from './limits.ts'
import type { Machine } from './machines.ts'
import { otherProcessors, owes, planUpgrade, standing } from './plan.ts'
import type { OwnReboot } from './reboots/own-reboot.ts'
import { isOverdue } from './reboots/plan.ts'
import { readOwnTurn, readReboots, rebootsKey, rebootTurnsOf, requestRecord } from './reboots/records.ts'
import {
  type Attempt,
  readReports,
  readShortWish,
  readWish,
  type Report,
  reportRecord,
  turnsOf,
  type Wish,
  wishWrites,
  withTurns,
} from './records.ts'
import type { StationView } from './station.ts'
import type { UpgradeGround } from './types.ts'

export interface UpgraderDeps extends UpgradeGround {
  readonly self: PeerId
  /**
   * The state here is a part of that of the others, as on a witness and a guest: its versions are its own, and no
   * condition of the others.
   */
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
      if (this.#busy || (this.#looks++ % looksWithoutWish !== 0 && this.#isQuiet())) return
      this.#busy = true
      this.look()
        .catch((error: unknown) => this.#failed(error))
        .finally(() => {
          this.#busy = false
        })
    })
    return Promise.resolve()
  }

  /**
   * Without a wish only somebody at this machine could change anything. A wish stays for ever, and a look at a large
   * cluster is dear.
   */
  #isQuiet(): boolean {
    const { store } = this.#deps
    const wish = readShortWish(store)
    // The cluster may have grown since the wish.
    const isLarge = wish?.inBatches === true || store.count(peersPrefix) > fewMachines
    const isAtRest = wish === undefined || (isLarge && wish.reached && wish.turn === undefined)
    const { turn, isSeveral } = readReboots(store)
    return isAtRest && (turn === undefined || isSeveral === true)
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
    // One that does not come back holds no upgrade up: that may be what mends it.
    const turns = rebootTurnsOf(readReboots(this.#deps.store)).filter(
      (turn) => !isOverdue(turn, this.#deps.clock.wallMs()),
    )
    const rebooting = new Set(turns.map(({ peer }) => peer))
    return this.#deps
      .members()
      .map((member) => ({ ...member, reboots: rebooting.has(member.peer), report: reports.get(member.peer) }))
  }

  /** The upgrade that was wished last, for people. */
  status(): UpgradeStatus | undefined {
    const wish = readWish(this.#deps.store)
    if (wish === undefined) return undefined
    const machines = this.machines()
    const step = planUpgrade(wish, machines, this.#deps.clock.wallMs())
    const over = wish.reached && wish.turn === undefined
    return {
      id: wish.id,
      version: wish.build.version,
      aim: wish.aim,
      over,
      ...(wish.why === undefined ? {} : { why: wish.why }),
      ...(step.kind === 'wait' && !over ? { waitsFor: step.for } : {}),
      machines: machines.map((machine) => {
        const { text, failed, isOff } = standing(wish, machine)
        return { name: machine.name, standing: text, failed, isOff }
      }),
      otherProcessors: wish.aim === 'forward' ? otherProcessors(wish.build, machines) : [],
    }
  }

  /** One look: does what is due now. */
  async look(): Promise<void> {
    this.#station ??= await this.#deps.station()
    const wish = readWish(this.#deps.store)
    if (this.#station !== undefined) await this.#attend(this.#station, wish)
    if (this.#deps.isPartial || !this.#deps.members().some(({ peer, leads }) => leads && peer === this.#deps.self))
      return
    await this.#lead()
    await this.#conductReboots()
  }

  /** Sees to this machine. */
  async #attend(station: StationView, wish: Wish | undefined): Promise<void> {
    const attempt = await station.attempt()
    const holds = wish !== undefined && station.packageFile(wish.package.hash) !== undefined ? wish.package.hash : ''
    // As it will be read, or it would be said again and again.
    const reboot = requestRecord(await this.#deps.ownReboot?.attend(readOwnTurn(this.#deps.store, this.#deps.self)))
    const report: Report = {
      build: station.build,
      holds,
      ...(attempt === undefined ? {} : { attempt }),
      ...(reboot === undefined ? {} : { reboot }),
    }
    if (wish === undefined || attempt?.outcome === 'begun') return void (await this.#say(report))
    const { id, aim, build } = wish
    if (turnsOf(wish).includes(this.#deps.self) && (attempt?.id !== id || attempt.aim !== aim)) {
      if (wish.inBatches === true && aim === 'forward' && holds === '') {
        this.#fetch(station, wish, this.#sources(wish))
        return void (await this.#say(report))
      }
      // Said first: a machine that was never heard to begin has not changed.
      if (
        !(await this.#say(
          { ...report, attempt: { id, aim, outcome: 'begun' } },
          this.#deps.isPartial ? [] : [unchanged(this.#deps.store, upgradeKey)],
        ))
      )
        return
      // From then on nobody ends the turn unheard; it may have ended before.
      const now = readShortWish(this.#deps.store)
      if (now?.id !== id || now.aim !== aim || !turnsOf(now).includes(this.#deps.self)) return
      this.#deps.logger.warn('this machine changes its version; the daemon ends for that', {
        aim,
        version: build.version,
      })
      return station.begin(wish)
    }
    if (wish.inBatches === true && this.#deps.isPartial) await this.#tidyAlone(station, wish, attempt)
    else await this.#keepPackage(station, wish, holds !== '')
    await this.#say(report)
  }

  /** Has the others know this of the machine; false if a condition did not hold any more. */
  async #say(report: Report, conditions: readonly Condition[] = []): Promise<boolean> {
    const { store, self, commit } = this.#deps
    const key = upgradeReportKeyOf(self)
    const said = reportRecord(parseObject(store.get(key)?.value))
    if (isDeepStrictEqual(said, report)) return true
    const result = await commit(
      {
        conditions: [...conditions, { kind: 'present', key: peerKeyOf(self), live: false }],
        writes: [putJson(key, report)],
      },
      upgradeCommitMs,
    )
    return result.kind === 'applied'
  }

  /**
   * The package is fetched if this machine needs it, and stays while any member has yet to get it. The version before
   * stays while this machine may have to return to it.
   */
  async #keepPackage(station: StationView, wish: Wish, isHere: boolean): Promise<void> {
    const { self } = this.#deps
    const owing = this.machines().filter((machine) => owes(wish, machine))
    const isOwed = owing.some(({ peer }) => peer === self)
    const isForward = wish.aim === 'forward'
    await this.#tidy(
      station,
      wish,
      isForward && (!wish.reached || owing.length > 0),
      wish.reached && !turnsOf(wish).includes(self) && !isOwed,
    )
    if (isForward && isOwed && !isHere) this.#fetch(station, wish, this.#sources(wish))
  }

  /** The same on a machine that does not know how the others stand: it has the package during its turn only. */
  #tidyAlone(station: StationView, wish: Wish, attempt: Attempt | undefined): Promise<void> {
    const hasTurn = turnsOf(wish).includes(this.#deps.self)
    const mayGoBack =
      wish.aim === 'back' && station.build.id === wish.build.id && (attempt?.id !== wish.id || attempt.aim !== 'back')
    return this.#tidy(station, wish, hasTurn, wish.reached && !hasTurn && !mayGoBack)
  }

  /** The names of those that can be asked for the package. */
  #sources(wish: Wish): readonly string[] {
    const having = this.machines().filter(
      ({ report, isHolder }) => report?.holds === wish.package.hash && (wish.inBatches !== true || isHolder === true),
    )
    return having.map(({ name }) => name)
  }

  /** Has the package brought here. */
  #fetch(station: StationView, wish: Wish, holders: readonly string[]): void {
    if (this.#fetching !== undefined || holders.length === 0) return
    this.#fetching = station
      .fetch(wish.package, (file) => this.#deps.fetch(wish.package.hash, holders, file))
      .then((isHere) =>
        this.#deps.logger.info('a package of Shoal was asked of other peers', { version: wish.build.version, isHere }),
      )
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#fetching = undefined
      })
  }

  async #tidy(station: StationView, wish: Wish, isNeeded: boolean, isOver: boolean): Promise<void> {
    const needed = isNeeded ? wish.package.hash : undefined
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
    const machines = this.machines()
    const step = planUpgrade(wish, machines, clock.wallMs())
    if (step.kind === 'wait') return
    // Whoever has the turn may just have said that it begins.
    const conditions = [upgradeKey, rebootsKey, ...turnsOf(wish).map(upgradeReportKeyOf)].map((key) =>
      unchanged(store, key),
    )
    const next = step.wish.alongside === undefined ? step.wish : await this.#withinBudgets(step.wish, machines)
    const result = await commit({ conditions, writes: wishWrites(store, next) }, upgradeCommitMs)
    const { turn, alongside, aim, reached, why } = next
    logger.info('an upgrade went on', {
      version: wish.build.version,
      aim,
      turn,
      alongside: alongside?.length,
      reached,
      why,
      outcome: result.kind,
    })
  }

  /**
   * The wish without the turns that disruption budgets forbid. An upgrade may be what mends an API that does not
   * answer: then one goes alone.
   */
  async #withinBudgets(wish: Wish, machines: readonly Machine[]): Promise<Wish> {
    const { client, logger } = this.#deps
    const batch = turnsOf(wish).flatMap((turn) => machines.find(({ peer }) => peer === turn) ?? [])
    const alone = batch.slice(0, 1)
    const { withinBudgets } = await import('./budget-reading.ts')
    const allowed =
      client === undefined
        ? alone
        : await withinBudgets(client, batch).catch((error: unknown) => {
            logger.warn('disruption budgets could not be read, so one machine is upgraded alone', { error })
            return alone
          })
    return withTurns(
      wish,
      allowed.map(({ peer }) => peer),
    )
  }

  /**
   * While nobody has the turn it is enough to look seldom: a window may be days away. In a large cluster each step is a
   * long write.
   */
  async #conductReboots(): Promise<void> {
    const { store, clock, client } = this.#deps
    const { turn, notes, isSeveral } = readReboots(store)
    const isSeldom = turn === undefined || isSeveral === true
    if (
      client === undefined ||
      (isSeldom && clock.bootMs() - this.#conductedMs < (looksWithoutWish - 1) * upgradeLookMs)
    )
      return
    this.#conductedMs = clock.bootMs()
    const isAsked = this.machines().some(({ report }) => report?.reboot !== undefined)
    if (!isAsked && Object.keys(notes).length === 0) return
    const { conductReboots } = await import('./reboots/conductor.ts')
    await conductReboots(this.#deps, client, () => this.machines())
  }

  #failed(error: unknown): void {
    // The next look tries again.
    if (noAgreement.is(error))
      this.#deps.logger.debug('an upgrade waits for agreement', { reason: error.details.reason })
    else this.#deps.logger.error('a step of an upgrade failed', { error })
  }
}
