// What the kinds that keep Pods running share: a selector that must match the template's labels, the template itself, counts in a
// status, and numbers that may be percentages.
import { has, isEqual, listIn, numberIn, objectIn, stringIn } from '../../objects/access.ts'
import { matchesLabels, selectorOf } from '../../objects/selector.ts'
import { name } from '../cells.ts'
import { FieldErrors, goStringMap, verbatim } from '../field-errors.ts'
import { goSelector, validateLabelSelector } from '../label-selectors.ts'
import { goStruct } from '../pod/shown.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import { nameWarnings, podWarnings } from '../pod/warnings.ts'
import type { PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import type { LabelSelector } from '../../objects/generated/meta-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** The spec of an owner of Pods. */
export type OwnerSpec = JsonOf<{ readonly selector?: LabelSelector | undefined; readonly template?: PodTemplateSpec | undefined }>

/** A spec's selector as messages show it. */
export const shownSelector = (spec: OwnerSpec): Json | ReturnType<typeof verbatim> => (has(spec, 'selector') ? verbatim(goSelector(objectIn(spec, 'selector'))) : null)

/** Checks the form of the selector, and answers whether it can be read. `kind` is the word of the message for one that would select all Pods. */
export function validateSelector(errors: FieldErrors, spec: OwnerSpec, kind?: string): boolean {
  const selector = objectIn(spec, 'selector')
  const faults = new FieldErrors()
  validateLabelSelector(faults, selector, 'spec.selector')
  errors.addAll(faults)
  const isEmpty = has(spec, 'selector') && Object.keys(objectIn(selector, 'matchLabels')).length + listIn(selector, 'matchExpressions').length === 0
  if (isEmpty && kind !== undefined) errors.invalid('spec.selector', shownSelector(spec), `empty selector is invalid for ${kind}`)
  return faults.count() === 0
}

/** Says that the owner would not find its own Pods. */
export function reportUnselected(errors: FieldErrors, spec: JsonOf<{ readonly template?: PodTemplateSpec | undefined }>): void {
  const labels = objectIn(spec, 'template', 'metadata', 'labels')
  errors.invalid('spec.template.metadata.labels', verbatim(goStringMap(labels)), '`selector` does not match template `labels`')
}

/** The selector, which can be read, must match the template. A missing one matches nothing. */
export function validateSelected(errors: FieldErrors, spec: OwnerSpec): void {
  const labels = objectIn(spec, 'template', 'metadata', 'labels')
  if (!has(spec, 'selector') || !matchesLabels(selectorOf(spec.selector), labels)) reportUnselected(errors, spec)
}

/** The selector is fixed. */
export function validateSelectorKept(errors: FieldErrors, spec: OwnerSpec, before: OwnerSpec): void {
  if (!isEqual(spec.selector, before.selector)) errors.invalid('spec.selector', shownSelector(spec), 'field is immutable')
}

/** What Pods that are replaced for ever may not ask for. */
export function validateLongRunning(errors: FieldErrors, template: JsonOf<PodTemplateSpec>, kind: string): void {
  const policy = stringIn(template, 'spec', 'restartPolicy')
  if (policy !== 'Always') errors.notSupported('spec.template.spec.restartPolicy', policy, ['Always'])
  if (!has(template, 'spec', 'activeDeadlineSeconds')) return
  errors.forbidden('spec.template.spec.activeDeadlineSeconds', `activeDeadlineSeconds in ${kind} is not Supported`)
}

/** Checks selector and template of a ReplicaSet, or of a Deployment, which makes them. The reference's words mix up the two. */
export function validateReplicated(errors: FieldErrors, spec: OwnerSpec): void {
  if (!has(spec, 'selector')) errors.required('spec.selector')
  if (!validateSelector(errors, spec, 'deployment')) return errors.invalid('spec.selector', shownSelector(spec), 'invalid label selector')
  validateSelected(errors, spec)
  validatePodTemplate(errors, objectIn(spec, 'template'), 'spec.template')
  validateLongRunning(errors, objectIn(spec, 'template'), 'ReplicaSet')
}

/** Whether a write is worth its warnings: it makes the object, or changes what its generation counts. */
export function isNewGeneration(object: JsonObject, old: JsonObject | undefined): boolean {
  return old === undefined || numberIn(object, 'metadata', 'generation') !== numberIn(old, 'metadata', 'generation')
}

/** What to tell of the template under `spec.template`. */
export function templateWarnings(object: JsonObject, old: JsonObject | undefined): readonly string[] {
  return isNewGeneration(object, old) ? podWarnings(objectIn(object, 'spec', 'template'), 'spec.template') : []
}

/** What to tell of the name of a new object after which Pods are named. */
export function ownerNameWarnings(object: JsonObject, old: JsonObject | undefined): readonly string[] {
  return old === undefined ? nameWarnings(name(object), 'Pod names and hostnames') : []
}

/** Both. */
export const ownerWarnings = (object: JsonObject, old: JsonObject | undefined): readonly string[] => [...ownerNameWarnings(object, old), ...templateWarnings(object, old)]

/** The rules for the numbers in a kind's status. */
export interface Counts<Field extends string> {
  /** None of these is negative. */
  readonly all: readonly Field[]
  /** Those that count some of `replicas`. */
  readonly parts?: readonly Field[]
  /** How the message names `readyReplicas`, of which `availableReplicas` counts some. */
  readonly ready?: string
}

/** Checks the numbers in an object's status. */
export function validateCounts(errors: FieldErrors, object: JsonObject, old: JsonObject | undefined, { all, parts = [], ready }: Counts<string>): void {
  const count = (field: string): number => numberIn(object, 'status', field) ?? 0
  for (const field of all) errors.nonNegative(`status.${field}`, count(field))
  for (const field of parts) if (count(field) > count('replicas')) errors.invalid(`status.${field}`, count(field), 'cannot be greater than status.replicas')
  if (ready !== undefined && count('availableReplicas') > count('readyReplicas')) {
    errors.invalid('status.availableReplicas', count('availableReplicas'), `cannot be greater than ${ready}`)
  }
  const [collisions, before] = [numberIn(object, 'status', 'collisionCount'), numberIn(old, 'status', 'collisionCount')]
  if (before !== undefined && (collisions === undefined || collisions < before)) errors.invalid('status.collisionCount', collisions ?? 0, 'cannot be decremented')
}

/** How a Deployment or a DaemonSet is rolled out, as messages show it. */
export function shownStrategy(strategy: JsonObject): Json {
  const rolling = has(strategy, 'rollingUpdate') ? goStruct(objectIn(strategy, 'rollingUpdate'), { MaxUnavailable: 0, MaxSurge: 0 }) : null
  return { Type: stringIn(strategy, 'type'), RollingUpdate: rolling }
}

const percentage = /^[0-9]+%$/

/** A count or a percentage that is not negative. */
export function validateIntOrPercent(errors: FieldErrors, value: Json | undefined, path: string): void {
  if (typeof value === 'number') errors.nonNegative(path, value)
  else if (typeof value === 'string' && !percentage.test(value)) {
    errors.invalid(path, value, "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')")
  }
}

/** A percentage is at most the whole. */
export function validateAtMostAll(errors: FieldErrors, value: Json | undefined, path: string): void {
  if (typeof value === 'string' && percentage.test(value) && Number.parseInt(value, 10) > 100) errors.invalid(path, value, 'must not be greater than 100%')
}

/** Whether a count or a percentage is zero. Text that is no number counts as zero. */
export function isZero(value: Json | undefined): boolean {
  if (typeof value !== 'string') return (value ?? 0) === 0
  return !/^(?:[0-9]+%|[-+]?[0-9]+)$/.test(value) || Number.parseInt(value, 10) === 0
}
