// What the cluster tells the peer of a volume about its copies: under which key, to whom and how often. The controller writes it on the
// PersistentVolume, which is all that a guest sees. Pure.
import { numberIn, objectsIn, stringIn, stringsIn } from '../../access.ts'
import type { PersistentVolume } from '../../generated/core-v1.ts'
import { isRepositoryName, repositoryName } from './names.ts'
import { type CopyRequest, requestIn } from './requests.ts'
import { storedIn, unlessEmpty } from './stored.ts'

/** On a PersistentVolume. */
export const assignmentAnnotation = 'shoal.dev/copy-assignment'

/** The copies that a volume is to have. */
export interface CopyAssignment {
  /** The id of the volume's key. */
  readonly key: string
  /** Who gets a copy in each round. */
  readonly holders: readonly string[]
  /** Absent while the volume gets no rounds: it asks for none, or no claim has it. */
  readonly everyMs?: number | undefined
  /** Since when it has had rounds, as a timestamp. */
  readonly since?: string | undefined
  readonly requests: readonly CopyRequest[]
  /** Why it has fewer holders than it asks for, for people. */
  readonly lack?: string | undefined
}

/** The assignment of a volume; undefined if it never had copies. */
export function assignmentOf(volume: PersistentVolume): CopyAssignment | undefined {
  const value = storedIn(volume, assignmentAnnotation)
  const key = stringIn(value, 'key')
  if (!isRepositoryName(repositoryName(key, 1))) return undefined
  return {
    key,
    holders: stringsIn(value, 'holders'),
    everyMs: numberIn(value, 'everyMs'),
    since: unlessEmpty(stringIn(value, 'since')),
    requests: objectsIn(value, 'requests').map((request) => requestIn(request, stringIn(request, 'by'))),
    lack: unlessEmpty(stringIn(value, 'lack')),
  }
}
