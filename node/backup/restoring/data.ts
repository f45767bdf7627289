// Where the data of a claim is that a backup brings back: in the copy that the backup names, or in a newer one that the
// claim has kept in the bucket. Pure; node/backup/state/finding-data.ts looks.
import { isAhead } from '../../base/ahead.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { assignmentOf, bucketHolder, type Copy, isToBeFilled, placeSecretOf, sourcesOf } from '../../copies/api.ts'

/** What a restore has found for a claim whose data the backup was to have. */
export type Data =
  | {
      readonly copy: Copy
      /** Why it is older than the backup. */
      readonly lack?: string | undefined
      /** The Node that gets the volume; otherwise the claim's Pod decides. */
      readonly node?: string | undefined
    }
  | { readonly missing: string }

/** The id of the volume's key, if the volume kept copies in the bucket of the schedule. */
export function bucketKeyOf(volume: PersistentVolume | undefined): string | undefined {
  const assignment = volume === undefined ? undefined : assignmentOf(volume)
  return assignment?.holders.includes(bucketHolder) === true ? assignment.key : undefined
}

/** The copy in a folder or bucket that a volume, or a placeholder, is still to be filled from. */
export const awaitedCopyOf = (volume: PersistentVolume | undefined): Copy | undefined =>
  volume !== undefined && isToBeFilled(volume)
    ? sourcesOf(volume).find(({ holder }) => placeSecretOf(holder) !== undefined)
    : undefined

/** A copy, and when the place says that it got it. */
export interface Dated {
  readonly copy: Copy
  readonly savedMs: number
}

/**
 * The newest of these copies, the earlier in the list of those that are equally new. For one from the future the
 * place's word counts.
 */
export function newestCopyOf(found: readonly Dated[], nowMs: number): Copy | undefined {
  const madeMs = ({ copy, savedMs }: Dated): number => {
    const atMs = timeMs(copy.at) ?? 0
    return isAhead(atMs, nowMs) ? Math.min(atMs, savedMs) : atMs
  }
  return found.toSorted((a, b) => madeMs(b) - madeMs(a))[0]?.copy
}
