// Claims and their volumes come back together, in one transaction: a volume without its claim would be deleted with its
// data. A claim whose volume cannot be there any more gets a new one that is filled from its copy, and begins empty
// only without one. Pure.
import { mapField, stringIn, valueIn, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { returnClaim } from '../../objects/returning/volumes.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { selectedNode } from '../../objects/volumes/annotations.ts'
import {
  assignmentAnnotation,
  awaitedBy,
  type Copy,
  fillIfMissing,
  fillingFrom,
  isPlaceholder,
  isToBeFilled,
  placeholderFor,
  recordAnnotation,
  straysAnnotation,
  requestAnnotation,
  requestsOf,
  restoringFrom,
} from '../../copies/api.ts'
import { undeletedAnnotation } from '../../objects/volumes/deleted.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'
import type { Data } from './data.ts'
import type { Outcome } from './types.ts'

export interface VolumeView {
  /** The backup was made by the cluster that it is restored into. */
  readonly isSameCluster: boolean
  /** Whether a machine of this name is in the cluster. */
  readonly hasNode: (name: string) => boolean
  /** A volume by its name: its key, what it was, and what it is now. */
  readonly volume: (name: string) => {
    readonly key: string
    readonly before: JsonObject | undefined
    readonly now: JsonObject | undefined
  }
  /** What was found of the data of the claim under this key. */
  readonly data?: ((key: string) => Data | undefined) | undefined
  /** Whether this machine keeps the folder of this volume, which was deleted. */
  readonly isKept?: ((node: string, volume: string) => boolean) | undefined
  /** Digits that tell this restore from earlier ones. */
  readonly attempt?: string | undefined
}

/** An object of a backup as its kind. */
export const typed = <T>(object: JsonObject): T => JSON.parse(JSON.stringify(object))
const untyped = (object: PersistentVolume): JsonObject => JSON.parse(JSON.stringify(object))

const annotated = (object: JsonObject, changes: JsonObject): JsonObject =>
  mapField(object, 'metadata', (metadata) =>
    mapField(metadata, 'annotations', (annotations) => withFields(annotations, changes)),
  )

/** Without its copies: the cluster of the backup may still run, and two clusters must never write to one repository. */
function forOtherCluster(volume: JsonObject): JsonObject {
  const names = [
    assignmentAnnotation,
    recordAnnotation,
    straysAnnotation,
    ...requestsOf(typed(volume)).map(({ by }) => requestAnnotation(by)),
  ]
  const had = names.filter((name) => valueIn(volume, 'metadata', 'annotations', name) !== undefined)
  return had.length === 0 ? volume : annotated(volume, Object.fromEntries(had.map((name) => [name, undefined])))
}

/**
 * A volume as it comes back to its machine, which may have kept its disk or not: a folder that is there is never
 * filled.
 */
function returned(before: JsonObject, { isSameCluster }: VolumeView, copy?: Copy): JsonObject {
  const volume = isSameCluster ? before : forOtherCluster(before)
  const filled = copy === undefined ? volume : annotated(volume, { ...fillingFrom([copy]), [copiedAt]: undefined })
  return isToBeFilled(typed(filled)) ? annotated(filled, { [fillIfMissing]: '' }) : filled
}

/** Why a volume that is not there now cannot have its data; undefined if it can. */
function lostBy(volume: JsonObject, { isSameCluster, hasNode }: VolumeView): string | undefined {
  // Only its home can have the data of a volume that lies on one machine.
  const home = homeOf(typed(volume))
  if (home !== undefined && !hasNode(home)) return `its data was on ${home}, which is not in this cluster`
  if (isImportedVolume(typed(volume))) return undefined
  return isSameCluster && stringIn(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Delete'
    ? 'its data was deleted with its volume'
    : undefined
}

function claimedBy(volume: JsonObject, claim: JsonObject): JsonObject {
  const { namespace, name, uid } = metadataOf(claim)
  return mapField(volume, 'spec', (spec) =>
    withFields(spec, { claimRef: { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid } }),
  )
}

/**
 * A deleted volume with the folder that its peer has kept. Its copies have gone on since the backup, so they begin
 * anew.
 */
function undeleted(before: JsonObject, view: VolumeView): JsonObject | undefined {
  const isKept = view.isKept?.(homeOf(typed(before)) ?? '', stringIn(before, 'metadata', 'name')) === true
  return isKept ? annotated(returned(forOtherCluster(before), view), { [undeletedAnnotation]: 'true' }) : undefined
}

/** A claim that is not there now. */
export function planClaim(key: string, claim: JsonObject, view: VolumeView): Outcome {
  const name = stringIn(claim, 'spec', 'volumeName')
  const data = view.data?.(key)
  if (name === '' && awaitedBy(typed(claim)) === undefined) return { kind: 'make', puts: [{ key, object: claim }] }
  const { key: volumeKey, before, now } = view.volume(name)
  const lost = now === undefined && before !== undefined ? lostBy(before, view) : undefined
  const copy = data !== undefined && 'copy' in data ? data.copy : undefined
  const kept = lost !== undefined && before !== undefined && data === undefined ? undeleted(before, view) : undefined
  const volume = now ?? kept ?? (lost === undefined && before !== undefined ? returned(before, view, copy) : undefined)
  const { claim: emptied, isEmpty } = returnClaim(annotated(claim, { [restoringFrom]: undefined }), volume)
  if (!isEmpty && volume !== undefined) {
    // With the uid that it had, the claim is bound as it was.
    const puts = [
      { key, object: claim },
      { key: volumeKey, object: claimedBy(volume, claim) },
    ]
    const home = homeOf(typed(volume))
    if (kept !== undefined)
      return { kind: 'make', puts, note: `has its data as it was when it was deleted, which ${home} has kept` }
    if (now !== undefined || data === undefined) return { kind: 'make', puts }
    if ('missing' in data)
      return { kind: 'make', puts, data: 'missing', note: `has only what ${home} has kept of it: ${data.missing}` }
    return { kind: 'make', puts, data: 'found', note: `is filled only if ${home} has not kept its data` }
  }
  const pending = withFields(emptied, { status: { phase: 'Pending' } })
  if (data !== undefined && 'copy' in data) return planFilled(key, pending, { ...data, before }, view)
  const puts = [{ key, object: pending }]
  if (data !== undefined) return { kind: 'make', puts, data: 'missing', note: `begins empty: ${data.missing}` }
  return { kind: 'make', puts, note: `begins empty: ${lost ?? 'its volume is gone'}` }
}

interface Filling {
  readonly copy: Copy
  readonly node?: string | undefined
  /** The volume that the claim had. */
  readonly before: JsonObject | undefined
}

/** The claim waits with a placeholder. A snapshot that it once began with has no say any more. */
function planFilled(key: string, claim: JsonObject, { copy, node, before }: Filling, view: VolumeView): Outcome {
  const policy = before === undefined ? undefined : stringIn(before, 'spec', 'persistentVolumeReclaimPolicy')
  const placeholder = placeholderFor(typed<PersistentVolumeClaim>(claim), [copy], view.attempt ?? '0', policy)
  const name = placeholder.metadata.name ?? ''
  const waiting = mapField(annotated(claim, { [restoringFrom]: name, [selectedNode]: node }), 'spec', (spec) =>
    withFields(spec, { dataSource: undefined, dataSourceRef: undefined }),
  )
  const stamped = mapField(untyped(placeholder), 'metadata', (metadata) =>
    withFields(metadata, {
      uid: `${metadataOf(claim).uid}-${view.attempt}`,
      creationTimestamp: metadataOf(claim).creationTimestamp,
    }),
  )
  return {
    kind: 'make',
    puts: [
      { key, object: waiting },
      { key: view.volume(name).key, object: stamped },
    ],
    data: 'found',
  }
}

/** A volume that is not there now, and did not come with its claim. */
export function planVolume(key: string, volume: JsonObject, view: VolumeView): Outcome {
  const isClaimed = valueIn(volume, 'spec', 'claimRef') !== undefined
  const isKept = stringIn(volume, 'spec', 'persistentVolumeReclaimPolicy') !== 'Delete'
  const staysAway = isPlaceholder(typed(volume)) || lostBy(volume, view) !== undefined || (isClaimed && !isKept)
  return staysAway ? { kind: 'keep' } : { kind: 'make', puts: [{ key, object: returned(volume, view) }] }
}
