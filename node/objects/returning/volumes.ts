// How a claim that was deleted finds its data again. A volume that was kept still names the claim by the uid that it
// had: it forgets the uid, and the claim that returns under the same name asks for it by name. A volume that is gone
// took the data with it. Pure.
// Source: Kubernetes concepts, Persistent Volumes, "Reserving a PersistentVolume" and "Retain".
import { has, mapField, stringIn, withFields } from '../access.ts'
import type { JsonObject } from '../json.ts'
import { bindCompleted, boundByController, selectedNode } from '../volumes/annotations.ts'

/** What becomes of a claim and the volume that it had. */
export interface ClaimReturn {
  readonly claim: JsonObject
  /** The volume has to forget the claim's old uid first. */
  readonly releases: boolean
  /** The claim had a volume, and that is gone or another's: it begins empty. */
  readonly isEmpty: boolean
}

/** The volume without the uid of its claim: whichever claim of that name is there may have it. */
export function released(volume: JsonObject): JsonObject {
  return mapField(volume, 'spec', (spec) =>
    mapField(spec, 'claimRef', (claim) => withFields(claim, { uid: undefined, resourceVersion: undefined })),
  )
}

/** The merge patch that does the same. */
export const releasePatch: JsonObject = { spec: { claimRef: { uid: null, resourceVersion: null } } }

const isOf = (volume: JsonObject, claim: JsonObject): boolean =>
  stringIn(volume, 'spec', 'claimRef', 'name') === stringIn(claim, 'metadata', 'name') &&
  stringIn(volume, 'spec', 'claimRef', 'namespace') === stringIn(claim, 'metadata', 'namespace')

/** `claim` as it was; `volume` is the one that it names, as it is now. */
export function returnClaim(claim: JsonObject, volume: JsonObject | undefined): ClaimReturn {
  const notes = { [bindCompleted]: undefined, [boundByController]: undefined }
  const annotated = (changes: JsonObject): JsonObject =>
    mapField(claim, 'metadata', (metadata) =>
      mapField(metadata, 'annotations', (annotations) => withFields(annotations, changes)),
    )
  const name = stringIn(claim, 'spec', 'volumeName')
  const isKept =
    volume !== undefined &&
    !has(volume, 'metadata', 'deletionTimestamp') &&
    (!has(volume, 'spec', 'claimRef') || isOf(volume, claim))
  if (isKept && name !== '')
    return { claim: annotated(notes), releases: has(volume, 'spec', 'claimRef', 'uid'), isEmpty: false }
  // The snapshot that it once began with may be gone, and the claim would wait for it forever.
  const source = name === '' ? {} : { dataSource: undefined, dataSourceRef: undefined }
  // Where the volume was says nothing about where the next one should be.
  return {
    claim: mapField(annotated({ ...notes, [selectedNode]: undefined }), 'spec', (spec) =>
      withFields(spec, { volumeName: undefined, ...source }),
    ),
    releases: false,
    isEmpty: name !== '',
  }
}
