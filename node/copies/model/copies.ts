// The copies from which a volume can come back, and how a new volume says "fill me from this one". Pure.
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { fillAnnotation } from '../../objects/volumes/replacement.ts'
import { assignmentOf } from './assignment.ts'
import { isRepositoryName, keyOfRepository, placeSecretOf } from './names.ts'
import { type CopyFailure, recordOf, type Repository, type Snapshot, snapshotIn } from './record.ts'
import { type CopyRequest, tagOf } from './requests.ts'
import { storedIn, storedText, unlessEmpty } from './stored.ts'

/** One instant of a volume on one holder. */
export interface Copy extends Snapshot {
  readonly holder: string
  readonly repository: string
  /** What is wrong with its repository; it may or may not be whole. */
  readonly damage?: string | undefined
}

/** Where a copy is. */
export type CopyAddress = Pick<Copy, 'holder' | 'repository' | 'id'>

/** The annotations of a volume that is to be filled from the first of these copies that can be read. */
export const fillingFrom = (copies: readonly Copy[]): { readonly [name: string]: string } => ({
  [fillAnnotation]: storedText({ copies }),
})

/** The copies that a volume is, or was, to be filled from. */
export function sourcesOf(volume: PersistentVolume): readonly Copy[] {
  const copies = objectsIn(storedIn(volume, fillAnnotation), 'copies').flatMap((value) =>
    snapshotIn(value).map((snapshot) => ({
      ...snapshot,
      holder: stringIn(value, 'holder'),
      repository: stringIn(value, 'repository'),
      damage: unlessEmpty(stringIn(value, 'damage')),
    })),
  )
  return copies.filter(({ repository }) => isRepositoryName(repository))
}

/** The repositories of a volume's record that its key opens. A guest may write others there, and gets nothing by it. */
export function repositoriesOf(volume: PersistentVolume): readonly Repository[] {
  const key = assignmentOf(volume)?.key
  return recordOf(volume).repositories.filter(({ name }) => keyOfRepository(name) === key)
}

const isDamaged = (copy: Copy): number => Number(copy.damage !== undefined)
const isFar = (copy: Copy): number => Number(placeSecretOf(copy.holder) !== undefined)

/**
 * The copies that the volume's own rounds have made: whole ones first, of those the newest, of one instant those on
 * peers.
 */
function snapshotsOf(volume: PersistentVolume): readonly Copy[] {
  const copies = repositoriesOf(volume).flatMap(({ holder, name, snapshots, damage }) =>
    snapshots.map((snapshot) => ({ ...snapshot, holder, repository: name, damage })),
  )
  return copies.sort((a, b) => isDamaged(a) - isDamaged(b) || b.round - a.round || isFar(a) - isFar(b))
}

/** Those from which the volume can be recovered: they leave no files out. */
export const ownCopiesOf = (volume: PersistentVolume): readonly Copy[] =>
  snapshotsOf(volume).filter(({ isPartial }) => isPartial !== true)

/**
 * All copies of a volume, in that order. One that came back has those that it was filled from, until it has its own.
 */
export function copiesOf(volume: PersistentVolume): readonly Copy[] {
  const own = ownCopiesOf(volume)
  return own.length > 0 ? own : sourcesOf(volume)
}

/** The newest copy that is not known to be damaged. */
export const newestCopy = (volume: PersistentVolume): Copy | undefined =>
  copiesOf(volume).find(({ damage }) => damage === undefined)

/**
 * A copy, whole or not, which shows that the volume was not empty when it was last copied. So its folder is lost if it
 * is not there.
 */
export function copyWithData(volume: PersistentVolume): Copy | undefined {
  const [latest] = [...copiesOf(volume), ...snapshotsOf(volume)]
  return latest !== undefined && latest.bytes > 0 ? latest : undefined
}

/** The whole copies that answer a request; none while it waits. */
export const answersTo = (volume: PersistentVolume, request: Pick<CopyRequest, 'by' | 'id'>): readonly Copy[] =>
  snapshotsOf(volume).filter(({ tags, damage }) => damage === undefined && tags?.includes(tagOf(request)) === true)

/** Why the last attempt to bring a holder a copy failed, if it did. It is tried again. */
export const failureAt = (volume: PersistentVolume, holder: string): CopyFailure | undefined =>
  recordOf(volume).failures.find((failure) => failure.holder === holder)

/** The same of the attempts to answer a request: what had failed before it was made does not count. */
export const failureOf = (volume: PersistentVolume, request: Pick<CopyRequest, 'by' | 'id'>): CopyFailure | undefined =>
  recordOf(volume).failures.find(({ tags }) => tags?.includes(tagOf(request)) === true)
