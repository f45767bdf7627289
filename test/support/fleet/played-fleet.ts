// Upgrades and turns to reboot of many machines in virtual time: the real upgraders over one agreed state, on machines
// that are played. Followers read only what the member table would give them.
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import type { Transport } from '../../../node/client/types.ts'
import { newWish } from '../../../node/control/upgrade-routes.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { tableRowBytes } from '../../../node/peer/limits.ts'
import { isForGuests, peerKeyOf, putJson, upgradeKey, upgradeReportKeyOf } from '../../../node/peer/records.ts'
import type { StateReader, StoredValue } from '../../../node/store/types.ts'
import type { Machine } from '../../../node/upgrade/machines.ts'
import { OwnReboot } from '../../../node/upgrade/reboots/own-reboot.ts'
import { readReboots, rebootTurnsOf } from '../../../node/upgrade/reboots/records.ts'
import { type Attempt, readShortWish, turnsOf, wishWrites } from '../../../node/upgrade/records.ts'
import type { StationView } from '../../../node/upgrade/station.ts'
import { Upgrader } from '../../../node/upgrade/upgrader.ts'
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../protocol/state/rows.ts'
import { FakeApi } from '../api/fake-api.ts'
import { ManualClock } from '../manual-clock.ts'
import { SingleAgreed } from '../api/single-agreed.ts'

const build = (id: string) => ({ id, version: id, level: sizeLevel, processor: 'x64' })
const wanted = { hash: 'cd'.repeat(32), sizeBytes: 9 }
const stepMs = 10_000
const voters = 3

export class PlayedMachine {
  runs = 'old'
  isOn = true
  hasPackage = false
  /** The new version does not run on it, or it does not come back from a reboot. */
  isBroken = false
  wantsReboot = false
  boots = 0
  attempt: Attempt | undefined
  /** What it is away for until the next step. */
  away: 'upgrade' | 'reboot' | undefined
  upgrader: Upgrader | undefined
  readonly name: string
  /** As long as real ones. */
  readonly peer: string
  readonly votes: boolean
  readonly isHolder: boolean

  constructor(number: number, holders: number) {
    this.name = `m${String(number).padStart(4, '0')}`
    this.peer = this.name.padStart(52, 'Q')
    this.votes = number < voters
    this.isHolder = number < holders
  }
}

/** What a follower has of a state. */
function tableOf(store: StateReader): StateReader {
  const isTold = ({ key, value }: StoredValue): boolean =>
    isForGuests(key) && (key === upgradeKey || value.length <= tableRowBytes)
  const get: StateReader['get'] = (key) => [store.get(key)].find((row) => row !== undefined && isTold(row))
  return new Proxy(store, { get: (_, field: keyof StateReader) => (field === 'get' ? get : store[field].bind(store)) })
}

export class PlayedFleet {
  readonly clock = new ManualClock()
  readonly agreed = new SingleAgreed(this.clock)
  readonly api = new FakeApi({ clock: this.clock })
  readonly machines: readonly PlayedMachine[]
  /** Who went away in each step in which somebody did. */
  readonly batches: (readonly PlayedMachine[])[] = []
  longestWishBytes = 0
  readonly #level: number
  readonly #pods: Pod[] = []

  constructor(count: number, holders: number, level = sizeLevel) {
    this.machines = Array.from({ length: count }, (_, number) => new PlayedMachine(number, holders))
    const rows = this.machines.flatMap(({ peer, name }) => [
      putJson(peerKeyOf(peer), { peer, name }),
      putJson(upgradeReportKeyOf(peer), { build: build('old'), holds: '' }),
    ])
    void this.agreed.commit({ conditions: [], writes: [putJson(featureLevelKey, level), ...rows] })
    this.#level = level
  }

  /** The first machine, or the second while that is away. */
  get leader(): Upgrader {
    const machine = this.#leading()
    if (machine === undefined) throw new Error('no voter is on')
    return this.#upgraderOf(machine)
  }

  /** Gives each of these machines a ready Pod without an owner, all under one budget. */
  guard(machines: readonly PlayedMachine[], disruptionsAllowed: number): void {
    const labels = { app: 'db' }
    const status = { conditions: [{ type: 'Ready', status: 'True' }] }
    this.#pods.push(
      ...machines.map(({ name }): Pod => ({
        metadata: { name, namespace: 'default', labels },
        spec: { nodeName: name, containers: [] },
        status,
      })),
    )
    const budget = {
      metadata: { name: 'db' },
      spec: { selector: { matchLabels: labels } },
      status: { disruptionsAllowed },
    }
    this.api.put('/apis/policy/v1/namespaces/default/poddisruptionbudgets', budget)
  }

  /**
   * As the route does it, with the package on the first machine; then steps until the upgrade is over, or for so many.
   */
  async upgrade(mostSteps = 1_000): Promise<void> {
    for (const machine of this.machines.slice(0, 1)) machine.hasPackage = true
    const wish = newWish(build('new'), wanted, this.leader.machines(), this.clock.wallMs(), this.#level)
    await this.agreed.commit({ conditions: [], writes: wishWrites(this.agreed.store, wish) })
    for (let step = 0; step < mostSteps && readShortWish(this.agreed.store)?.reached !== true; step++) await this.step()
  }

  /** All ask for a reboot; then steps until none does, or for so many. */
  async reboot(mostSteps = 1_000): Promise<void> {
    for (const machine of this.machines) machine.wantsReboot = true
    for (const machine of this.machines) await this.#upgraderOf(machine).look()
    for (let step = 0; step < mostSteps && this.machines.some(({ wantsReboot }) => wantsReboot); step++)
      await this.step()
  }

  /** Who was away comes back, and those look that have something to do. */
  async step(): Promise<void> {
    const { store } = this.agreed
    const returned = this.machines.filter(({ away }) => away !== undefined)
    for (const machine of returned) this.#comeBack(machine)
    const wish = readShortWish(store)
    const turns = new Set([
      ...(wish === undefined ? [] : turnsOf(wish)),
      ...rebootTurnsOf(readReboots(store)).map(({ peer }) => peer),
    ])
    const needsPackage = (machine: PlayedMachine): boolean =>
      wish !== undefined && !machine.hasPackage && (machine.isHolder || wish.inBatches !== true)
    const hasNews = (machine: PlayedMachine): boolean => turns.has(machine.peer) || returned.includes(machine)
    const looking = this.machines.filter((machine) => machine.isOn && (needsPackage(machine) || hasNews(machine)))
    // Twice: one look fetches the package, and the next one finds it.
    for (const machine of [...looking, ...looking])
      if (machine.away === undefined) await this.#upgraderOf(machine).look()
    await this.leader.look()
    const gone = this.machines.filter(({ away }) => away !== undefined)
    if (gone.length > 0) this.batches.push(gone)
    for (const machine of gone) machine.isOn = false
    this.longestWishBytes = Math.max(this.longestWishBytes, store.get(upgradeKey)?.value.length ?? 0)
    this.clock.advance(stepMs)
  }

  #leading(): PlayedMachine | undefined {
    return this.machines.find(({ isOn, votes }) => isOn && votes)
  }

  #comeBack(machine: PlayedMachine): void {
    const { attempt, away, isBroken } = machine
    machine.away = undefined
    machine.upgrader = undefined
    machine.isOn = away === 'upgrade' || !isBroken
    if (away === 'reboot') {
      machine.boots++
      machine.wantsReboot = false
    } else if (attempt !== undefined) {
      const fails = attempt.aim === 'forward' && isBroken
      if (!fails) machine.runs = attempt.aim === 'forward' ? 'new' : 'old'
      machine.attempt = fails ? { ...attempt, outcome: 'undone', reason: 'refused' } : { ...attempt, outcome: 'well' }
    }
  }

  #members(): readonly Omit<Machine, 'report'>[] {
    const leading = this.#leading()
    return this.machines.map((machine) => {
      const { peer, name, votes, isHolder, isOn } = machine
      return { peer, name, votes, isHolder, leads: machine === leading, state: isOn ? 'alive' : 'gone', ready: isOn }
    })
  }

  #station(machine: PlayedMachine): StationView {
    return {
      build: build(machine.runs),
      packageFile: () => (machine.hasPackage ? 'here' : undefined),
      attempt: () => Promise.resolve(machine.attempt),
      keep: () => Promise.resolve(wanted),
      release: () => undefined,
      describe: () => Promise.resolve(build('new')),
      fetch: (_, fetch) => fetch('').then((isHere) => (machine.hasPackage = isHere)),
      begin: ({ id, aim }) => {
        if (aim === 'forward' && !machine.hasPackage) throw new Error(`${machine.name} begins without the package`)
        machine.attempt = { id, aim, outcome: 'begun' }
        machine.away = 'upgrade'
        return Promise.resolve()
      },
      tidy: (needed) => {
        if (needed === undefined) machine.hasPackage = false
        return Promise.resolve()
      },
    }
  }

  #upgraderOf(machine: PlayedMachine): Upgrader {
    const { clock, agreed } = this
    const podsOn = (selector: string): readonly Pod[] =>
      this.#pods.filter(({ spec }) => selector === `spec.nodeName=${spec?.nodeName}`)
    const transport: Transport = {
      watch: this.api.watch.bind(this.api),
      send: (request) => {
        const selector = request.query?.['fieldSelector']
        return selector === undefined
          ? this.api.send(request)
          : Promise.resolve({ metadata: {}, items: podsOn(selector) })
      },
    }
    const reboot = (): Promise<undefined> => {
      machine.away = 'reboot'
      return Promise.resolve(undefined)
    }
    const system = { bootId: `${machine.name} ${machine.boots}`, wantsReboot: () => machine.wantsReboot, reboot }
    machine.upgrader ??= new Upgrader({
      store: machine.isHolder ? agreed.store : tableOf(agreed.store),
      isPartial: !machine.isHolder,
      clock,
      logger: silentLogger,
      self: machine.peer,
      commit: (transaction) => agreed.commit(transaction),
      members: () => this.#members(),
      station: () => Promise.resolve(this.#station(machine)),
      fetch: (_, holders) =>
        Promise.resolve(
          this.machines.some(({ name, isOn, hasPackage }) => isOn && hasPackage && holders.includes(name)),
        ),
      ownReboot: new OwnReboot({ clock, logger: silentLogger, system }, []),
      client: createClient(transport),
    })
    return machine.upgrader
  }
}
