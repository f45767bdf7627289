// What has to be done to take changes back: objects that were deleted return, changed ones get their fields back, and those that were made go.
// What somebody else has changed since is a conflict and stays as it is, unless the caller says otherwise. Pure.
import { isEqual, objectsIn, stringIn, withFields } from '../objects/access.ts'
import { isObject, metadataOf } from '../objects/encoding.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import type { Shape } from '../objects/patch/shape.ts'
import { differences, takeBack, type FieldDifference } from '../objects/patch/take-back.ts'
import { planReturn, inOrder, type ReturnPlan } from '../objects/returning/plan.ts'

/** One object that the changes touched, as it was before them, after them, and as it is. */
export interface ObjectStates {
  readonly before: JsonObject | undefined
  readonly after: JsonObject | undefined
  readonly now: JsonObject | undefined
  readonly shape: Shape
  /** Who has changed it since, or what is in it: for people. */
  readonly since?: string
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
}

export interface UndoPlan extends ReturnPlan {
  readonly revisions: readonly Revision[]
  /** Objects that go, in this order. */
  readonly removals: readonly JsonObject[]
  readonly conflicts: readonly Conflict[]
  /** Objects that are being deleted: they can only return once that is over. */
  readonly going: readonly JsonObject[]
}

/** Fields that the server keeps itself. */
const ofServer = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'selfLink', 'deletionTimestamp', 'deletionGracePeriodSeconds']

/** What people write of an object. */
export function written(object: JsonObject | undefined): JsonObject | undefined {
  if (object === undefined) return undefined
  const metadata = withFields(metadataOf(object), Object.fromEntries(ofServer.map((name) => [name, undefined])))
  return withFields(object, { apiVersion: undefined, kind: undefined, status: undefined, metadata })
}

/** kubectl writes it again with the next apply, and tells nobody anything new. */
const appliedLast = '.metadata.annotations.kubectl.kubernetes.io/last-applied-configuration'

/** Fields that differ, for people. */
export const changedFields = (before: JsonObject | undefined, after: JsonObject | undefined, shape: Shape): readonly FieldDifference[] =>
  differences(written(before), written(after), shape).filter(({ path }) => path !== appliedLast)

const text = (value: Json | undefined): string => (value === undefined ? 'nothing' : JSON.stringify(value))

function revise({ before, after, now, shape }: ObjectStates, isForced: boolean): { readonly revision: Revision | undefined; readonly conflicts: readonly string[] } {
  const present = written(now)
  const { value, conflicts } = takeBack(written(before), written(after), present, shape, isForced)
  const wanted = isObject(value) ? value : {}
  const named = conflicts.filter(({ path }) => path !== appliedLast && !isForced)
  const told = named.map(({ path, before: made, after: found }) => `${path.slice(1)} was made ${text(made)} and is ${text(found)} by now`)
  if (now === undefined || (present !== undefined && isEqual(wanted, present))) return { revision: undefined, conflicts: told }
  const { apiVersion, kind } = now
  const metadata = withFields(metadataOf(wanted), { resourceVersion: stringIn(now, 'metadata', 'resourceVersion') })
  return { revision: { object: withFields(wanted, { apiVersion, kind, metadata }), fields: changedFields(now, wanted, shape) }, conflicts: told }
}

const isGoing = (object: JsonObject): boolean => stringIn(object, 'metadata', 'deletionTimestamp') !== ''
const isSameObject = (left: JsonObject | undefined, right: JsonObject): boolean => stringIn(left, 'metadata', 'uid') === stringIn(right, 'metadata', 'uid')

const ownersOf = (object: JsonObject): readonly string[] => objectsIn(object, 'metadata', 'ownerReferences').map((owner) => stringIn(owner, 'uid'))

/** What belonged to something that stays away stays away with it: alone it would be deleted again, or run beside what took its owner's place. */
function withTheirOwners(gone: readonly JsonObject[], isThere: (uid: string) => boolean): readonly JsonObject[] {
  const uids = new Set(gone.map((object) => stringIn(object, 'metadata', 'uid')))
  const kept = gone.filter((object) => {
    const owners = ownersOf(object)
    return owners.length === 0 || owners.some((uid) => uids.has(uid) || isThere(uid))
  })
  return kept.length === gone.length ? gone : withTheirOwners(kept, isThere)
}

/** What an undo may know of the cluster as it is. */
export interface UndoView {
  readonly volume: (name: string) => JsonObject | undefined
  /** Whether the owner of an object, by its uid, is there. */
  readonly isThere: (uid: string) => boolean
}

/** Plans to take changes back. */
export function planUndo(states: readonly ObjectStates[], { volume, isThere }: UndoView, isForced: boolean): UndoPlan {
  const gone: JsonObject[] = []
  const revisions: Revision[] = []
  const removals: JsonObject[] = []
  const conflicts: Conflict[] = []
  const going: JsonObject[] = []
  for (const state of states) {
    const { before, after, now, since } = state
    if (now !== undefined && isGoing(now)) {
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
      // Made again since: it is as it was, or somebody else's.
      const { revision } = revise({ ...state, after: now }, isForced)
      if (revision !== undefined && isForced) revisions.push(revision)
      else if (revision !== undefined) conflicts.push({ object: now, why: `it was made again${since === undefined ? '' : `: ${since}`}` })
    } else if (isForced || (isSameObject(after, now) && since === undefined)) removals.push(now)
    else if (after !== undefined) conflicts.push({ object: now, why: since ?? 'it was deleted and made again since' })
  }
  return { ...planReturn(isForced ? gone : withTheirOwners(gone, isThere), volume), revisions, removals: inOrder(removals).toReversed(), conflicts, going }
}
