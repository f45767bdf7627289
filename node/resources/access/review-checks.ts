// What is wrong with a question of who may do what: SubjectAccessReview and its two relatives. verbs/reviews.ts answers
// the others.
// Source: Kubernetes API reference, authorization.k8s.io/v1.
import { has, listIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { innerForm } from '../shown/inner-form.ts'
import type { LabelSelectorAttributes, SubjectAccessReview } from '../../objects/generated/authorization-v1.ts'
import { labelValueErrors, qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { FieldErrors } from '../field-errors.ts'
import type { FieldError } from '../types.ts'

type Review = JsonOf<SubjectAccessReview>

/** An operator that this server does not know is let through: a newer client may ask. */
function validateSelector(
  errors: FieldErrors,
  selector: JsonOf<LabelSelectorAttributes>,
  path: string,
  isOfLabels: boolean,
): void {
  const text = stringIn(selector, 'rawSelector')
  const requirements = objectsIn(selector, 'requirements')
  if (text !== '' && requirements.length > 0)
    errors.invalid(`${path}.rawSelector`, text, 'may not specified at the same time as requirements')
  if (text === '' && requirements.length === 0)
    errors.required(`${path}.requirements`, `when ${path} is specified, requirements or rawSelector is required`)
  for (const [at, requirement] of requirements.entries()) {
    const own = `${path}.requirements[${at}]`
    const key = stringIn(requirement, 'key')
    const operator = stringIn(requirement, 'operator')
    const values = stringsIn(requirement, 'values')
    if (!isOfLabels && key === '') errors.required(`${own}.key`, 'must be specified')
    if (['In', 'NotIn'].includes(operator) && values.length === 0)
      errors.required(`${own}.values`, "must be specified when `operator` is 'In' or 'NotIn'")
    if (['Exists', 'DoesNotExist'].includes(operator) && values.length > 0) {
      errors.forbidden(`${own}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
    }
    if (!isOfLabels) continue
    errors.each(`${own}.key`, key, qualifiedName(key))
    for (const [index, value] of values.entries())
      errors.each(`${own}.values[${index}]`, value, labelValueErrors(value))
  }
}

const shownPath = (review: Review): { readonly Path: string; readonly Verb: string } => ({
  Path: stringIn(review, 'spec', 'nonResourceAttributes', 'path'),
  Verb: stringIn(review, 'spec', 'nonResourceAttributes', 'verb'),
})

function validateSpec(errors: FieldErrors, review: Review): void {
  const spec = objectIn(review, 'spec')
  const isOfResource = has(spec, 'resourceAttributes')
  const isOfPath = has(spec, 'nonResourceAttributes')
  if (isOfResource && isOfPath)
    errors.invalid(
      'spec.nonResourceAttributes',
      shownPath(review),
      'cannot be specified in combination with resourceAttributes',
    )
  if (!isOfResource && !isOfPath)
    errors.invalid(
      'spec.resourceAttributes',
      null,
      'exactly one of nonResourceAttributes or resourceAttributes must be specified',
    )
  const isOfNobody = stringIn(spec, 'user') === '' && listIn(spec, 'groups').length === 0
  if (isOfNobody && review.kind !== 'SelfSubjectAccessReview')
    errors.invalid('spec.user', '', 'at least one of user or group must be specified')
  for (const field of ['fieldSelector', 'labelSelector'] as const) {
    if (!has(spec, 'resourceAttributes', field)) continue
    validateSelector(
      errors,
      objectIn(spec, 'resourceAttributes', field),
      `spec.resourceAttributes.${field}`,
      field === 'labelSelector',
    )
  }
}

/** The faults of a review. `namespace` is that of the request, which only a LocalSubjectAccessReview has. */
export function accessReviewErrors(review: Review, namespace: string): readonly FieldError[] {
  const errors = new FieldErrors()
  const isLocal = namespace !== ''
  validateSpec(errors, review)
  const stated = withFields(metadataOf(review), { managedFields: undefined, namespace: undefined })
  if (Object.values(stated).some((value) => value !== null)) {
    errors.invalid(
      'metadata',
      innerForm('ObjectMeta', metadataOf(review)),
      isLocal ? 'must be empty except for namespace' : 'must be empty',
    )
  }
  if (!isLocal) return errors.list()
  const asked = stringIn(review, 'spec', 'resourceAttributes', 'namespace')
  if (has(review, 'spec', 'resourceAttributes') && asked !== namespace)
    errors.invalid('spec.resourceAttributes.namespace', asked, 'must match metadata.namespace')
  if (has(review, 'spec', 'nonResourceAttributes'))
    errors.invalid('spec.nonResourceAttributes', shownPath(review), 'disallowed on this kind of request')
  return errors.list()
}
