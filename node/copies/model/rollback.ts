// The copies that are newer than their volume, because its disk was set back to a snapshot. Retention spares them for a
// while, and the owner is told. rounds/rollback.ts finds them. Pure.
import { timestamp } from '../../base/clock.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { type Copy, repositoriesOf, sourcesOf } from './copies.ts'
import { keyOfRepository } from './names.ts'
import type { Snapshot } from './record.ts'

/** The last copies and the last backup from before a rollback are kept so long after it was noticed. */
export const keptAfterRollbackMs = 30 * 86_400_000

/** The owner's word that a rollback was meant. Its value is when that was noticed, so it covers no later one. */
export const rollbackAccepted = 'shoal.dev/rollback-accepted'

/** Until when retention spares what is from before a rollback, as a timestamp. */
export const keptUntil = (noticedAt: string): string => timestamp((timeMs(noticedAt) ?? 0) + keptAfterRollbackMs)

/** Whether a rollback still counts: it is recent, and `accepted` names neither it nor a later one. */
export function isRollbackOpen(noticedAt: string | undefined, accepted: string | undefined, nowMs: number): boolean {
  const noticedMs = timeMs(noticedAt) ?? 0
  return noticedMs > (timeMs(accepted) ?? 0) && nowMs < noticedMs + keptAfterRollbackMs
}

/** Whether the snapshot is from before a rollback of this volume that still counts. */
export const isSpared = ({ setBackAt }: Snapshot, { metadata }: PersistentVolume, nowMs: number): boolean =>
  isRollbackOpen(setBackAt, metadata.annotations?.[rollbackAccepted], nowMs)

/** The spared copies that a volume has from its predecessor. The instant that it was filled from is no loss. */
export function inheritedSparedCopies(volume: PersistentVolume, nowMs: number): readonly Copy[] {
  const sources = sourcesOf(volume)
  const instantOf = ({ repository, at }: Copy): string => `${keyOfRepository(repository)} ${at}`
  const [filledFrom] = sources.map(instantOf)
  return sources.filter((copy) => instantOf(copy) !== filledFrom && isSpared(copy, volume, nowMs))
}

/** The last copy from before each rollback that counts, the earliest rollback first. */
export function copiesBeforeRollbacks(volume: PersistentVolume, nowMs: number): readonly Copy[] {
  const spared = repositoriesOf(volume).flatMap(({ holder, name, snapshots, damage }) =>
    snapshots
      .filter((snapshot) => isSpared(snapshot, volume, nowMs))
      .map((snapshot) => ({ ...snapshot, holder, repository: name, damage })),
  )
  const isPoor = ({ isPartial, damage }: Copy): number => Number(isPartial === true || damage !== undefined)
  const newestFirst = [...spared.sort((a, b) => b.round - a.round), ...inheritedSparedCopies(volume, nowMs)]
  const bestFirst = newestFirst.sort((a, b) => isPoor(a) - isPoor(b))
  return [...Map.groupBy(bestFirst, ({ setBackAt = '' }) => setBackAt)]
    .sort(([a], [b]) => a.localeCompare(b))
    .flatMap(([, copies]) => copies.slice(0, 1))
}

/** The last copy from before the volume was last set back; undefined if no rollback counts. */
export const copyBeforeRollback = (volume: PersistentVolume, nowMs: number): Copy | undefined =>
  copiesBeforeRollbacks(volume, nowMs).at(-1)

/** So many times are remembered of the copies of a volume, and of the backups of a cluster. */
export const rememberedTimes = 32

/** The times with one more. The latest stay, so that a clock that was set back makes no forgotten one look new. */
export const withTime = (times: readonly string[], time: string): readonly string[] =>
  [...new Set([...times, time])].sort().slice(-rememberedTimes)

/** Whether whoever remembers these times has certainly made nothing at this one. */
export const isUnknownTime = (times: readonly string[], time: string): boolean =>
  !times.includes(time) && withTime(times, time).includes(time)
