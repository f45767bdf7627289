// Jobs: Pods that run until enough of them have succeeded. The server makes selector and labels itself, so that two Jobs
// of one template never count each other's Pods. Source: Kubernetes concepts, Jobs.
import { speaks } from '../../base/releases.ts'
import { has, isTrue, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, valueIn, withDefaults, withFields, withTexts } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { dnsLabel } from '../../objects/names.ts'
import { matchesLabels, selectorOf } from '../../objects/selector.ts'
import { shortDuration, timeMs } from '../../objects/times.ts'
import { age, containerCells, name, selectorCell } from '../cells.ts'
import { FieldErrors, goStringMap, verbatim } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { templateDefaults } from '../pod/defaults.ts'
import { jobSpecWarnings, validateJobSpec } from './job-spec.ts'
import { holds, validateJobStatus } from './job-status.ts'
import { validateJobChange } from './job-update.ts'
import { isNewGeneration, ownerNameWarnings, shownSelector, validateSelected, validateSelector } from './workload.ts'
import type { Job, JobSpec } from '../../objects/generated/batch-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { StrategyContext } from '../types.ts'

const unlimited = 2 ** 31 - 1

/** What a Job's spec holds when nothing is said. */
function specDefaults(given: JsonOf<JobSpec>): JsonOf<JobSpec> {
  const isOpen = !has(given, 'completions') && !has(given, 'parallelism')
  const spec = withDefaults(given, {
    completions: isOpen ? 1 : undefined,
    parallelism: 1,
    backoffLimit: has(given, 'backoffLimitPerIndex') ? unlimited : 6,
    completionMode: 'NonIndexed',
    suspend: false,
    manualSelector: false,
    podReplacementPolicy: has(given, 'podFailurePolicy') ? 'Failed' : 'TerminatingOrFailed',
  })
  return mapField(spec, 'podFailurePolicy', (policy) => mapItems(policy, 'rules', (rule) => mapItems(rule, 'onPodConditions', (pattern) => withTexts(pattern, { status: 'True' }))))
}

/** Labels that name the Job, in the form of today and in that of old releases. */
export function generatedLabels(uid: string, job: string): JsonObject {
  return { 'batch.kubernetes.io/controller-uid': uid, 'batch.kubernetes.io/job-name': job, 'controller-uid': uid, 'job-name': job }
}

const uidLabel = 'batch.kubernetes.io/controller-uid'

/** A new Job's spec with its selector and its template's labels. What the user has set otherwise is left, to be refused. */
function withSelector(spec: JsonOf<JobSpec>, job: JsonOf<Job>): JsonObject {
  const uid = stringIn(job, 'metadata', 'uid')
  const [stated, generated] = [objectIn(spec, 'template', 'metadata', 'labels'), generatedLabels(uid, name(job))]
  // Nobody would hear of it if the Jobs of a CronJob were refused.
  const isScheduled = objectsIn(job, 'metadata', 'ownerReferences').some(({ kind }) => kind === 'CronJob')
  const labels = isScheduled ? { ...stated, ...generated } : { ...generated, ...stated }
  const selector = withFields(objectIn(spec, 'selector'), { matchLabels: { [uidLabel]: uid, ...objectIn(spec, 'selector', 'matchLabels') } })
  const template = objectIn(spec, 'template')
  return withFields(spec, { selector, template: withFields(template, { metadata: withFields(metadataOf(template), { labels }) }) })
}

const templateLabels = (job: JsonOf<Job>): Json | undefined => valueIn(job, 'spec', 'template', 'metadata', 'labels')

/** A Job without labels has those of its template: the very same object, by which `prepare` knows. */
function defaults(given: JsonOf<Job>): JsonObject {
  const job = mapField(templateDefaults(given), 'spec', specDefaults)
  return mapField(job, 'metadata', (metadata) => withDefaults(metadata, { labels: templateLabels(job) }))
}

function prepare(job: JsonOf<Job>, old: JsonOf<Job> | undefined): JsonObject {
  if (old !== undefined || isTrue(job, 'spec', 'manualSelector')) return job
  const selected = mapField(job, 'spec', (spec) => withSelector(spec, job))
  const hasOwnLabels = has(job, 'metadata', 'labels') && valueIn(job, 'metadata', 'labels') !== templateLabels(job)
  return hasOwnLabels ? selected : mapField(selected, 'metadata', (metadata) => withFields(metadata, { labels: templateLabels(selected) }))
}

/** Unless the user takes care of them, selector and labels are those that tell this Job's Pods from all others. */
function validateGenerated(errors: FieldErrors, job: JsonOf<Job>): void {
  const spec = objectIn(job, 'spec')
  if (isTrue(spec, 'manualSelector') || !has(spec, 'selector')) return
  const labels = objectIn(spec, 'template', 'metadata', 'labels')
  const generated = generatedLabels(stringIn(job, 'metadata', 'uid'), name(job))
  for (const [key, value] of Object.entries(generated)) {
    const [path, demand] = [`spec.template.metadata.labels[${key}]`, `must be '${String(value)}'`]
    if (labels[key] === undefined) errors.required(path, demand)
    else if (labels[key] !== value) errors.invalid(path, verbatim(goStringMap(labels)), demand)
  }
  if (!validateSelector(new FieldErrors(), spec) || matchesLabels(selectorOf(spec.selector), generated)) return
  errors.invalid('spec.selector', shownSelector(spec), '`selector` not auto-generated')
}

/** The Pods of an Indexed Job have its name and their index as their hostnames. */
function validateHostnames(errors: FieldErrors, job: JsonOf<Job>): void {
  const completions = numberIn(job, 'spec', 'completions') ?? 0
  if (stringIn(job, 'spec', 'completionMode') !== 'Indexed' || completions <= 0) return
  const longest = `${name(job)}-${completions - 1}`
  if (dnsLabel(longest).length > 0) errors.invalid('metadata.name', name(job), `will not able to create pod with invalid DNS label: ${longest}`)
}

function validate(errors: FieldErrors, job: JsonOf<Job>, old: JsonOf<Job> | undefined, context: StrategyContext): void {
  if (context.subresource === 'status') {
    // The controller of an older peer knows nothing of these rules.
    if (old !== undefined && speaks(context, '1.36')) validateJobStatus(errors, job, old)
    return
  }
  const spec = objectIn(job, 'spec')
  validateGenerated(errors, job)
  validateJobSpec(errors, spec, 'spec')
  if (!has(spec, 'selector')) errors.required('spec.selector')
  if (validateSelector(errors, spec)) validateSelected(errors, spec)
  validateHostnames(errors, job)
  if (old !== undefined) validateJobChange(errors, spec, old)
}

/** The state as one word, the most final one first. */
function stateCell(job: JsonOf<Job>): string {
  const firstOf = (...types: readonly string[]): string | undefined => types.find((type) => holds(objectIn(job, 'status'), type))
  const isDeleted = has(job, 'metadata', 'deletionTimestamp')
  return firstOf('Complete', 'Failed') ?? (isDeleted ? 'Terminating' : firstOf('Suspended', 'FailureTarget', 'SuccessCriteriaMet')) ?? 'Running'
}

function completionsCell(job: JsonOf<Job>): string {
  const succeeded = numberIn(job, 'status', 'succeeded') ?? 0
  const completions = numberIn(job, 'spec', 'completions')
  if (completions !== undefined) return `${succeeded}/${completions}`
  const parallelism = numberIn(job, 'spec', 'parallelism') ?? 0
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`
}

function durationCell(job: JsonOf<Job>, nowMs: number): string {
  const startedMs = timeMs(valueIn(job, 'status', 'startTime'))
  return startedMs === undefined ? '' : shortDuration((timeMs(valueIn(job, 'status', 'completionTime')) ?? nowMs) - startedMs)
}

export const jobs = defineKind({
  key: 'batch/v1/jobs',
  definition: 'io.k8s.api.batch.v1.Job',
  subresources: ['status'],
  hasGeneration: true,
  defaults,
  prepare,
  validate,
  warnings: (job, old) => [...ownerNameWarnings(job, old), ...(isNewGeneration(job, old) ? jobSpecWarnings(objectIn(job, 'spec'), 'spec') : [])],
  cells: (object, nowMs) => [
    name(object), stateCell(object), completionsCell(object), durationCell(object, nowMs), age(object, nowMs),
    ...containerCells(objectIn(object, 'spec', 'template', 'spec')), selectorCell(valueIn(object, 'spec', 'selector')),
  ],
  selectable: (object) => ({ 'status.successful': String(numberIn(object, 'status', 'succeeded') ?? 0) }),
  // As the reference does for this version: who deletes a Job without a word keeps its Pods.
  defaultPropagation: 'Orphan',
})
