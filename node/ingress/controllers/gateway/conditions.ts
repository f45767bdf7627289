// Conditions as Gateway API wants them written: each for the generation that was looked at, with the time at which its
// status last changed, and beside those of others. Pure. Source: Gateway API, GEP-1364.
import { timestamp } from '../../../base/clock.ts'
import { invalidSpecCondition } from '../../model/gateway/names.ts'
import type { Fault } from '../../model/gateway/types.ts'
import type { Condition } from '../../../objects/generated/meta-v1.ts'

/** A condition before anybody knows since when it holds. */
export type Claim = Omit<Condition, 'lastTransitionTime'>

/** A condition that is true unless there is a fault. `remark` is its message while it is true. */
export function claim(type: string, fault: Fault | undefined, remark = ''): Claim {
  if (fault === undefined) return { type, status: 'True', reason: type, message: remark }
  return { type, status: 'False', reason: fault.reason, message: fault.message }
}

/** A condition that is there only while something is amiss. */
export const warning = (type: string, fault: Fault | undefined): readonly Claim[] =>
  fault === undefined ? [] : [{ type, status: 'True', reason: fault.reason, message: fault.message }]

const isSet = (value: object | undefined): boolean => value !== undefined && Object.keys(value).length > 0

/** A remark that names those of the fields that are set; empty if none is. */
export function withoutEffect(fields: { readonly [name: string]: object | undefined }): string {
  const names = Object.keys(fields).filter((name) => isSet(fields[name]))
  return names.length === 0 ? '' : `These have no effect in Shoal: ${names.join(', ')}.`
}

/** What Shoal says; of these none stays that does not hold any more. */
const ownConditions: ReadonlySet<string> = new Set([
  'Accepted',
  'Programmed',
  'ResolvedRefs',
  'Conflicted',
  'PartiallyInvalid',
  'OverlappingTLSConfig',
  'InsecureFrontendValidationMode',
  invalidSpecCondition,
])

/** Conditions of others stay; a time changes with its status only. */
export function withClaims(
  before: readonly Condition[] | undefined,
  claims: readonly Claim[],
  generation: number | undefined,
  nowMs: number,
): readonly Condition[] {
  const set = claims.map((one): Condition => {
    const old = before?.find(({ type }) => type === one.type)
    const observed = generation === undefined ? {} : { observedGeneration: generation }
    return {
      ...one,
      ...observed,
      lastTransitionTime: old?.status === one.status ? old.lastTransitionTime : timestamp(nowMs),
    }
  })
  return [...(before ?? []).filter(({ type }) => !ownConditions.has(type)), ...set]
}
