// Feature levels: what kinds, fields and transactions the cluster may use while its peers run different versions. Each peer
// announces the highest level that it knows; when all members know more than is agreed, and no upgrade is under way, the leader has it
// raised. A level never falls. A transaction that needs one carries it as a condition, and a peer that does not know the agreed one does not run.
// So a newer build announces its level only after it has run for a while: if it does not, its machine returns to the one before.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Condition, Transaction, TransactionResult, Write } from '../../../protocol/message/transaction.ts'
import { featureLevelKey } from '../../../protocol/state/rows.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { newestRelease, type Release, releaseAt, speaks } from '../../base/releases.ts'
import { auditSetting, authenticationSetting, settingKey } from '../../objects/team/settings.ts'
import type { StateReader } from '../../store/types.ts'
import { featureLevelUnknown, noAgreement } from '../errors.ts'
import { levelSettleMs, levelTimeoutMs } from '../limits.ts'
import { isUpgrading, levelKeyOf, levelsPrefix, parseNumber, peerKeyOf, peersPrefix, putJson, unchanged } from '../records.ts'

export interface FeatureLevelsDeps {
  readonly store: StateReader
  readonly clock: Clock
  readonly logger: Logger
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
}

/** The level to agree on, or undefined while the agreed one stays. `announced` has no row for members that never said. Pure. */
export function planLevel(agreed: number, members: readonly PeerId[], announced: ReadonlyMap<PeerId, number>): number | undefined {
  if (members.length === 0) return undefined
  const common = Math.min(...members.map((peer) => announced.get(peer) ?? 0))
  return common > agreed ? common : undefined
}

/** The agreed level of a state; 0 before the first was agreed. */
export function agreedLevel(store: StateReader): number {
  return parseNumber(store.get(featureLevelKey)?.value) ?? 0
}

/** Answers which release of Kubernetes the cluster speaks. Every request asks; levels never fall, so the newest is not looked up again. */
export function agreedRelease(store: StateReader): () => Release {
  let release: Release | undefined
  return () => (release === newestRelease ? release : release = releaseAt(agreedLevel(store)))
}

/** Holds against a change of the agreed level: what was decided by it is refused when it was raised meanwhile. */
export const levelUnchanged = (store: StateReader): Condition => unchanged(store, featureLevelKey)

/**
 * The keys of the settings that begin to count when the level rises from `agreed` to `level`. Earlier releases have not guarded these
 * ConfigMaps, so whoever has left one there would become an administrator by it.
 */
function unguardedKeys(agreed: number, level: number): readonly string[] {
  const hasSettings = (at: number): boolean => speaks({ release: releaseAt(at) }, '1.36')
  return hasSettings(level) && !hasSettings(agreed) ? [authenticationSetting, auditSetting].map(({ name }) => settingKey(name)) : []
}

export class FeatureLevels {
  readonly #deps: FeatureLevelsDeps
  readonly #self: PeerId
  /** The highest level of this build. */
  readonly known: number
  #busy = false
  /** The state at this index left nothing to do. */
  #restsAtIndex: number | undefined
  /** Since when this daemon has run with all its parts. */
  #loadedMs: number | undefined
  #mayRollBack = (): boolean => false

  constructor(deps: FeatureLevelsDeps, self: PeerId, known: number) {
    this.#deps = deps
    this.#self = self
    this.known = known
  }

  /** Throws SHOAL_FEATURE_LEVEL_UNKNOWN when the cluster uses what this build does not know. */
  check(): void {
    const agreed = agreedLevel(this.#deps.store)
    if (agreed > this.known) throw featureLevelUnknown.make({ agreed, known: this.known })
  }

  /** The daemon runs with all its parts. */
  loaded(): void {
    this.#loadedMs = this.#deps.clock.bootMs()
  }

  /** The wait before a higher level is announced begins anew while `mayRollBack` is true. */
  holdWhile(mayRollBack: () => boolean): void {
    this.#mayRollBack = mayRollBack
  }

  /** Announces this peer's level, and raises the agreed one when this peer leads and all are ready. */
  async tick(leads: boolean): Promise<void> {
    if (this.#busy || this.#deps.store.appliedIndex() === this.#restsAtIndex) return
    if (this.#isSettled()) {
      this.#restsAtIndex = this.#deps.store.appliedIndex()
      return
    }
    this.#busy = true
    try {
      await this.#announce()
      if (leads) await this.#raise()
    } catch (error) {
      // The next beat tries again.
      if (!noAgreement.is(error)) throw error
      this.#deps.logger.debug('a feature level was not agreed yet', { reason: error.details.reason })
    } finally {
      this.#busy = false
    }
  }

  /** This peer has said its level, and the agreed one can be no higher while it is a member. */
  #isSettled(): boolean {
    const { store } = this.#deps
    return agreedLevel(store) === this.known && parseNumber(store.get(levelKeyOf(this.#self))?.value) === this.known
  }

  async #announce(): Promise<void> {
    const { store, clock, commit } = this.#deps
    const key = levelKeyOf(this.#self)
    const member = peerKeyOf(this.#self)
    const said = parseNumber(store.get(key)?.value)
    if (store.get(member) === undefined || said === this.known) return
    // One that has said nothing yet is new here, and has no build to return to.
    const mayGoBack = said !== undefined && said < this.known
    if (this.#loadedMs !== undefined && this.#mayRollBack()) this.#loadedMs = clock.bootMs()
    if (mayGoBack && (this.#loadedMs === undefined || clock.bootMs() - this.#loadedMs < levelSettleMs)) return
    await commit({ conditions: [{ kind: 'present', key: member, live: false }], writes: [putJson(key, this.known)] }, levelTimeoutMs)
  }

  async #raise(): Promise<void> {
    const { store, commit, logger } = this.#deps
    // A level never falls: a peer whose new build fails could not go back to its old one.
    if (isUpgrading(store)) return
    const members = store.range(peersPrefix).items.map((item) => item.key.slice(peersPrefix.length))
    const rows = store.range(levelsPrefix).items
    const announced = new Map(rows.map((row) => [row.key.slice(levelsPrefix.length), parseNumber(row.value) ?? 0]))
    const level = planLevel(agreedLevel(store), members, announced)
    if (level === undefined) return
    // They need no condition, which a witness could not check: all peers refuse to make one by now.
    const deleted = unguardedKeys(agreedLevel(store), level).filter((key) => store.get(key) !== undefined)
    // Nobody may have joined since, and nobody may have come back as an older build.
    const result = await commit({
      conditions: [
        levelUnchanged(store),
        { kind: 'limit', prefix: peersPrefix, limit: members.length },
        ...rows.map((row): Condition => ({ kind: 'version', key: row.key, version: row.revision })),
      ],
      writes: [putJson(featureLevelKey, level), ...deleted.map((key): Write => ({ kind: 'delete', key }))],
    }, levelTimeoutMs)
    if (result.kind === 'applied' && deleted.length > 0) logger.warn('ConfigMaps of an earlier release had the names of settings, and were deleted', { keys: deleted })
    logger.info('the feature level was raised', { featureLevel: level, outcome: result.kind })
  }
}
