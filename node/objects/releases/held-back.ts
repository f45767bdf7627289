// Decides what of a written object is not stored: fields of features that are off, and what is newer than the release
// that the cluster speaks, because a peer of an older build would drop it at its next write, or store it and not act on
// it. Nothing goes in silence.
import { newestRelease, speaks } from '../../base/releases.ts'
import type { Release } from '../../base/releases.ts'
import { isEqual, objectsIn } from '../access.ts'
import type { Json, JsonObject } from '../json.ts'
import type { FieldChange } from './changes.ts'
import { hasOffField } from './off-fields.ts'
import { pathOf, rewriteFields } from './rewrite.ts'
import type { Visited } from './rewrite.ts'
import { spelt } from './spelling.ts'

/** What is to be stored, and what its writer is told. */
export interface Storable {
  readonly object: JsonObject
  readonly warnings: readonly string[]
  /** With any of these nothing is stored. */
  readonly refusals: readonly { readonly field: string; readonly why: string }[]
}

interface Verdict {
  readonly action: 'drop' | 'warn' | 'refuse'
  readonly why: string
}

const pod = 'io.k8s.api.core.v1.Pod'
const replicaSet = 'io.k8s.api.apps.v1.ReplicaSet'

const tooNew = (needed: Release, release: Release): string =>
  `needs Kubernetes ${needed}, and the cluster speaks ${release} until all its machines are upgraded (see shoal upgrade)`

/** Undefined if the value may be stored without a word. */
function verdictOn(change: FieldChange, value: Json, release: Release, isPod: boolean): Verdict | undefined {
  if (change.offGate !== undefined)
    return {
      action: 'drop',
      why: `belongs to the feature ${change.offGate}, which is off in Kubernetes ${newestRelease}`,
    }
  const isLater = (needed: Release | undefined): needed is Release =>
    needed !== undefined && !speaks({ release }, needed)
  for (const [newValue, needed] of change.newValues ?? []) {
    const isUsed = [value].flat().includes(newValue)
    if (isUsed && isLater(needed))
      return { action: 'refuse', why: `has the value ${JSON.stringify(newValue)}, which ${tooNew(needed, release)}` }
  }
  const needed = change.since ?? change.worksSince
  if (!isLater(needed)) return undefined
  const why = tooNew(needed, release)
  if (value === change.protectsWith) return { action: 'refuse', why }
  // Older peers keep such a field in a template, and drop it from the Pods.
  return { action: change.since !== undefined || isPod ? 'drop' : 'warn', why }
}

/** All values that an object has in a listed field, wherever it lies. */
function valuesIn(definition: string, object: JsonObject, wanted: FieldChange): readonly Json[] {
  const values: Json[] = []
  rewriteFields(definition, object, undefined, ({ change, value }) => {
    if (change === wanted && value !== undefined) values.push(value)
    return value
  })
  return values
}

/** What to store of an object of that definition, which replaces `old`, in a cluster that speaks `release`. */
export function storable(
  definition: string,
  written: JsonObject,
  old: JsonObject | undefined,
  release: Release,
): Storable {
  const isPlain = release === newestRelease && old === undefined && !hasOffField(definition, written)
  if (isPlain) return { object: written, warnings: [], refusals: [] }
  const warnings: string[] = []
  const refusals: Storable['refusals'][number][] = []
  // A Deployment finds its ReplicaSet by the template, so that must stay what the Deployment has.
  const isCopy = definition === replicaSet && objectsIn(written, 'metadata', 'ownerReferences').length > 0
  const isOldest = !speaks({ release }, '1.36')
  const storedValues = new Map<FieldChange, readonly Json[]>()

  /** What was stored before may stay: no write is refused for it, and no template changes. */
  const wasStored = (change: FieldChange, value: Json, verdict: Verdict): boolean => {
    const values = storedValues.getOrInsertComputed(change, () =>
      old === undefined ? [] : valuesIn(definition, old, change),
    )
    return verdict.action === 'refuse' ? values.some((stored) => isEqual(stored, value)) : values.length > 0
  }

  const visit = (visited: Visited): Json | undefined => {
    const { change } = visited
    const value = spelt(visited, isOldest)
    if (value === undefined || value === null || isCopy) return value
    const verdict = verdictOn(change, value, release, definition === pod)
    if (verdict === undefined) return value
    const field = pathOf(visited)
    if (change.voidsParent === true) {
      warnings.push(`${field.slice(0, field.lastIndexOf('.'))} has no effect: its ${change.field} ${verdict.why}`)
      return value
    }
    const action = wasStored(change, value, verdict) ? 'warn' : verdict.action
    if (action === 'refuse') refusals.push({ field, why: `it ${verdict.why}` })
    else warnings.push(`${field} ${action === 'drop' ? 'was dropped' : 'has no effect'}: it ${verdict.why}`)
    return action === 'drop' ? undefined : value
  }

  return { object: rewriteFields(definition, written, old, visit), warnings, refusals }
}
