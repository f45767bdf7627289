// The selectors of a SubjectAccessReview. A node may list only what a field selector narrows to itself, so a review must weigh it too.
// Source: Kubernetes API reference, authorization.k8s.io/v1, FieldSelectorAttributes and LabelSelectorAttributes.
import { has, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { parseFieldSelector } from '../../objects/selector.ts'
import type { FieldError } from '../../resources/types.ts'

/** What a review's selectors come to. */
export interface ReviewedSelectors {
  readonly errors: readonly FieldError[]
  /** As a request would have it; empty if there is none, or it cannot be read. */
  readonly fieldSelector: string
  /** Says that a selector was left out. That can only make the answer a no. */
  readonly evaluationError: string | undefined
}

const root = 'spec.resourceAttributes'

function* requirementErrors(requirement: JsonObject, path: string): Iterable<FieldError> {
  const [operator, hasValues] = [stringIn(requirement, 'operator'), stringsIn(requirement, 'values').length > 0]
  if (stringIn(requirement, 'key') === '') yield { type: 'FieldValueRequired', field: `${path}.key`, detail: 'Required value: must be specified' }
  if (['In', 'NotIn'].includes(operator) && !hasValues) {
    yield { type: 'FieldValueRequired', field: `${path}.values`, detail: "Required value: must be specified when `operator` is 'In' or 'NotIn'" }
  }
  if (['Exists', 'DoesNotExist'].includes(operator) && hasValues) {
    yield { type: 'FieldValueForbidden', field: `${path}.values`, detail: "Forbidden: may not be specified when `operator` is 'Exists' or 'DoesNotExist'" }
  }
}

function* selectorErrors(selector: JsonObject, path: string): Iterable<FieldError> {
  const [raw, requirements] = [stringIn(selector, 'rawSelector'), objectsIn(selector, 'requirements')]
  if (raw !== '' && requirements.length > 0) {
    yield { type: 'FieldValueInvalid', field: `${path}.rawSelector`, detail: `Invalid value: ${JSON.stringify(raw)}: may not specified at the same time as requirements` }
  }
  if (raw === '' && requirements.length === 0) {
    yield { type: 'FieldValueRequired', field: `${path}.requirements`, detail: `Required value: when ${path} is specified, requirements or rawSelector is required` }
  }
  for (const [index, requirement] of requirements.entries()) yield* requirementErrors(requirement, `${path}.requirements[${index}]`)
}

/** A field selector can only say that a field is one value, or is not. */
function termOf(requirement: JsonObject): string | undefined {
  const sign = new Map([['In', '='], ['NotIn', '!=']]).get(stringIn(requirement, 'operator'))
  const [value, ...more] = stringsIn(requirement, 'values')
  if (sign === undefined || value === undefined || more.length > 0) return undefined
  const escaped = (text: string): string => text.replaceAll(/[\\,=]/g, '\\$&')
  return `${escaped(stringIn(requirement, 'key'))}${sign}${escaped(value)}`
}

/** Reads the selectors of `spec.resourceAttributes`. */
export function reviewedSelectors(attributes: JsonObject): ReviewedSelectors {
  const given = ['fieldSelector', 'labelSelector'].filter((name) => has(attributes, name))
  const errors = given.flatMap((name) => [...selectorErrors(objectIn(attributes, name), `${root}.${name}`)])
  const terms = objectsIn(attributes, 'fieldSelector', 'requirements').map(termOf)
  const text = stringIn(attributes, 'fieldSelector', 'rawSelector') || terms.filter((term) => term !== undefined).join(',')
  const isReadable = parseFieldSelector(text).ok
  const isWhole = isReadable && !terms.includes(undefined)
  return { errors, fieldSelector: isReadable ? text : '', evaluationError: isWhole ? undefined : `${root}.fieldSelector ignored due to parse error` }
}
