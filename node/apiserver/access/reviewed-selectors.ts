// The selectors of a SubjectAccessReview. A node may list only what a field selector narrows to itself, so a review
// must weigh it too.
// Source: Kubernetes API reference, authorization.k8s.io/v1, FieldSelectorAttributes and LabelSelectorAttributes.
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { parseFieldSelector } from '../../objects/selector.ts'

/** What a review's selectors come to. */
export interface ReviewedSelectors {
  /** As a request would have it; empty if there is none, or it cannot be read. */
  readonly fieldSelector: string
  /** Says that a selector was left out. That can only make the answer a no. */
  readonly evaluationError: string | undefined
}

const root = 'spec.resourceAttributes'

/** A field selector can only say that a field is one value, or is not. */
function termOf(requirement: JsonObject): string | undefined {
  const sign = new Map([
    ['In', '='],
    ['NotIn', '!='],
  ]).get(stringIn(requirement, 'operator'))
  const [value, ...more] = stringsIn(requirement, 'values')
  if (sign === undefined || value === undefined || more.length > 0) return undefined
  const escaped = (text: string): string => text.replaceAll(/[\\,=]/g, '\\$&')
  return `${escaped(stringIn(requirement, 'key'))}${sign}${escaped(value)}`
}

/** Reads the selectors of `spec.resourceAttributes`. */
export function reviewedSelectors(attributes: JsonObject): ReviewedSelectors {
  const terms = objectsIn(attributes, 'fieldSelector', 'requirements').map(termOf)
  const text =
    stringIn(attributes, 'fieldSelector', 'rawSelector') || terms.filter((term) => term !== undefined).join(',')
  const isReadable = parseFieldSelector(text).ok
  const isWhole = isReadable && !terms.includes(undefined)
  return {
    fieldSelector: isReadable ? text : '',
    evaluationError: isWhole ? undefined : `${root}.fieldSelector ignored due to parse error`,
  }
}
