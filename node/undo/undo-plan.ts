// What has to be done to take changes back: objects that were deleted return, changed ones get their fields back, and
// those that were made go. What somebody else has changed since is a conflict and stays as it is, unless the caller
// says otherwise. Pure.
import { has, isEqual, mapField, objectIn, objectsIn, stringIn, valueIn, withFields } from '../objects/access.ts'
import { isObject, metadataOf } from '../objects/encoding.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import { withFormerUid } from '../objects/logs/history.ts'
import type { Shape } from '../objects/patch/shape.ts'
import { differences, takeBack, type FieldDifference } from '../objects/patch/take-back.ts'
import { asNew, kindOf, withOwners } from '../objects/returning/as-new.ts'
import { planReturn, inOrder, type Return, type ReturnPlan } from '../objects/returning/plan.ts'
import { undeletedAnnotation } from '../objects/volumes/deleted.ts'
import { awaitedBy, restoringFrom, unnamedPlaceholder } from '../copies/api.ts'
import { type ClaimData, type CopiedData, dataOf, type KeptData, typed, type VolumeWorld } from './claim-data.ts'
import { withCompletedJobs } from './completed-jobs.ts'

/** One object that the changes touched, as it was before them, after them, and as it is. */
export interface ObjectStates {
  readonly before: JsonObject | undefined
  readonly after: JsonObject | undefined
  readonly now: JsonObject | undefined
  readonly shape: Shape
  /** Who has changed it since, or what is in it: for people. */
  readonly since?: string
  /** An undo of the same changes has written it, and after that only the cluster has. */
  readonly isUndone?: boolean
}

/** Something that is not taken back. */
export interface Conflict {
  readonly object: JsonObject
  readonly why: string
}

/** An object that gets fields back. */
export interface Revision {
  /** As it is to be, with the version on which that is based. */
  readonly object: JsonObject
  readonly fields: readonly FieldDifference[]
  /** That version. */
  readonly basis?: JsonObject
}

/** An object that is created again; a claim with the data that was kept of it. */
export interface Comeback extends Return {
  readonly data?: KeptData | CopiedData
  /** The claim's owners, which it gets when all objects are back. */
  readonly owners?: readonly JsonObject[]
  /** The claim that has its name now, and stays: it gets the data in place of its own. */
  readonly successor?: JsonObject
}

export interface UndoPlan extends ReturnPlan {
  readonly returns: readonly Comeback[]
  readonly revisions: readonly Revision[]
  /** Objects that go, in this order. */
  readonly removals: readonly JsonObject[]
  readonly conflicts: readonly Conflict[]
  /** Objects that are being deleted: they can only return once that is over. */
  readonly going: readonly JsonObject[]
}

/** Fields that the server keeps itself. */
const ofServer = [
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'managedFields',
  'selfLink',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
]

/** What people write of an object. */
export function written(object: JsonObject | undefined): JsonObject | undefined {
  if (object === undefined) return undefined
  const metadata = withFields(metadataOf(object), Object.fromEntries(ofServer.map((name) => [name, undefined])))
  return withFields(object, { apiVersion: undefined, kind: undefined, status: undefined, metadata })
}

/** kubectl writes it again with the next apply, and tells nobody anything new. */
const appliedLast = '.metadata.annotations.kubectl.kubernetes.io/last-applied-configuration'

/** Fields that differ, for people. */
export const changedFields = (
  before: JsonObject | undefined,
  after: JsonObject | undefined,
  shape: Shape,
): readonly FieldDifference[] =>
  differences(written(before), written(after), shape).filter(({ path }) => path !== appliedLast)

const text = (value: Json | undefined): string => (value === undefined ? 'nothing' : JSON.stringify(value))

function revise(
  { before, after, now, shape }: ObjectStates,
  isForced: boolean,
): { readonly revision: Revision | undefined; readonly conflicts: readonly string[] } {
  const present = written(now)
  const { value, conflicts } = takeBack(written(before), written(after), present, shape, isForced)
  const wanted = isObject(value) ? value : {}
  const named = conflicts.filter(({ path }) => path !== appliedLast && !isForced)
  const told = named.map(
    ({ path, before: made, after: found }) => `${path.slice(1)} was made ${text(made)} and is ${text(found)} by now`,
  )
  if (now === undefined || (present !== undefined && isEqual(wanted, present)))
    return { revision: undefined, conflicts: told }
  const { apiVersion, kind } = now
  const metadata = withFields(metadataOf(wanted), {
    resourceVersion: stringIn(now, 'metadata', 'resourceVersion'),
    managedFields: valueIn(before, 'metadata', 'managedFields'),
  })
  return {
    revision: {
      object: withFields(wanted, { apiVersion, kind, metadata }),
      fields: changedFields(now, wanted, shape),
      basis: now,
    },
    conflicts: told,
  }
}

const isGoing = (object: JsonObject): boolean => stringIn(object, 'metadata', 'deletionTimestamp') !== ''
const isSameObject = (left: JsonObject | undefined, right: JsonObject): boolean =>
  stringIn(left, 'metadata', 'uid') === stringIn(right, 'metadata', 'uid')

/** The revision's object for a newer version. Undefined if more has changed than what the server keeps, such as status. */
export function rebased({ object, basis }: Revision, now: JsonObject): JsonObject | undefined {
  if (!isSameObject(basis, now) || !isEqual(written(basis), written(now))) return undefined
  const resourceVersion = stringIn(now, 'metadata', 'resourceVersion')
  return mapField(object, 'metadata', (metadata) => withFields(metadata, { resourceVersion }))
}

const ownersOf = (object: JsonObject): readonly string[] =>
  objectsIn(object, 'metadata', 'ownerReferences').map((owner) => stringIn(owner, 'uid'))

/**
 * What belonged to something that stays away stays away with it: alone it would be deleted again, or run beside what
 * took its owner's place.
 */
function withTheirOwners(gone: readonly JsonObject[], isThere: (uid: string) => boolean): readonly JsonObject[] {
  const uids = new Set(gone.map((object) => stringIn(object, 'metadata', 'uid')))
  const kept = gone.filter((object) => {
    const owners = ownersOf(object)
    return owners.length === 0 || owners.some((uid) => uids.has(uid) || isThere(uid))
  })
  return kept.length === gone.length ? gone : withTheirOwners(kept, isThere)
}

/** What an undo may know of the cluster as it is. */
export interface UndoView extends VolumeWorld {
  /** Whether the owner of an object, by its uid, is there. */
  readonly isThere: (uid: string) => boolean
}

const uidOf = (object: JsonObject): string => stringIn(object, 'metadata', 'uid')
const isClaim = (object: JsonObject | undefined): object is JsonObject =>
  object !== undefined && kindOf(object) === '/PersistentVolumeClaim'

/**
 * The claim gets no volume before it is told which copy that is to have. A snapshot that it once began with has no say
 * any more.
 */
function awaitingCopy(claim: JsonObject): JsonObject {
  const annotations = withFields(objectIn(claim, 'metadata', 'annotations'), { [restoringFrom]: unnamedPlaceholder })
  const waiting = mapField(claim, 'metadata', (metadata) => withFields(metadata, { annotations }))
  return mapField(waiting, 'spec', (spec) => withFields(spec, { dataSource: undefined, dataSourceRef: undefined }))
}

/** Plans the return of objects, and gives claims their data. Volumes that are not gone yet are added to `going`. */
function planComebacks(
  gone: readonly JsonObject[],
  world: VolumeWorld,
  going: JsonObject[],
): Pick<UndoPlan, 'returns' | 'left'> {
  const data = new Map<string, ClaimData>(gone.filter(isClaim).map((claim) => [uidOf(claim), dataOf(claim, world)]))
  const kept = new Map<string, JsonObject>()
  for (const one of data.values()) {
    if (one.kind === 'going') going.push(one.volume)
    if (one.kind === 'kept') kept.set(stringIn(one.volume, 'metadata', 'name'), one.volume)
  }
  // An owner comes before what it owns, and a StatefulSet would make an empty claim in that moment. So claims come
  // without owners.
  const owners = new Map(
    gone.filter(isClaim).map((claim) => [uidOf(claim), objectsIn(claim, 'metadata', 'ownerReferences')]),
  )
  const unowned = (object: JsonObject): JsonObject =>
    mapField(object, 'metadata', (metadata) => withFields(metadata, { ownerReferences: undefined }))
  const objects = gone.map((object) => (isClaim(object) ? unowned(object) : object))
  const { returns, left } = planReturn(objects, (name) => kept.get(name) ?? world.volume(name))
  const withData = (one: Return): Comeback => {
    const own = data.get(one.uid)
    if (own?.kind === 'kept') return { ...one, data: own, note: own.note }
    if (own?.kind === 'copied') return { ...one, object: awaitingCopy(one.object), data: own, note: own.note }
    if (own?.kind === 'going') return { ...one, note: 'what is kept of its data is known once its volume is gone' }
    return own?.kind === 'lost' ? { ...one, note: own.note } : one
  }
  const withFormerOwners = (one: Comeback): Comeback => {
    const own = owners.get(one.uid) ?? []
    return own.length === 0 ? one : { ...one, owners: own }
  }
  return { returns: returns.map(withData).map(withFormerOwners), left }
}

/** A volume that is deleted with its claim comes and goes with that claim, and is no step of its own. */
function followsItsClaim({ before, now }: ObjectStates): boolean {
  const volume = before ?? now
  if (volume === undefined || kindOf(volume) !== '/PersistentVolume') return false
  const isDeletedWithIt =
    stringIn(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Delete' && has(volume, 'spec', 'claimRef')
  return (
    isDeletedWithIt &&
    (before === undefined
      ? has(now, 'metadata', 'annotations', undeletedAnnotation)
      : now !== undefined && (isGoing(now) || !isSameObject(before, now)))
  )
}

/** For a claim that was deleted and is there again without its data, which is kept. */
function remadeWithoutData(
  { before, now }: ObjectStates,
  world: VolumeWorld,
): (Comeback & { readonly successor: JsonObject }) | undefined {
  if (!isClaim(before) || now === undefined || isGoing(now) || isSameObject(before, now)) return undefined
  const data = dataOf(before, world)
  const present = stringIn(now, 'spec', 'volumeName')
  if (data.kind === 'copied') {
    const awaited = awaitedBy(typed(now))
    const isBrokenOff = present === '' && awaited !== undefined && world.volume(awaited) === undefined
    return isBrokenOff ? { object: now, uid: uidOf(before), data, successor: now, note: data.note } : undefined
  }
  if (data.kind !== 'kept') return undefined
  const isReplaced = present !== '' && present !== stringIn(before, 'spec', 'volumeName')
  const note = isReplaced
    ? `${data.note}; its Pods start anew, and its present volume ${present} is set aside`
    : data.note
  return { object: now, uid: uidOf(before), data, successor: now, note }
}

/** Whether `now` is what an earlier undo has made of `before`. It differs in UIDs, and in what the cluster assigns. */
function hasReturned(before: JsonObject, now: JsonObject): boolean {
  const comparable = (object: JsonObject) => written(withOwners(asNew(object), () => ''))
  return isEqual(comparable(withFormerUid(before, uidOf(before))), comparable(now))
}

/** Plans to take changes back. */
export function planUndo(states: readonly ObjectStates[], view: UndoView, isForced: boolean): UndoPlan {
  const gone: JsonObject[] = []
  const revisions: Revision[] = []
  const removals: JsonObject[] = []
  const conflicts: Conflict[] = []
  const going: JsonObject[] = []
  const refilled: Comeback[] = []
  for (const state of states) {
    const { before, after, now, since } = state
    if (followsItsClaim(state)) continue
    const remade = remadeWithoutData(state, view)
    if (remade !== undefined) {
      // One that asks for this very volume, or waits for a copy, was made by an undo that broke off. Any other may be
      // somebody else's.
      const asksForIt =
        remade.data?.kind === 'copied' || stringIn(before, 'spec', 'volumeName') === stringIn(now, 'spec', 'volumeName')
      if (asksForIt || isForced) refilled.push(remade)
      else conflicts.push({ object: remade.successor, why: 'it was made again without its data, which is still kept' })
    } else if (now !== undefined && isGoing(now)) {
      if (before !== undefined) going.push(now)
    } else if (now === undefined) {
      if (before === undefined) continue
      if (after === undefined || isForced) gone.push(before)
      else conflicts.push({ object: before, why: `it was deleted${since === undefined ? ' since' : `: ${since}`}` })
    } else if (before !== undefined && after !== undefined) {
      const { revision, conflicts: found } = revise(state, isForced)
      if (revision !== undefined) revisions.push(revision)
      conflicts.push(...found.map((why) => ({ object: now, why })))
    } else if (before !== undefined) {
      // Its controller has made it again, for what is there now.
      if (objectsIn(now, 'metadata', 'ownerReferences').some((owner) => owner['controller'] === true)) continue
      if (state.isUndone === true || hasReturned(before, now)) continue
      // Made again since: it is as it was, or somebody else's.
      const { revision } = revise({ ...state, after: now }, isForced)
      if (revision === undefined) continue
      if (isForced) revisions.push(revision)
      else conflicts.push({ object: now, why: `it was made again${since === undefined ? '' : `: ${since}`}` })
    } else if (isForced || (isSameObject(after, now) && since === undefined)) removals.push(now)
    else if (after !== undefined) conflicts.push({ object: now, why: since ?? 'it was deleted and made again since' })
  }
  const { returns, left } = planComebacks(isForced ? gone : withTheirOwners(gone, view.isThere), view, going)
  const steps = { returns: [...refilled, ...returns], left, removals: inOrder(removals).toReversed() }
  return { ...withCompletedJobs(steps), revisions, conflicts, going }
}
