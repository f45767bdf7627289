// Checks validating policies and their bindings. Source: Kubernetes API reference, ValidatingAdmissionPolicy; messages
// are the reference's.
import { has, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { boolType, nullType, stringType } from '../../cel/types.ts'
import type {
  AuditAnnotation,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Validation,
} from '../../objects/generated/admissionregistration-v1.ts'
import { qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { validateConditions } from '../conditions.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { StrategyContext } from '../types.ts'
import { checkExpression } from './expression-types.ts'
import type { Scope } from './expression-types.ts'
import { checkBindingMatching, checkPolicyMatching, checkPolicyScope } from './policy-checks.ts'
import { checkChoice } from './rule-checks.ts'

type Policy = JsonOf<ValidatingAdmissionPolicy>

const annotationsMost = 20
const valueExpressionBytesMost = 5 * 1024

function checkValidation(errors: FieldErrors, validation: JsonOf<Validation>, path: string, scope: Scope): void {
  const expression = stringIn(validation, 'expression')
  if (expression.trim() === '') errors.required(`${path}.expression`, 'expression is not specified')
  else checkExpression(errors, `${path}.expression`, expression, scope, [boolType])

  const computed = stringIn(validation, 'messageExpression')
  if (computed.trim() !== '')
    checkExpression(errors, `${path}.messageExpression`, computed, { ...scope, hasAuthorizer: false }, [stringType])
  else if (computed !== '') errors.invalid(`${path}.messageExpression`, computed, 'must be non-empty if specified')

  const message = stringIn(validation, 'message')
  if (message !== '' && message.trim() === '')
    errors.invalid(`${path}.message`, message, 'must be non-empty if specified')
  if (/[\n\r]/.test(message.trim())) errors.invalid(`${path}.message`, message, 'must not contain line breaks')

  if (has(validation, 'reason')) {
    checkChoice(errors, `${path}.reason`, stringIn(validation, 'reason'), [
      'Forbidden',
      'Invalid',
      'RequestEntityTooLarge',
    ])
  }
}

function checkAnnotation(
  errors: FieldErrors,
  annotation: JsonOf<AuditAnnotation>,
  path: string,
  policy: string,
  scope: Scope,
): void {
  const key = stringIn(annotation, 'key')
  if (policy === '') errors.invalid(`${path}.key`, key, 'requires metadata.name be non-empty')
  else errors.each(`${path}.key`, `${policy}/${key}`, qualifiedName(`${policy}/${key}`))
  const expression = stringIn(annotation, 'valueExpression').trim()
  const field = `${path}.valueExpression`
  if (expression === '') errors.required(field, 'valueExpression is not specified')
  else if (expression.length > valueExpressionBytesMost)
    errors.required(field, `must not exceed ${valueExpressionBytesMost} bytes in length`)
  else checkExpression(errors, field, stringIn(annotation, 'valueExpression'), scope, [stringType, nullType])
}

function checkAnnotations(errors: FieldErrors, policy: Policy, scope: Scope): void {
  const annotations = objectsIn(policy, 'spec', 'auditAnnotations')
  if (annotations.length > annotationsMost) {
    const shown = annotations.map((one) => ({
      Key: stringIn(one, 'key'),
      ValueExpression: stringIn(one, 'valueExpression'),
    }))
    errors.invalid('spec.auditAnnotations', shown, `must not have more than ${annotationsMost} auditAnnotations`)
  }
  const earlier = new Set<string>()
  for (const [at, annotation] of annotations.entries()) {
    checkAnnotation(errors, annotation, `spec.auditAnnotations[${at}]`, stringIn(policy, 'metadata', 'name'), scope)
    const key = stringIn(annotation, 'key')
    if (earlier.has(key)) errors.duplicate(`spec.auditAnnotations[${at}].key`, key)
    earlier.add(key)
  }
}

/** A path such as `spec.validations[0].expression`. */
function checkFieldRef(errors: FieldErrors, reference: string, path: string): void {
  const [first = ''] = reference
  const code = `U+${(first.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`
  if (reference === '') errors.required(path)
  else if (!/[\p{L}\d_.@$["'+-]/u.test(first))
    errors.invalid(path, reference, `invalid JSONPath: unrecognized character in action: ${code} '${first}'`)
}

function checkStatus(errors: FieldErrors, policy: Policy): void {
  for (const [at, warning] of objectsIn(policy, 'status', 'typeChecking', 'expressionWarnings').entries()) {
    const path = `status.typeChecking.expressionWarnings[${at}]`
    if (stringIn(warning, 'warning') === '') errors.required(`${path}.warning`)
    checkFieldRef(errors, stringIn(warning, 'fieldRef').trim(), `${path}.fieldRef`)
  }
  validateConditions(errors, objectsIn(policy, 'status', 'conditions'), 'status.conditions')
}

/** Checks a validating policy, or its status. */
export function checkPolicy(
  errors: FieldErrors,
  policy: Policy,
  _old: Policy | undefined,
  context: StrategyContext,
): void {
  if (context.subresource === 'status') return checkStatus(errors, policy)
  const spec = objectIn(policy, 'spec')
  checkPolicyMatching(errors, spec)
  const scope = checkPolicyScope(errors, spec)
  const validations = objectsIn(spec, 'validations')
  if (validations.length === 0 && objectsIn(spec, 'auditAnnotations').length === 0) {
    for (const field of ['validations', 'auditAnnotations']) {
      errors.required(`spec.${field}`, 'validations or auditAnnotations must contain at least one item')
    }
  }
  for (const [at, validation] of validations.entries())
    checkValidation(errors, validation, `spec.validations[${at}]`, scope)
  checkAnnotations(errors, policy, scope)
}

/** Checks a binding of a validating policy. */
export function checkBinding(errors: FieldErrors, binding: JsonOf<ValidatingAdmissionPolicyBinding>): void {
  const path = 'spec.validationActions'
  checkBindingMatching(errors, objectIn(binding, 'spec'))
  const actions = stringsIn(binding, 'spec', 'validationActions')
  const earlier = new Set<string>()
  for (const [at, action] of actions.entries()) {
    checkChoice(errors, `${path}[${at}]`, action, ['Audit', 'Deny', 'Warn'])
    if (earlier.has(action)) errors.duplicate(`${path}[${at}]`, action)
    earlier.add(action)
  }
  if (earlier.has('Deny') && earlier.has('Warn')) {
    const why = 'repeating the same validation failure information in the API response and headers serves no purpose'
    errors.invalid(path, actions, `must not contain both Deny and Warn (${why})`)
  }
  if (actions.length === 0) errors.required(path, 'at least one validation action is required')
}
