// What is wrong with the status of a Job. Controllers other than the cluster's own may run a Job (`managedBy`), so what
// clients rely on is held here: a Job ends once, in one way, and its counts only grow. Source: KEP-4368, KEP-3998.
import { has, isTrue, listIn, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { type Interval, parseIntervals } from '../../objects/pods/indexes.ts'
import { goStruct } from '../pod/shown.ts'
import type { Job, JobSpec, JobStatus } from '../../objects/generated/batch-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

type Status = JsonOf<JobStatus>

/** Whether the condition of this type has that status. */
export function holds(status: Status, type: string, value = 'True'): boolean {
  return objectsIn(status, 'conditions').some((condition) => condition.type === type && condition.status === value)
}

const countIn = (status: Status, field: 'active' | 'succeeded' | 'failed' | 'ready' | 'terminating'): number =>
  numberIn(status, field) ?? 0

/** Checks an update through `status`. */
export function validateJobStatus(errors: FieldErrors, job: JsonOf<Job>, old: JsonOf<Job>): void {
  const [spec, status] = [objectIn(job, 'spec'), objectIn(job, 'status')]
  for (const field of ['active', 'succeeded', 'failed', 'ready', 'terminating'] as const)
    errors.nonNegative(`status.${field}`, numberIn(status, field))
  validateUncounted(errors, status)
  validateConditions(errors, spec, status)
  validateCompletionTime(errors, status)
  if (holds(status, 'Complete') || holds(status, 'Failed')) validateFinished(errors, spec, status)
  validateIndexes(errors, spec, status)
  if (has(status, 'ready') && countIn(status, 'ready') > countIn(status, 'active'))
    errors.invalid('status.ready', status.ready, 'cannot set more ready pods than active')
  validateChange(errors, spec, status, objectIn(old, 'status'))
}

function validateUncounted(errors: FieldErrors, status: Status): void {
  const seen = new Set<string>()
  for (const list of ['succeeded', 'failed'] as const) {
    for (const [at, uid] of stringsIn(status, 'uncountedTerminatedPods', list).entries()) {
      const path = `status.uncountedTerminatedPods.${list}[${at}]`
      if (uid === '') errors.invalid(path, uid, 'must not be empty')
      else if (seen.has(uid)) errors.duplicate(path, uid)
      seen.add(uid)
    }
  }
}

/** Conditions that exclude each other. */
const exclusions = [
  ['Complete', 'Failed'],
  ['Complete', 'FailureTarget'],
  ['SuccessCriteriaMet', 'Failed'],
  ['SuccessCriteriaMet', 'FailureTarget'],
] as const
/** The conditions that end a Job, each with the one that announces it. */
const announcements = [
  ['Failed', 'FailureTarget'],
  ['Complete', 'SuccessCriteriaMet'],
] as const

function validateConditions(errors: FieldErrors, spec: JsonOf<JobSpec>, status: Status): void {
  const refuse = (what: string): void => errors.invalidUnshown('status.conditions', `cannot set ${what}`)
  for (const [one, other] of exclusions)
    if (holds(status, one) && holds(status, other)) refuse(`${one}=True and ${other}=true conditions`)
  for (const [end, first] of announcements)
    if (holds(status, end) && !holds(status, first)) refuse(`${end}=True condition without the ${first}=true condition`)
  if (has(spec, 'successPolicy') && holds(status, 'Complete') && !holds(status, 'SuccessCriteriaMet')) {
    refuse('Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True')
  }
}

function validateCompletionTime(errors: FieldErrors, status: Status): void {
  const [path, time] = ['status.completionTime', stringIn(status, 'completionTime')]
  if (time === '')
    return holds(status, 'Complete') ? errors.required(path, 'completionTime is required for Complete jobs') : undefined
  if (!holds(status, 'Complete'))
    errors.invalid(path, time, 'cannot set completionTime when there is no Complete=True condition')
  if (Date.parse(time) < Date.parse(stringIn(status, 'startTime')))
    errors.invalid(path, time, 'must be equal to or after `startTime`')
}

function validateFinished(errors: FieldErrors, spec: JsonOf<JobSpec>, status: Status): void {
  for (const field of ['active', 'terminating'] as const) {
    if (countIn(status, field) > 0)
      errors.invalid(`status.${field}`, status[field], `${field}>0 is invalid for finished job`)
  }
  const hadNothingToDo = isTrue(spec, 'suspend') && spec.completions === 0
  if (!has(status, 'startTime') && !hadNothingToDo)
    errors.required('status.startTime', 'startTime is required for finished job')
  const uncounted = objectIn(status, 'uncountedTerminatedPods')
  if (listIn(uncounted, 'succeeded').length + listIn(uncounted, 'failed').length > 0) {
    errors.invalid(
      'status.uncountedTerminatedPods',
      goStruct(uncounted, { Succeeded: null, Failed: null }),
      'must be empty for finished job',
    )
  }
}

/** The first index that both have. Each list is in order. */
function firstShared(some: readonly Interval[], others: readonly Interval[]): number | undefined {
  let at = 0
  for (const { first, last } of some) {
    while ((others[at]?.last ?? first) < first) at++
    const other = others[at]
    if (other !== undefined && other.first <= last) return Math.max(first, other.first)
  }
  return undefined
}

function validateIndexes(errors: FieldErrors, spec: JsonOf<JobSpec>, status: Status): void {
  const completions = numberIn(spec, 'completions')
  const isPerIndex = has(spec, 'backoffLimitPerIndex')
  const read = (field: 'completedIndexes' | 'failedIndexes', isChecked: boolean): readonly Interval[] => {
    const intervals = completions === undefined ? [] : parseIntervals(stringIn(status, field), completions)
    if (typeof intervals !== 'string') return intervals
    if (isChecked) errors.invalid(`status.${field}`, status[field], `error parsing ${field}: ${intervals}`)
    return []
  }
  const [completed, failed] = [read('completedIndexes', true), read('failedIndexes', isPerIndex)]
  if (has(status, 'completedIndexes') && spec.completionMode !== 'Indexed') {
    errors.invalid(
      'status.completedIndexes',
      status.completedIndexes,
      'cannot set non-empty completedIndexes when non-indexed completion mode',
    )
  }
  if (has(status, 'failedIndexes') && !isPerIndex) {
    errors.invalid(
      'status.failedIndexes',
      status.failedIndexes,
      'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
    )
  }
  const shared = firstShared(completed, failed)
  if (shared !== undefined)
    errors.invalid(
      'status.failedIndexes',
      status.failedIndexes,
      `failedIndexes and completedIndexes overlap at index: ${shared}`,
    )
}

function validateChange(errors: FieldErrors, spec: JsonOf<JobSpec>, status: Status, before: Status): void {
  const refuse = (what: string): void => errors.invalidUnshown('status.conditions', `cannot ${what}`)
  const isTakenBack = (type: string): boolean => holds(before, type) && !holds(status, type)
  for (const type of ['Failed', 'Complete', 'FailureTarget'])
    if (isTakenBack(type)) refuse(`disable the terminal ${type}=True condition`)
  // An Indexed Job that shrinks forgets the indexes that it no longer has.
  const isElastic = spec.completionMode === 'Indexed' && spec.completions === spec.parallelism
  for (const field of isElastic ? (['failed'] as const) : (['failed', 'succeeded'] as const)) {
    if (countIn(status, field) < countIn(before, field))
      errors.invalid(`status.${field}`, countIn(status, field), `cannot decrease the ${field} counter`)
  }
  if (has(status, 'completionTime') && has(before, 'completionTime'))
    errors.immutable('status.completionTime', status.completionTime, before.completionTime)
  const isResuming = holds(before, 'Suspended') && holds(status, 'Suspended', 'False')
  if (has(before, 'startTime') && status.startTime !== before.startTime && !isTrue(spec, 'suspend') && !isResuming) {
    errors.required('status.startTime', 'startTime cannot be removed for unsuspended job')
  }
  if (isTakenBack('SuccessCriteriaMet')) refuse('disable the SuccessCriteriaMet=True condition')
  if (holds(before, 'Complete') && !holds(before, 'SuccessCriteriaMet') && holds(status, 'SuccessCriteriaMet')) {
    refuse('set SuccessCriteriaMet=True for Job already has Complete=true conditions')
  }
}
