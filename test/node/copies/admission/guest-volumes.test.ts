// A guest may report on the volumes that lie on it, and change nothing else in them.
import { deepEqual, ok } from 'node:assert/strict'
import { isGuestsToWrite } from '../../../../node/copies/admission/guest-volumes.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { folderFinalizer } from '../../../../node/objects/volumes/annotations.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { recordAnnotation } from '../../../../node/copies/model/record.ts'
import { fillAnnotation, filling, replaces } from '../../../../node/objects/volumes/replacement.ts'
import { copiedAt, copyOf } from '../../../../node/objects/volumes/snapshots.ts'

const ending = { deletionTimestamp: '2026-01-01T00:00:00Z' }
const volumeWith = (names: readonly string[], metadata: JsonObject = {}): JsonObject => ({
  metadata: {
    annotations: Object.fromEntries(names.map((name) => [name, 'old'])),
    finalizers: ['other', folderFinalizer],
    ...metadata,
  },
})

/** The annotations that a guest may set on a volume that has these. */
function writable(names: readonly string[], metadata: JsonObject = {}): readonly string[] {
  return [assignmentAnnotation, recordAnnotation, fillAnnotation, filling, copiedAt, replaces].filter((written) => {
    const annotations = { ...Object.fromEntries(names.map((name) => [name, 'old'])), [written]: 'new' }
    return isGuestsToWrite(volumeWith([], { ...metadata, annotations }), volumeWith(names, metadata))
  })
}

describe('copies / admission / guest volumes', () => {
  it('reports only on work that it was given', () => {
    deepEqual(writable([]), [])
    deepEqual(writable([assignmentAnnotation]), [recordAnnotation])
    deepEqual(writable([copyOf]), [copiedAt])
    deepEqual(writable([fillAnnotation]), [filling, copiedAt])
    deepEqual(writable([fillAnnotation, replaces]), [filling])
    deepEqual(writable([fillAnnotation, copyOf, copiedAt]), [])
    deepEqual(writable([fillAnnotation], ending), [])
    ok(!isGuestsToWrite(volumeWith([]), volumeWith([])))
  })

  it('removes only its own finalizer, from a volume that is being deleted', () => {
    const mayLeave = (finalizers: readonly string[], metadata: JsonObject): boolean =>
      isGuestsToWrite(
        volumeWith([assignmentAnnotation], { ...metadata, finalizers }),
        volumeWith([assignmentAnnotation], metadata),
      )
    deepEqual([mayLeave(['other'], ending), mayLeave([], ending), mayLeave(['other'], {})], [true, false, false])
  })
})
