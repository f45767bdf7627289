// What is wrong with a change of a Job's spec: most of it is fixed, and its template changes only while the Job is
// suspended.
// Source: Kubernetes concepts, Jobs (Elastic Indexed Jobs, Mutable scheduling directives); KEP-5440.
import { has, isEqual, isTrue, mapField, mapItems, numberIn, objectIn, withFields } from '../../objects/access.ts'
import { podSpecDefaults } from '../pod/defaults.ts'
import { lastingLists } from '../pod/every-container.ts'
import { changedFields } from '../shown/changes.ts'
import { shownFailurePolicy, shownSuccessPolicy } from './job-policies.ts'
import { holds } from './job-status.ts'
import { validateSelectorKept } from './workload.ts'
import type { Job, JobSpec } from '../../objects/generated/batch-v1.ts'
import type { PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

/** Whether the Job is suspended, and none of its Pods is left. */
function isAtRest(job: JsonOf<Job>): boolean {
  const status = objectIn(job, 'status')
  const hasStopped = !has(status, 'startTime') || holds(status, 'Suspended')
  return isTrue(job, 'spec', 'suspend') && hasStopped && (numberIn(status, 'active') ?? 0) === 0
}

/**
 * The template without where its Pods may run and what they need, which a queue decides before it lets the Job go on.
 */
function withoutPlacement(template: JsonOf<PodTemplateSpec>): JsonObject {
  let spec = objectIn(template, 'spec')
  const affinity = withFields(objectIn(spec, 'affinity'), { nodeAffinity: undefined })
  spec = withFields(spec, { nodeSelector: undefined, tolerations: undefined, schedulingGates: undefined, affinity })
  for (const list of lastingLists)
    spec = mapItems(spec, list, (container) => withFields(container, { resources: undefined }))
  return { metadata: withFields(objectIn(template, 'metadata'), { labels: undefined, annotations: undefined }), spec }
}

function validateTemplateKept(errors: FieldErrors, spec: JsonOf<JobSpec>, old: JsonOf<Job>): void {
  const template = objectIn(spec, 'template')
  // It may be older than one of today's defaults.
  const stored = mapField(objectIn(old, 'spec', 'template'), 'spec', podSpecDefaults)
  const fixedPart = isAtRest(old) ? withoutPlacement : (whole: JsonObject): JsonObject => whole
  const changed = changedFields(fixedPart(template), fixedPart(stored), 'spec.template')
  if (changed !== undefined) errors.invalid('spec.template', changed, 'field is immutable')
}

function validateCompletionsChange(errors: FieldErrors, spec: JsonOf<JobSpec>, before: JsonOf<JobSpec>): void {
  if (spec.completionMode !== 'Indexed')
    return errors.immutable('spec.completions', spec.completions, before.completions)
  if (!has(spec, 'completions') || spec.completions === before.completions || spec.completions === spec.parallelism)
    return
  errors.invalid('spec.completions', spec.completions, 'can only be modified in tandem with spec.parallelism')
}

/** Checks what an update changes. */
export function validateJobChange(errors: FieldErrors, spec: JsonOf<JobSpec>, old: JsonOf<Job>): void {
  const before = objectIn(old, 'spec')
  if (isEqual(spec, before)) return
  validateCompletionsChange(errors, spec, before)
  validateSelectorKept(errors, spec, before)
  validateTemplateKept(errors, spec, old)
  errors.immutable('spec.completionMode', spec.completionMode, before.completionMode)
  errors.immutable('spec.podFailurePolicy', spec.podFailurePolicy, before.podFailurePolicy, shownFailurePolicy(spec))
  errors.immutable('spec.backoffLimitPerIndex', spec.backoffLimitPerIndex, before.backoffLimitPerIndex)
  errors.immutable('spec.managedBy', spec.managedBy, before.managedBy)
  errors.immutable('spec.successPolicy', spec.successPolicy, before.successPolicy, shownSuccessPolicy(spec))
}
