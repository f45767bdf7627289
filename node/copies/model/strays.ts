// A stray is a repository with a volume's key that the volume's record neither names nor has dropped. If the record
// went back in time, a stray may have the only copies of the lost data. So the sweep only reports it, and the volume's
// node reads it before it may be removed (rounds/rollback.ts). Pure.
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { assignmentOf } from './assignment.ts'
import { firstRoundOf, isRepositoryName, keyOfRepository } from './names.ts'
import { type CopyRecord, recordOf } from './record.ts'
import { storedIn } from './stored.ts'

/** On a PersistentVolume: the strays that the last sweep has found. */
export const straysAnnotation = 'shoal.dev/copy-strays'

/** A repository on one holder. */
export interface Location {
  readonly holder: string
  readonly repository: string
}

/** Its name among all holders. The sides of a fork may give different repositories the same name. */
export const locationText = ({ holder, repository }: Location): string => `${holder}/${repository}`

/** The record remembers so many dropped repositories. One that it has forgotten is read again. */
const droppedMost = 16

/** The record, with leave to remove these repositories. */
export function withDropped(record: CopyRecord, locations: readonly Location[]): CopyRecord {
  if (locations.length === 0) return record
  const dropped = new Set([...(record.dropped ?? []), ...locations.map(locationText)])
  return { ...record, dropped: [...dropped].slice(-droppedMost) }
}

/** Whether a repository with the record's key is a stray. */
export function isStray(location: Location, { round, repositories, dropped, droppedSince }: CopyRecord): boolean {
  const firstRound = firstRoundOf(location.repository)
  // The record names a repository only at the end of the round that began it.
  if (droppedSince === undefined || firstRound < droppedSince || firstRound === round + 1) return false
  const isNamed = repositories.some(({ holder, name }) => holder === location.holder && name === location.repository)
  return !isNamed && dropped?.includes(locationText(location)) !== true
}

/** The reported strays that the volume's node has yet to read. */
export function straysOf(volume: PersistentVolume): readonly Location[] {
  return objectsIn(storedIn(volume, straysAnnotation), 'strays')
    .map((value) => ({ holder: stringIn(value, 'holder'), repository: stringIn(value, 'repository') }))
    .filter(({ repository }) => isRepositoryName(repository))
    .filter((one) => keyOfRepository(one.repository) === assignmentOf(volume)?.key && isStray(one, recordOf(volume)))
}
