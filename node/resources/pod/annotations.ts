// What is wrong with those annotations of a Pod, or of a template, that mean something to the cluster.
import { has, objectIn, stringIn } from '../../objects/access.ts'
import { decodeTyped } from '../../objects/decode.ts'
import { mirrorAnnotation } from '../../objects/pods/references.ts'
import { validateTolerations } from './placement.ts'
import { appArmorPrefix, validateProfileAnnotations } from './profiles.ts'
import type { Pod, PodSpec } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const deletionCostKey = 'controller.kubernetes.io/pod-deletion-cost'
const tolerationsKey = 'scheduler.alpha.kubernetes.io/tolerations'

function isDeletionCost(text: string): boolean {
  return /^(?:0|[1-9]\d*|-\d+)$/.test(text) && Number(text) >= -(2 ** 31) && Number(text) < 2 ** 31
}

/** Tolerations as they were written before Pods had a field for them. Nothing reads them. */
function validateAnnotatedTolerations(errors: FieldErrors, text: string, path: string): void {
  let tolerations: Json
  try {
    tolerations = JSON.parse(text)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return errors.invalid(path, tolerationsKey, error.message)
  }
  const spec = { tolerations }
  if (decodeTyped(spec, 'io.k8s.api.core.v1.PodSpec').ok) validateTolerations(errors, spec, path, tolerationsKey)
  else errors.invalid(path, tolerationsKey, 'must be a list of tolerations')
}

/** Checks the annotations, which stand at `path`. */
export function validatePodAnnotations(
  errors: FieldErrors,
  annotations: JsonObject,
  spec: JsonOf<PodSpec>,
  path: string,
): void {
  if (has(annotations, mirrorAnnotation) && stringIn(spec, 'nodeName') === '') {
    errors.invalid(
      `${path}[${mirrorAnnotation}]`,
      stringIn(annotations, mirrorAnnotation),
      'must set spec.nodeName if mirror pod annotation is set',
    )
  }
  if (stringIn(annotations, tolerationsKey) !== '')
    validateAnnotatedTolerations(errors, stringIn(annotations, tolerationsKey), path)
  const cost = stringIn(annotations, deletionCostKey)
  if (has(annotations, deletionCostKey) && !isDeletionCost(cost))
    errors.invalid(`${path}[${deletionCostKey}]`, cost, 'must be a 32bit integer')
  validateProfileAnnotations(errors, annotations, spec, path)
}

/** Annotations that say how a Pod runs are as fixed as its spec. */
export function validateAnnotationChanges(errors: FieldErrors, pod: JsonOf<Pod>, old: JsonOf<Pod>): void {
  const now: JsonObject = objectIn(pod, 'metadata', 'annotations')
  const before: JsonObject = objectIn(old, 'metadata', 'annotations')
  for (const key of Object.keys({ ...before, ...now })) {
    if (now[key] === before[key] || !(key.startsWith(appArmorPrefix) || key === mirrorAnnotation)) continue
    const what = key === mirrorAnnotation ? 'mirror pod annotation' : 'AppArmor annotations'
    errors.forbidden(
      `metadata.annotations[${key}]`,
      `may not ${before[key] === undefined ? 'add' : 'remove or update'} ${what}`,
    )
  }
  validatePodAnnotations(errors, now, objectIn(pod, 'spec'), 'metadata.annotations')
}
