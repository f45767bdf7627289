// What is wrong with the policies by which a Job fails or succeeds early. Source: Kubernetes concepts, Jobs (Pod
// failure policy, Success policy).
import { has, listIn, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { qualifiedName } from '../../objects/names.ts'
import { parseIntervals } from '../../objects/pods/indexes.ts'
import { checkWord } from '../field-checks.ts'
import { successPolicyRulesMost } from '../limits.ts'
import { lastingLists } from '../pod/every-container.ts'
import { exitCodesMost } from '../pod/limits.ts'
import { goStruct } from '../pod/shown.ts'
import { failureRulesMost, succeededIndexesMostBytes } from './limits.ts'
import type {
  JobSpec,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyRule,
  SuccessPolicyRule,
} from '../../objects/generated/batch-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

/** A missing word is answered with those that could stand there. */
function requireWord(errors: FieldErrors, path: string, word: string, words: readonly string[]): void {
  if (word === '') errors.required(path, `valid values: ["${words.join('" "')}"]`)
  else checkWord(errors, path, word, words)
}

/** Checks `podFailurePolicy`, which stands at `path`. */
export function validateFailurePolicy(errors: FieldErrors, spec: JsonOf<JobSpec>, path: string): void {
  const containers = new Set(
    lastingLists
      .flatMap((list) => objectsIn(spec, 'template', 'spec', list))
      .map((container) => stringIn(container, 'name')),
  )
  const rules = objectsIn(spec, 'podFailurePolicy', 'rules')
  if (rules.length > failureRulesMost) errors.tooMany(`${path}.rules`, rules.length, failureRulesMost)
  for (const [at, rule] of rules.entries()) {
    const own = `${path}.rules[${at}]`
    const action = stringIn(rule, 'action')
    requireWord(errors, `${own}.action`, action, ['Count', 'FailIndex', 'FailJob', 'Ignore'])
    if (action === 'FailIndex' && !has(spec, 'backoffLimitPerIndex'))
      errors.invalid(`${own}.action`, action, 'requires the backoffLimitPerIndex to be set')
    const [hasCodes, hasPatterns] = [has(rule, 'onExitCodes'), listIn(rule, 'onPodConditions').length > 0]
    if (hasCodes) validateExitCodes(errors, objectIn(rule, 'onExitCodes'), `${own}.onExitCodes`, containers)
    validatePatterns(errors, rule, `${own}.onPodConditions`)
    if (hasCodes && hasPatterns)
      errors.invalidUnshown(own, 'specifying both OnExitCodes and OnPodConditions is not supported')
    if (!hasCodes && !hasPatterns)
      errors.invalidUnshown(own, 'specifying one of OnExitCodes and OnPodConditions is required')
  }
}

function validatePatterns(errors: FieldErrors, rule: JsonOf<PodFailurePolicyRule>, path: string): void {
  const patterns = objectsIn(rule, 'onPodConditions')
  if (patterns.length > failureRulesMost) errors.tooMany(path, patterns.length, failureRulesMost)
  for (const [at, pattern] of patterns.entries()) {
    errors.each(`${path}[${at}].type`, stringIn(pattern, 'type'), qualifiedName(stringIn(pattern, 'type')))
    requireWord(errors, `${path}[${at}].status`, stringIn(pattern, 'status'), ['False', 'True', 'Unknown'])
  }
}

function validateExitCodes(
  errors: FieldErrors,
  codes: JsonOf<PodFailurePolicyOnExitCodesRequirement>,
  path: string,
  containers: ReadonlySet<string>,
): void {
  const [operator, container] = [stringIn(codes, 'operator'), stringIn(codes, 'containerName')]
  const values = listIn(codes, 'values').map(Number)
  requireWord(errors, `${path}.operator`, operator, ['In', 'NotIn'])
  if (has(codes, 'containerName') && !containers.has(container)) {
    errors.invalid(
      `${path}.containerName`,
      container,
      'must be one of the container or initContainer names in the pod template',
    )
  }
  if (values.length === 0) errors.invalid(`${path}.values`, codes.values, 'at least one value is required')
  if (values.length > exitCodesMost) errors.tooMany(`${path}.values`, values.length, exitCodesMost)
  const seen = new Set<number>()
  for (const [at, value] of values.entries()) {
    if (operator === 'In' && value === 0)
      errors.invalid(`${path}.values[${at}]`, value, 'must not be 0 for the In operator')
    if (seen.has(value)) errors.duplicate(`${path}.values[${at}]`, value)
    seen.add(value)
  }
  if (values.some((value, at) => value < (values[at - 1] ?? value)))
    errors.invalid(`${path}.values`, values, 'must be ordered')
}

const shownList = (holder: JsonObject, list: string, shown: (item: JsonObject) => Json): Json =>
  has(holder, list) ? objectsIn(holder, list).map(shown) : null

/** `successPolicy` as messages show it. */
export function shownSuccessPolicy(spec: JsonOf<JobSpec>): Json {
  if (!has(spec, 'successPolicy')) return null
  return {
    Rules: shownList(objectIn(spec, 'successPolicy'), 'rules', (rule) =>
      goStruct(rule, { SucceededIndexes: null, SucceededCount: null }),
    ),
  }
}

/** `podFailurePolicy` as messages show it. */
export function shownFailurePolicy(spec: JsonOf<JobSpec>): Json {
  const shownRule = (rule: JsonOf<PodFailurePolicyRule>): Json => ({
    Action: stringIn(rule, 'action'),
    OnExitCodes: has(rule, 'onExitCodes')
      ? goStruct(objectIn(rule, 'onExitCodes'), { ContainerName: null, Operator: '', Values: null })
      : null,
    OnPodConditions: shownList(rule, 'onPodConditions', (pattern) => goStruct(pattern, { Type: '', Status: '' })),
  })
  return has(spec, 'podFailurePolicy')
    ? { Rules: shownList(objectIn(spec, 'podFailurePolicy'), 'rules', shownRule) }
    : null
}

/** Checks `successPolicy`, which stands at `path`. */
export function validateSuccessPolicy(errors: FieldErrors, spec: JsonOf<JobSpec>, path: string): void {
  if (stringIn(spec, 'completionMode') !== 'Indexed')
    return errors.invalid(path, shownSuccessPolicy(spec), 'requires indexed completion mode')
  const rules = objectsIn(spec, 'successPolicy', 'rules')
  const completions = numberIn(spec, 'completions')
  if (rules.length === 0)
    errors.required(`${path}.rules`, 'at least one rules must be specified when the successPolicy is specified')
  if (rules.length > successPolicyRulesMost) errors.tooMany(`${path}.rules`, rules.length, successPolicyRulesMost)
  // That they are missing has been said.
  if (completions === undefined) return
  for (const [at, rule] of rules.entries()) validateSuccessRule(errors, rule, `${path}.rules[${at}]`, completions)
}

function validateSuccessRule(
  errors: FieldErrors,
  rule: JsonOf<SuccessPolicyRule>,
  path: string,
  completions: number,
): void {
  const [count, text] = [numberIn(rule, 'succeededCount'), stringIn(rule, 'succeededIndexes')]
  const hasIndexes = has(rule, 'succeededIndexes')
  if (count === undefined && !hasIndexes)
    errors.required(path, 'at least one of succeededCount or succeededIndexes must be specified')
  if (text.length > succeededIndexesMostBytes)
    errors.tooManyBytes(`${path}.succeededIndexes`, succeededIndexesMostBytes)
  const intervals = parseIntervals(text, completions)
  if (typeof intervals === 'string')
    errors.invalid(`${path}.succeededIndexes`, text, `error parsing succeededIndexes: ${intervals}`)
  if (count === undefined) return
  const named =
    typeof intervals === 'string' ? 0 : intervals.reduce((sum, { first, last }) => sum + last - first + 1, 0)
  const exceeds = (most: number, what: string): void =>
    errors.invalid(`${path}.succeededCount`, count, `must be less than or equal to ${most} (the number of ${what})`)
  errors.nonNegative(`${path}.succeededCount`, count)
  if (count > completions) exceeds(completions, 'specified completions')
  if (hasIndexes && count > named) exceeds(named, 'indexes in the specified succeededIndexes field')
}
