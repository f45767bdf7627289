// A volume's mark says which copies were taken from it. It lies on the volume's disk, so it goes back in time with the
// data, and then disagrees with the record or with what holders have.
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { timestamp } from '../../base/clock.ts'
import { keep } from '../../kubelet/kept-file.ts'
import { hasFolder } from '../../kubelet/volumes/kept/notes.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { expecting, ifMissing } from '../../platform/failures.ts'
import { jsonIn } from '../model/stored.ts'
import { isUnknownTime, rememberedTimes, withTime } from '../model/rollback.ts'

export interface Mark {
  /** The id of the volume's key. Each key counts its own rounds. */
  readonly key: string
  /** The last round that took an instant. */
  readonly round: number
  /** The latest instants, as timestamps. */
  readonly times: readonly string[]
  /** The instants before and after each of the daemon's latest restarts. They outlast `times`. */
  readonly gaps?: readonly Gap[]
}

/** No copy was taken of this disk between these two instants. */
interface Gap {
  readonly from: string
  readonly to: string
}

/** The mark with one more instant. `isFirst`: since the daemon has started. */
export function withInstant(mark: Mark, round: number, at: string, isFirst: boolean): Mark {
  const from = mark.times.length === 0 ? timestamp(0) : mark.times.findLast((time) => time < at)
  // A clock that was corrected may put an instant into a gap.
  const earlier = (mark.gaps ?? []).filter((gap) => !isWithin(gap, at))
  const gaps = isFirst && from !== undefined ? [...earlier, { from, to: at }] : earlier
  return { ...mark, round, times: withTime(mark.times, at), gaps: gaps.slice(-rememberedTimes) }
}

/** If no copy of this disk was taken at that time: the last instant before it, or '' if there is none. */
export function lastInstantBefore({ times, gaps = [] }: Mark, foreign: string): string | undefined {
  if (isUnknownTime(times, foreign)) return times.findLast((time) => time < foreign) ?? ''
  return gaps.find((gap) => isWithin(gap, foreign))?.from
}

const isWithin = ({ from, to }: Gap, time: string): boolean => from < time && time < to

/** No volume has a name that begins with a dot. */
const marksFolder = (volumesDirectory: string): string => join(volumesDirectory, '.copied')

/** Undefined for a volume without a folder: it has no data here, or its disk is not mounted. */
export async function readMark(volumesDirectory: string, volume: string, key: string): Promise<Mark | undefined> {
  if (!(await hasFolder(volumesDirectory, volume))) return undefined
  const mark = jsonIn(await readFile(join(marksFolder(volumesDirectory), volume), 'utf8').catch(ifMissing('')))
  if (stringIn(mark, 'key') !== key) return { key, round: 0, times: [] }
  const gaps = objectsIn(mark, 'gaps').map((gap) => ({ from: stringIn(gap, 'from'), to: stringIn(gap, 'to') }))
  return { key, round: numberIn(mark, 'round') ?? 0, times: stringsIn(mark, 'times'), gaps }
}

/** Answers whether the mark is on disk. A disk that takes nothing must not keep its volume from being copied. */
export const writeMark = (volumesDirectory: string, volume: string, mark: Mark): Promise<boolean> =>
  keep(join(marksFolder(volumesDirectory), volume), { version: 1, ...mark }).then(
    () => true,
    expecting(['ENOSPC', 'EDQUOT', 'EROFS', 'EIO'], false),
  )

/** Removes the marks of folders that are gone. A deleted volume keeps its mark while `shoal undo` can bring it back. */
export async function removeStaleMarks(volumesDirectory: string): Promise<void> {
  for (const volume of await readdir(marksFolder(volumesDirectory)).catch(ifMissing([]))) {
    if (!(await hasFolder(volumesDirectory, volume))) await rm(join(marksFolder(volumesDirectory), volume))
  }
}
