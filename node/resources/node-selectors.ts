// What is wrong with a selector of Nodes, as Pods and volumes have it, in the words of the reference server.
import { objectsIn, stringIn, stringsIn } from '../objects/access.ts'
import { dnsSubdomain, labelValueErrors, qualifiedName } from '../objects/names.ts'
import type { FieldErrors } from './field-errors.ts'
import type { NodeSelector, NodeSelectorRequirement, NodeSelectorTerm } from '../objects/generated/core-v1.ts'
import type { JsonOf } from '../objects/typed-json.ts'

/** A preference for a value that no label can have does no harm, and is only warned of. */
export type TermUse = 'required' | 'preferred'

const unknownOperator = 'not a valid selector operator'

function validateLabelRequirement(
  errors: FieldErrors,
  requirement: JsonOf<NodeSelectorRequirement>,
  path: string,
  use: TermUse,
): void {
  const [key, operator, values] = [
    stringIn(requirement, 'key'),
    stringIn(requirement, 'operator'),
    stringsIn(requirement, 'values'),
  ]
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0) errors.required(`${path}.values`, "must be specified when `operator` is 'In' or 'NotIn'")
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0)
      errors.forbidden(`${path}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
  } else if (operator === 'Gt' || operator === 'Lt') {
    if (values.length !== 1)
      errors.required(`${path}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'")
  } else errors.invalid(`${path}.operator`, operator, unknownOperator)
  errors.each(`${path}.key`, key, qualifiedName(key))
  if (use === 'required')
    for (const [at, value] of values.entries()) errors.each(`${path}.values[${at}]`, value, labelValueErrors(value))
}

function validateFieldRequirement(
  errors: FieldErrors,
  requirement: JsonOf<NodeSelectorRequirement>,
  path: string,
): void {
  const [key, operator, values] = [
    stringIn(requirement, 'key'),
    stringIn(requirement, 'operator'),
    stringsIn(requirement, 'values'),
  ]
  if (operator !== 'In' && operator !== 'NotIn') errors.invalid(`${path}.operator`, operator, unknownOperator)
  else if (values.length !== 1)
    errors.required(
      `${path}.values`,
      "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
    )
  if (key !== 'metadata.name') errors.invalid(`${path}.key`, key, 'not a valid field selector key')
  else for (const [at, value] of values.entries()) errors.each(`${path}.values[${at}]`, value, dnsSubdomain(value))
}

/** Checks one of the alternatives of a selector, or a preference. */
export function validateTerm(
  errors: FieldErrors,
  term: JsonOf<NodeSelectorTerm>,
  path: string,
  use: TermUse = 'required',
): void {
  for (const [at, one] of objectsIn(term, 'matchExpressions').entries())
    validateLabelRequirement(errors, one, `${path}.matchExpressions[${at}]`, use)
  for (const [at, one] of objectsIn(term, 'matchFields').entries())
    validateFieldRequirement(errors, one, `${path}.matchFields[${at}]`)
}

/** Checks a selector of Nodes. */
export function validateNodeSelector(errors: FieldErrors, selector: JsonOf<NodeSelector>, path: string): void {
  const terms = objectsIn(selector, 'nodeSelectorTerms')
  if (terms.length === 0) errors.required(`${path}.nodeSelectorTerms`, 'must have at least one node selector term')
  for (const [at, term] of terms.entries()) validateTerm(errors, term, `${path}.nodeSelectorTerms[${at}]`)
}

/** What to tell of a preference with values that no label can have. */
export function* preferenceWarnings(term: JsonOf<NodeSelectorTerm>, path: string): Iterable<string> {
  for (const [at, requirement] of objectsIn(term, 'matchExpressions').entries()) {
    for (const [index, value] of stringsIn(requirement, 'values').entries()) {
      for (const message of labelValueErrors(value))
        yield `${path}.matchExpressions[${at}].values[${index}]: ${value} is invalid, ${message}`
    }
  }
}
