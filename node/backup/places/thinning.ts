// Keeps a place from filling up: the oldest backups of a cluster go, and with them their hold on volumes and images.
import { isAhead } from '../../base/ahead.ts'
import { refusalsMost, unfinishedMs } from '../limits.ts'
import { pruneImages } from './image-lists.ts'
import { type Mark, marksAt, removeMark } from './marks.ts'
import { clusterPrefix, madeMs } from './names.ts'
import type { Place } from './types.ts'

/** What is kept. */
export interface Keeping {
  readonly cluster: string
  readonly count: number
  /** The one that was just made, and read back. */
  readonly newest: string
  /** Kept beyond `count`, because they have data that the newest lacks. */
  readonly needed?: readonly string[]
}

/**
 * The backups that go, the oldest first. Those named by a clock that was ahead go before all others, or no new one
 * would stay. Pure.
 */
export function surplusOf(names: readonly string[], { count, newest, needed = [] }: Keeping): readonly string[] {
  const isFromFuture = (name: string): boolean => isAhead(madeMs(name) ?? 0, madeMs(newest) ?? 0)
  const others = names.filter((name) => name !== newest && madeMs(name) !== undefined).sort()
  const ordered = [...others.filter(isFromFuture), ...others.filter((name) => !isFromFuture(name))]
  return ordered.slice(0, Math.max(0, ordered.length + 1 - count)).filter((name) => !needed.includes(name))
}

/** Marks and lists are written before their backup, so a young one that is missing may still come. Pure. */
function isGone(backup: string, present: readonly string[], removed: readonly string[], { newest }: Keeping): boolean {
  const isYoung = Math.abs((madeMs(newest) ?? 0) - (madeMs(backup) ?? 0)) < unfinishedMs
  return removed.includes(backup) || (!present.includes(backup) && !isYoung)
}

/** The marks that hold nothing any more. Pure. */
export function staleMarks(
  marks: readonly Mark[],
  present: readonly string[],
  removed: readonly string[],
  keeping: Keeping,
): readonly Mark[] {
  const own = marks.filter(({ backup }) => backup.startsWith(clusterPrefix(keeping.cluster)))
  return own.filter(({ backup }) => isGone(backup, present, removed, keeping))
}

/**
 * Removes all but the newest backups; answers which. One that the place will not give up spares no other: the first
 * refusal is thrown at the end.
 */
export async function thinOut(place: Place, keeping: Keeping): Promise<readonly string[]> {
  const present = (await place.list(clusterPrefix(keeping.cluster))).map(({ name }) => name)
  const removed: string[] = []
  const refusals: unknown[] = []
  for (const name of surplusOf(present, keeping)) {
    await place.remove(name).then(
      () => removed.push(name),
      (error: unknown) => refusals.push(error),
    )
    if (refusals.length === refusalsMost) break
  }
  for (const mark of staleMarks(await marksAt(place), present, removed, keeping)) await removeMark(place, mark)
  await pruneImages(place, keeping.cluster, (backup) => isGone(backup, present, removed, keeping))
  if (refusals.length > 0) throw refusals[0]
  return removed
}
