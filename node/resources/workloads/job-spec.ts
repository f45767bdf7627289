// What is wrong with the spec of a Job or of a CronJob's template: counts, modes and the template of its Pods.
// The order of the checks is the order of the causes that a client sees. Source: the Kubernetes API reference, JobSpec.
import { has, numberIn, objectIn, stringIn } from '../../objects/access.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { checkWord } from '../field-checks.ts'
import { indexedParallelismMost } from '../limits.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import { podWarnings } from '../pod/warnings.ts'
import { validateFailurePolicy, validateSuccessPolicy } from './job-policies.ts'
import { failedIndexesMost, managerMostBytes, manyCompletions, withManyCompletionsMost } from './limits.ts'
import type { JobSpec } from '../../objects/generated/batch-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const counts = ['parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit', 'ttlSecondsAfterFinished', 'backoffLimitPerIndex', 'maxFailedIndexes'] as const

/** Checks a Job's spec after its defaults, but for the selector, which a template of Jobs does not have. */
export function validateJobSpec(errors: FieldErrors, spec: JsonOf<JobSpec>, path: string): void {
  for (const field of counts) errors.nonNegative(`${path}.${field}`, numberIn(spec, field))
  if (has(spec, 'maxFailedIndexes') && !has(spec, 'backoffLimitPerIndex')) errors.required(`${path}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified')
  if (has(spec, 'managedBy')) validateManager(errors, stringIn(spec, 'managedBy'), `${path}.managedBy`)
  const mode = spec.completionMode ?? 'NonIndexed'
  checkWord(errors, `${path}.completionMode`, mode, ['NonIndexed', 'Indexed'])
  if (mode === 'Indexed') validateIndexed(errors, spec, path)
  for (const field of ['backoffLimitPerIndex', 'maxFailedIndexes'] as const) {
    if (mode === 'NonIndexed' && has(spec, field)) errors.invalid(`${path}.${field}`, spec[field], 'requires indexed completion mode')
  }
  const hasFailurePolicy = has(spec, 'podFailurePolicy')
  if (hasFailurePolicy) validateFailurePolicy(errors, spec, `${path}.podFailurePolicy`)
  if (has(spec, 'successPolicy')) validateSuccessPolicy(errors, spec, `${path}.successPolicy`)
  checkWord(errors, `${path}.podReplacementPolicy`, spec.podReplacementPolicy, hasFailurePolicy ? ['Failed'] : ['Failed', 'TerminatingOrFailed'])
  validatePodTemplate(errors, objectIn(spec, 'template'), `${path}.template`)
  validateRestartPolicy(errors, stringIn(spec, 'template', 'spec', 'restartPolicy'), `${path}.template.spec.restartPolicy`, hasFailurePolicy)
}

const pathCharacters = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+"
const pathPattern = new RegExp(`^${pathCharacters}$`)

/** A manager is named by a domain and a path: `example.com/queue`. */
function validateManager(errors: FieldErrors, manager: string, path: string): void {
  const [, domain, rest] = /^([^/]+)\/(.+)$/s.exec(manager) ?? []
  if (manager === '') errors.required(path)
  else if (domain === undefined || rest === undefined) errors.invalid(path, manager, 'must be a domain-prefixed path (such as "acme.io/foo")')
  else {
    errors.each(path, domain, dnsSubdomain(domain))
    if (!pathPattern.test(rest)) errors.invalid(path, rest, `Invalid path (regex used for validation is '${pathCharacters}')`)
  }
  if (manager.length > managerMostBytes) errors.tooManyBytes(path, managerMostBytes)
}

function validateIndexed(errors: FieldErrors, spec: JsonOf<JobSpec>, path: string): void {
  const completions = numberIn(spec, 'completions')
  const limit = (field: 'parallelism' | 'maxFailedIndexes', most: number, words: string): void => {
    if ((numberIn(spec, field) ?? most) > most) errors.invalid(`${path}.${field}`, spec[field], `must be less than or equal to ${words}`)
  }
  if (completions === undefined) errors.required(`${path}.completions`, 'when completion mode is Indexed')
  limit('parallelism', indexedParallelismMost, `${indexedParallelismMost} when completion mode is Indexed`)
  if (completions !== undefined) limit('maxFailedIndexes', completions, 'completions')
  limit('maxFailedIndexes', failedIndexesMost, String(failedIndexesMost))
  if ((completions ?? 0) <= manyCompletions || !has(spec, 'backoffLimitPerIndex')) return
  if (!has(spec, 'maxFailedIndexes')) errors.required(`${path}.maxFailedIndexes`, `must be specified when completions is above ${manyCompletions}`)
  const words = `${withManyCompletionsMost} when completions are above ${manyCompletions} and used with backoff limit per index`
  limit('parallelism', withManyCompletionsMost, words)
  limit('maxFailedIndexes', withManyCompletionsMost, words)
}

function validateRestartPolicy(errors: FieldErrors, policy: string, path: string, hasFailurePolicy: boolean): void {
  // `Always` is the default, so it is taken for none.
  if (policy === 'Always' || policy === '') return errors.required(path, 'valid values: "OnFailure", "Never"')
  checkWord(errors, path, policy, ['OnFailure', 'Never'])
  if (policy === 'OnFailure' && hasFailurePolicy) errors.invalid(path, policy, 'only "Never" is supported when podFailurePolicy is specified')
}

/** What to tell of a valid spec, which stands at `path`. */
export function jobSpecWarnings(spec: JsonOf<JobSpec>, path: string): readonly string[] {
  const isLarge = (numberIn(spec, 'completions') ?? 0) > manyCompletions && (numberIn(spec, 'parallelism') ?? 0) > withManyCompletionsMost
  const untracked = `${path}: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, `
    + 'Kubernetes might not be able to track completedIndexes when a big number of indexes fail'
  return [...(isLarge && spec.completionMode === 'Indexed' ? [untracked] : []), ...podWarnings(objectIn(spec, 'template'), `${path}.template`)]
}
