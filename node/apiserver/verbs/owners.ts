// Owner references that are named twice are named once, with a warning, before anything else looks at them.
import { isEqual, objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { withMetadata } from '../rest.ts'

/** The object without repeated owners; `said` gets the warning. */
export function withOwnersOnce(object: JsonObject, said: string[]): JsonObject {
  const owners = objectsIn(object, 'metadata', 'ownerReferences')
  if (owners.length < 2) return object
  const byUid = new Map<string, JsonObject>()
  const repeated = new Set(
    owners.filter((owner) => {
      const first = byUid.get(stringIn(owner, 'uid'))
      if (first === undefined) byUid.set(stringIn(owner, 'uid'), owner)
      return isEqual(first, owner)
    }),
  )
  if (repeated.size === 0) return object
  const uids = [...repeated].map((owner) => stringIn(owner, 'uid')).join(', ')
  said.push(
    `.metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids}`,
  )
  return withMetadata(object, { ownerReferences: owners.filter((owner) => !repeated.has(owner)) })
}
