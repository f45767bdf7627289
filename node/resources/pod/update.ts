// What is wrong with a change of a Pod: almost everything of it is fixed once it exists. Resizes and the status have
// files of their own.
// Source: Kubernetes concepts, Pods (Pod update and replacement), Pod scheduling readiness, Ephemeral containers.
import { has, isEqual, listIn, numberIn, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import { between } from '../../objects/names.ts'
import { byValue } from '../../objects/patch/identity.ts'
import { isMirrorPod } from '../../objects/pods/references.ts'
import { goQuoted, goStringMap, verbatim } from '../field-errors.ts'
import { shownChange } from '../shown/changes.ts'
import { innerForm } from '../shown/inner-form.ts'
import { validateAnnotationChanges } from './annotations.ts'
import { lastingLists } from './every-container.ts'
import { demanded } from './placement.ts'
import { deadlineMost, validatePodSpec } from './validate.ts'
import type { NodeSelectorTerm, Pod, PodSpec, Toleration } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const changeable = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
]

/** Checks an update through the Pod's own path. */
export function validatePodUpdate(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod>): void {
  const [spec, before] = [objectIn(pod, 'spec'), objectIn(old, 'spec')]
  // Most updates are of labels and finalizers. The stored spec brings no fault.
  if (isEqual(spec, before)) return validateAnnotationChanges(errors, pod, old)
  validatePodSpec(errors, pod)
  validateAnnotationChanges(errors, pod, old)
  for (const list of lastingLists) {
    if (listIn(spec, list).length !== listIn(before, list).length)
      return errors.forbidden(`spec.${list}`, 'pod updates may not add or remove containers')
  }
  if (
    !validateDeadlineChange(errors, numberIn(spec, 'activeDeadlineSeconds'), numberIn(before, 'activeDeadlineSeconds'))
  )
    return
  validateTolerationsKept(errors, spec, before)
  validateGatesLifted(errors, spec, before)
  const isGated = listIn(before, 'schedulingGates').length > 0
  if (isGated) validateNarrowing(errors, spec, before)
  const changed = shownChange('PodSpec', withoutAllowedChanges(spec, before, isGated), before, 'spec')
  if (changed !== undefined)
    errors.forbidden('spec', `pod updates may not change fields other than ${changeable.join(',')}\n${changed}`)
}

/** Answers whether further checks are of use. */
function validateDeadlineChange(errors: FieldErrors, seconds: number | undefined, before: number | undefined): boolean {
  const path = 'spec.activeDeadlineSeconds'
  if (seconds === undefined) {
    if (before !== undefined) errors.invalid(path, null, 'must not update from a positive integer to nil value')
    return true
  }
  const isInRange = seconds >= 0 && seconds <= deadlineMost
  if (isInRange && seconds <= (before ?? seconds)) return true
  errors.invalid(path, seconds, isInRange ? 'must be less than or equal to previous value' : between(0, deadlineMost))
  return false
}

function validateTolerationsKept(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): void {
  const textOf = (toleration: JsonOf<Toleration>): string =>
    byValue(withFields(toleration, { tolerationSeconds: undefined }))
  const present = new Set(objectsIn(spec, 'tolerations').map(textOf))
  if (objectsIn(before, 'tolerations').every((known) => present.has(textOf(known)))) return
  errors.forbidden('spec.tolerations', 'existing toleration can not be modified except its tolerationSeconds')
}

function validateGatesLifted(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): void {
  const known = new Set(objectsIn(before, 'schedulingGates').map((gate) => stringIn(gate, 'name')))
  const places = new Map(objectsIn(spec, 'schedulingGates').map((gate, at) => [stringIn(gate, 'name'), at]))
  for (const [name, at] of places) {
    if (!known.has(name))
      errors.forbidden(
        `spec.schedulingGates[${at}].name`,
        `only deletion is allowed, but found new scheduling gate '${name}'`,
      )
  }
}

const requirementLists = ['matchExpressions', 'matchFields'] as const

/** An empty term matches nothing, so its first requirement would widen the choice. */
function narrows(term: JsonOf<NodeSelectorTerm>, old: JsonOf<NodeSelectorTerm>): boolean {
  const isEmpty = (one: JsonOf<NodeSelectorTerm>): boolean =>
    requirementLists.every((list) => listIn(one, list).length === 0)
  if (isEmpty(old)) return isEmpty(term)
  return requirementLists.every((list) =>
    isEqual(listIn(term, list).slice(0, listIn(old, list).length), listIn(old, list)),
  )
}

/**
 * While a Pod has gates, the choice of its Nodes may be narrowed. Terms are alternatives: another one would widen it.
 * Preferences are free.
 */
function validateNarrowing(errors: FieldErrors, spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): void {
  const selector = objectIn(spec, 'nodeSelector')
  if (Object.entries(objectIn(before, 'nodeSelector')).some(([key, value]) => selector[key] !== value)) {
    errors.invalid(
      'spec.nodeSelector',
      verbatim(goStringMap(selector)),
      'only additions to spec.nodeSelector are allowed (no mutations or deletions)',
    )
  }
  const termsOf = (of: JsonOf<PodSpec>): readonly JsonOf<NodeSelectorTerm>[] =>
    objectsIn(of, 'affinity', 'nodeAffinity', demanded, 'nodeSelectorTerms')
  const [terms, known] = [termsOf(spec), termsOf(before)]
  const path = `spec.affinity.nodeAffinity.${demanded}.nodeSelectorTerms`
  if (known.length > 0 && terms.length !== known.length) {
    return errors.invalid(
      path,
      terms.length === 0 ? null : innerForm('NodeSelectorTerm', terms),
      'no additions/deletions to non-empty NodeSelectorTerms list are allowed',
    )
  }
  for (const [at, old] of known.entries()) {
    const term = terms[at] ?? {}
    if (!narrows(term, old))
      errors.invalid(
        `${path}[${at}]`,
        innerForm('NodeSelectorTerm', term),
        'only additions are allowed (no mutations or deletions)',
      )
  }
}

/** The spec with all that has rules of its own for a change put back as it was. */
function withoutAllowedChanges(spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>, isGated: boolean): JsonOf<PodSpec> {
  const { activeDeadlineSeconds, tolerations, schedulingGates, nodeSelector, terminationGracePeriodSeconds } = before
  let result = withFields(spec, { activeDeadlineSeconds, tolerations, schedulingGates })
  for (const list of lastingLists.filter((name) => has(spec, name))) {
    const known = objectsIn(before, list)
    result = withFields(result, {
      [list]: objectsIn(spec, list).map((container, at) => withFields(container, { image: known[at]?.image })),
    })
  }
  if (isGated) result = withFields(result, { nodeSelector, affinity: withOldNodeAffinity(spec, before) })
  const becomesValid =
    (numberIn(before, 'terminationGracePeriodSeconds') ?? 0) < 0 && spec.terminationGracePeriodSeconds === 1
  return becomesValid ? withFields(result, { terminationGracePeriodSeconds }) : result
}

function withOldNodeAffinity(spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): Json | undefined {
  const known = objectIn(before, 'affinity')
  const affinity = withFields(objectIn(spec, 'affinity'), { nodeAffinity: known.nodeAffinity })
  return isEqual(affinity, known) ? before.affinity : affinity
}

/** Checks an update through `ephemeralcontainers`: they are added, and then stay as they are. */
export function validateAddedContainers(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod>): void {
  if (isMirrorPod(old) && pod !== old) return errors.forbidden('[]', 'static pods do not support ephemeral containers')
  validatePodSpec(errors, pod)
  const given = new Map(
    objectsIn(pod, 'spec', 'ephemeralContainers').map((container) => [stringIn(container, 'name'), container]),
  )
  for (const [at, known] of objectsIn(old, 'spec', 'ephemeralContainers').entries()) {
    const name = stringIn(known, 'name')
    const forbid = (what: string): void =>
      errors.forbidden('spec.ephemeralContainers', `existing ephemeral containers ${goQuoted(name)} may not be ${what}`)
    const changed = shownChange(
      'EphemeralContainer',
      given.get(name) ?? known,
      known,
      `spec.ephemeralContainers[${at}]`,
    )
    if (!given.has(name)) forbid('removed\n')
    else if (changed !== undefined) forbid(`changed\n${changed}`)
  }
}
