// Gives the fields that an undo or a restore brings back to the managers that had set them. If the command managed them
// itself, a later server-side apply could neither change nor remove them. Pure.
import type { JsonObject } from '../json.ts'
import {
  compareStates,
  isSameManager,
  loseChanged,
  managedEntries,
  withManagedEntries,
  type WriteFacts,
} from '../managed-fields.ts'
import { FieldSet, intersection, union } from '../patch/field-set.ts'

/**
 * The object with its managers after the write. `object` names the managers of its earlier state. Fields that the write
 * does not change keep the managers that they have in `old`.
 */
export function returnFields(object: JsonObject, old: JsonObject | undefined, facts: WriteFacts): JsonObject {
  const changes = compareStates(old, object, facts)
  const changed = union(changes.modified, changes.added)
  const present = loseChanged(managedEntries(old), changes)
  const earlier = managedEntries(object).map((entry) => {
    const kept = present.find((one) => isSameManager(one, entry))?.fields ?? new FieldSet()
    return { ...entry, fields: union(kept, intersection(entry.fields, changed)) }
  })
  const later = present.filter((entry) => !earlier.some((one) => isSameManager(one, entry)))
  return withManagedEntries(object, [...earlier, ...later])
}
