// What a guest may write in the volumes that lie on it, which are all that it sees: how far it is with their folders
// and their copies. Where a volume lies, who holds its copies and what it is filled from is for the controllers to say.
// Pure.
import { isEqual, objectIn, stringsIn, withFields } from '../../objects/access.ts'
import { isTerminating } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { folderFinalizer } from '../../objects/volumes/annotations.ts'
import { assignmentAnnotation, fillAnnotation, filling, recordAnnotation, replaces } from '../api.ts'
import { copiedAt, copyOf } from '../../objects/volumes/snapshots.ts'

/** The annotations that the guest may change in a volume that is so. */
function ownAnnotations(volume: JsonObject): readonly string[] {
  const annotations = objectIn(volume, 'metadata', 'annotations')
  const has = (name: string): boolean => annotations[name] !== undefined
  const isWaiting = !isTerminating(volume) && !has(copiedAt)
  const isFromCopy = isWaiting && has(fillAnnotation)
  // When a volume takes another's place, its controller says that it is complete.
  const mayComplete = (isWaiting && has(copyOf)) || (isFromCopy && !has(replaces))
  return [
    ...(has(assignmentAnnotation) ? [recordAnnotation] : []),
    ...(isFromCopy ? [filling] : []),
    ...(mayComplete ? [copiedAt] : []),
  ]
}

/** Whether a guest may make `volume` of `old`. */
export function isGuestsToWrite(volume: JsonObject, old: JsonObject): boolean {
  const own = ownAnnotations(old)
  const without = Object.fromEntries(own.map((name) => [name, undefined]))
  const rest = (one: JsonObject): JsonObject =>
    withFields(one, {
      metadata: withFields(objectIn(one, 'metadata'), {
        resourceVersion: undefined,
        managedFields: undefined,
        finalizers: undefined,
        annotations: withFields(objectIn(one, 'metadata', 'annotations'), without),
      }),
    })
  const finalizers = stringsIn(volume, 'metadata', 'finalizers')
  const before = stringsIn(old, 'metadata', 'finalizers')
  const isFolderGone =
    isTerminating(old) &&
    isEqual(
      finalizers,
      before.filter((one) => one !== folderFinalizer),
    )
  const isReport = own.length > 0 && isEqual(finalizers, before)
  return isEqual(rest(volume), rest(old)) && (isFolderGone || isReport)
}
