// What the control socket answers about upgrades: whether one may begin, its beginning with a package, how it stands,
// and its end on somebody's wish. Only administrators can begin or end one. Everything that forbids an upgrade is found
// before anything is changed.
import { sizeLevel } from '../../protocol/base/levels.ts'
import { fewMachines } from '../base/many.ts'
import type { Build } from '../platform/build.ts'
import { agreedLevel, levelUnchanged } from '../peer/writes/feature-levels.ts'
import { unchanged, upgradeKey } from '../peer/records.ts'
import type { ControlRoutes } from './control-server.ts'
import { memberStarts } from './errors.ts'
import { noUpgrade, notUpgradable, otherProcessor, packageTooOld, upgradeRuns } from '../upgrade/errors.ts'
import { upgradeCommitMs } from '../upgrade/limits.ts'
import type { Machine } from '../upgrade/machines.ts'
import { fits, otherProcessors } from '../upgrade/plan.ts'
import { type Package, readWish, type Wish, wishWrites } from '../upgrade/records.ts'
import type { Upgrader, UpgraderDeps } from '../upgrade/upgrader.ts'
import { handling } from './handlers.ts'

export type UpgradeRouteParts = Pick<UpgraderDeps, 'store' | 'clock' | 'commit'> & {
  readonly upgrader: Upgrader
  readonly name: string
}

/**
 * Throws what forbids an upgrade to a build, or to any while it is not known; answers who is to get it. Machines with
 * another type of processor keep what they have. Pure.
 */
export function checkUpgrade(
  wish: Wish | undefined,
  machines: readonly Machine[],
  agreed: number,
  build: Build | undefined,
): readonly Machine[] {
  if (wish !== undefined && (!wish.reached || wish.turn !== undefined))
    throw upgradeRuns.make({ version: wish.build.version })
  const named = (which: readonly Machine[]): readonly string[] => which.map(({ name }) => name)
  const silent = machines.filter(({ report }) => report === undefined)
  if (silent.length > 0) throw notUpgradable.make({ peers: named(silent) })
  if (build === undefined) return machines
  if (build.level < agreed) throw packageTooOld.make({ version: build.version, known: build.level, agreed })
  const fitting = machines.filter((machine) => fits(build, machine))
  if (fitting.length === 0) throw otherProcessor.make({ processor: build.processor, peers: named(machines) })
  return fitting.filter(({ report }) => report?.build.id !== build.id)
}

/** The wish for a package, as it begins. `agreed` is the feature level. Pure. */
export function newWish(build: Build, wanted: Package, machines: readonly Machine[], nowMs: number, agreed = 0): Wish {
  return {
    id: `${wanted.hash.slice(0, 12)}-${nowMs}`,
    build,
    package: wanted,
    aim: 'forward',
    reached: false,
    // Whoever is not named here is left alone, by leaders of older builds too.
    from: Object.fromEntries(
      machines.flatMap((machine) =>
        machine.report === undefined || !fits(build, machine) ? [] : [[machine.peer, machine.report.build.id]],
      ),
    ),
    unready: machines.filter(({ state, ready }) => state !== 'alive' || !ready).map(({ peer }) => peer),
    passed: [],
    sinceMs: nowMs,
    ...(agreed >= sizeLevel && machines.length > fewMachines ? { inBatches: true } : {}),
  }
}

/** Routes about upgrades. */
export function upgradeRoutes({ store, clock, commit, upgrader, name }: UpgradeRouteParts): ControlRoutes {
  const check = (build?: Build): readonly Machine[] =>
    checkUpgrade(readWish(store), upgrader.machines(), agreedLevel(store), build)
  const change = async (wish: Wish): Promise<void> => {
    const result = await commit(
      { conditions: [unchanged(store, upgradeKey), levelUnchanged(store)], writes: wishWrites(store, wish) },
      upgradeCommitMs,
    )
    if (result.kind === 'refused') throw upgradeRuns.make({ version: wish.build.version })
  }
  return handling({
    upgradeStatus: () => Promise.resolve({ upgrade: upgrader.status() }),
    checkUpgrade: () => {
      const machines = check()
      const processors = new Set(machines.flatMap(({ report }) => report?.build.processor || []))
      return Promise.resolve({ machines: machines.length, processors: [...processors] })
    },
    upgrade: async ({ stream }) => {
      check()
      const { station } = upgrader
      if (station === undefined) throw memberStarts.make({ name })
      const wanted = await station.keep(stream)
      let isWished = false
      try {
        const build = await station.describe(wanted.hash)
        const others = check(build)
        if (others.length > 0)
          await change(newWish(build, wanted, upgrader.machines(), clock.wallMs(), agreedLevel(store)))
        isWished = others.length > 0
        return {
          version: build.version,
          machines: others.length,
          otherProcessors: otherProcessors(build, upgrader.machines()),
        }
      } finally {
        station.release(wanted.hash)
        if (!isWished) await station.tidy(readWish(store)?.package.hash, false)
      }
    },
    abortUpgrade: async () => {
      const wish = readWish(store)
      if (wish === undefined || wish.reached || wish.aim === 'back') throw noUpgrade.make({})
      await change({ ...wish, why: 'somebody aborted the upgrade' })
    },
  })
}
