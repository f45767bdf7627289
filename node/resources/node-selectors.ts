// What is wrong with a selector of Nodes, as Pods and volumes have it, in the words of the reference server.
import { objectsIn, stringIn, stringsIn } from '../objects/access.ts'
import { qualifiedName } from '../objects/names.ts'
import type { FieldErrors } from './field-errors.ts'
import type { NodeSelector, NodeSelectorTerm } from '../objects/generated/core-v1.ts'
import type { JsonOf } from '../objects/typed-json.ts'

const nodeOperators: readonly string[] = ['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt']

/** Checks one of the alternatives of a selector, or a preference. */
export function validateTerm(errors: FieldErrors, term: JsonOf<NodeSelectorTerm>, path: string): void {
  for (const [at, expression] of objectsIn(term, 'matchExpressions').entries()) {
    const own = `${path}.matchExpressions[${at}]`
    const operator = stringIn(expression, 'operator')
    const count = stringsIn(expression, 'values').length
    if ((operator === 'In' || operator === 'NotIn') && count === 0) errors.required(`${own}.values`, "must be specified when `operator` is 'In' or 'NotIn'")
    if ((operator === 'Exists' || operator === 'DoesNotExist') && count > 0) errors.forbidden(`${own}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
    if ((operator === 'Gt' || operator === 'Lt') && count !== 1) errors.required(`${own}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'")
    if (!nodeOperators.includes(operator)) errors.invalid(`${own}.operator`, operator, 'not a valid selector operator')
    errors.each(`${own}.key`, stringIn(expression, 'key'), qualifiedName(stringIn(expression, 'key')))
  }
  for (const [at, expression] of objectsIn(term, 'matchFields').entries()) {
    const own = `${path}.matchFields[${at}]`
    const operator = stringIn(expression, 'operator')
    if ((operator === 'In' || operator === 'NotIn') && stringsIn(expression, 'values').length !== 1) errors.required(`${own}.values`, "must be only one value when `operator` is 'In' or 'NotIn' for node field selector")
    if (operator !== 'In' && operator !== 'NotIn') errors.invalid(`${own}.operator`, operator, 'not a valid selector operator')
    if (stringIn(expression, 'key') !== 'metadata.name') errors.invalid(`${own}.key`, stringIn(expression, 'key'), 'not a valid field selector key')
  }
}

/** Checks a selector of Nodes. */
export function validateNodeSelector(errors: FieldErrors, selector: JsonOf<NodeSelector>, path: string): void {
  const terms = objectsIn(selector, 'nodeSelectorTerms')
  if (terms.length === 0) errors.required(`${path}.nodeSelectorTerms`, 'must have at least one node selector term')
  for (const [at, term] of terms.entries()) validateTerm(errors, term, `${path}.nodeSelectorTerms[${at}]`)
}
