// Which repositories a guest may use: those of the volumes that lie on it, at the holders that the cluster has named,
// and up to a size. It goes by what the controllers have written, never by the record, which the guest writes itself.
// Pure.
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { quantity, quantityUnits } from '../../objects/quantity.ts'
import { isToBeFilled } from '../../objects/volumes/replacement.ts'
import { assignmentOf, receiversOf } from '../model/assignment.ts'
import { sourcesOf } from '../model/copies.ts'
import { keyOfRepository } from '../model/names.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { guestExtraBytes, guestSizeFactor } from '../limits.ts'

/** What a guest may do with a repository. `mostBytes` is for all repositories of the volume at that holder. */
export type GuestRight = { readonly may: 'nothing' | 'read' } | { readonly may: 'write'; readonly mostBytes: number }

/** The right of a guest to a repository of a holder. */
export function guestRight(
  guest: string,
  holder: string,
  repository: string,
  volumes: readonly PersistentVolume[],
): GuestRight {
  const own = volumes.filter((volume) => homeOf(volume) === guest)
  const written = own.find((volume) => {
    const assignment = assignmentOf(volume)
    return assignment?.key === keyOfRepository(repository) && receiversOf(assignment).includes(holder)
  })
  if (written !== undefined) {
    const claimedBytes = quantityUnits(quantity(written.spec?.capacity?.['storage'] ?? '0'))
    return { may: 'write', mostBytes: claimedBytes * guestSizeFactor + guestExtraBytes }
  }
  const isSource = own
    .filter(isToBeFilled)
    .flatMap(sourcesOf)
    .some((copy) => copy.holder === holder && copy.repository === repository)
  return { may: isSource ? 'read' : 'nothing' }
}
