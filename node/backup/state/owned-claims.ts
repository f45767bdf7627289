// Owners come back before what they own. But a StatefulSet or an operator that finds its claim missing makes an empty
// one at once. So claims that had a volume come first, without their owners, and get those back at the end. A restore
// that breaks off leaves them without.
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { persistentVolumeClaims } from '../../client/resource-types.ts'
import { mapField, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import { withOwners } from '../../objects/returning/as-new.ts'
import { restoringFrom } from '../../copies/api.ts'
import type { Candidate } from '../restoring/order.ts'
import { claimsPrefix } from './objects.ts'

const hadData = ({ object }: Candidate): boolean =>
  stringIn(object, 'spec', 'volumeName') !== '' || stringIn(object, 'metadata', 'annotations', restoringFrom) !== ''

/** Whether this is such a claim. */
export const isOwnedClaim = (candidate: Candidate): boolean =>
  candidate.owners.length > 0 && candidate.key.startsWith(claimsPrefix) && hadData(candidate)

/** The claim as nobody's. */
export function disowned({ key, place, uid, object }: Candidate): Candidate {
  return {
    key,
    place,
    uid,
    owners: [],
    object: mapField(object, 'metadata', (metadata) => withFields(metadata, { ownerReferences: undefined })),
  }
}

/** Gives a claim that came back those of its owners that are there. */
export async function giveOwnersBack(
  client: Client,
  { place, object }: Candidate,
  uidNow: (uid: string) => string | undefined,
): Promise<void> {
  const ownerReferences = objectsIn(withOwners(object, uidNow), 'metadata', 'ownerReferences')
  if (ownerReferences.length === 0) return
  await client
    .resource(persistentVolumeClaims)
    .patch(place.name, place.namespace, { metadata: { ownerReferences } })
    .catch(ifNotFound(undefined))
}
