// Checks what validating and mutating policies have in common, and their bindings: constraints, parameters, conditions
// and variables.
// Source: Kubernetes API reference, admissionregistration.k8s.io/v1; messages are the reference's.
import { has, listIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { keywords } from '../../cel/syntax.ts'
import { dynType } from '../../cel/types.ts'
import type { Type } from '../../cel/types.ts'
import type {
  ParamKind,
  ParamRef,
  ValidatingAdmissionPolicyBindingSpec,
  ValidatingAdmissionPolicySpec,
  Variable,
} from '../../objects/generated/admissionregistration-v1.ts'
import { dns1035Label, dnsSubdomain, pathSegment } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { validateLabelSelector } from '../label-selectors.ts'
import { checkExpression, variableType } from './expression-types.ts'
import type { Scope } from './expression-types.ts'
import { checkChoice, checkConditions, checkConstraints } from './rule-checks.ts'

type PolicySpec = JsonOf<
  Pick<
    ValidatingAdmissionPolicySpec,
    'failurePolicy' | 'paramKind' | 'matchConstraints' | 'matchConditions' | 'variables'
  >
>
type BindingSpec = JsonOf<Pick<ValidatingAdmissionPolicyBindingSpec, 'policyName' | 'paramRef' | 'matchResources'>>

function checkApiVersion(errors: FieldErrors, apiVersion: string, path: string): void {
  const [version = '', group = '', ...more] = apiVersion.split('/').reverse()
  if (apiVersion === '') return errors.required(path)
  if (more.length > 0) return errors.invalid(path, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)
  const groupFaults = group === '' ? [] : dnsSubdomain(group)
  if (groupFaults.length > 0) errors.invalid(path, group, groupFaults.join(','))
  const versionFaults = dns1035Label(version)
  if (version === '') errors.invalid(path, apiVersion, 'version must be specified')
  else if (versionFaults.length > 0) errors.invalid(path, version, versionFaults.join(','))
}

function checkParamKind(errors: FieldErrors, paramKind: JsonOf<ParamKind>): void {
  checkApiVersion(errors, stringIn(paramKind, 'apiVersion'), 'spec.paramKind.apiVersion')
  const kind = stringIn(paramKind, 'kind')
  const faults = dns1035Label(kind.toLowerCase())
  if (kind === '') errors.required('spec.paramKind.kind')
  else if (faults.length > 0)
    errors.invalid('spec.paramKind.kind', kind, `may have mixed case, but should otherwise match: ${faults.join(',')}`)
}

/** Checks which requests a policy is for, and what happens if it fails. */
export function checkPolicyMatching(errors: FieldErrors, spec: PolicySpec): void {
  checkChoice(errors, 'spec.failurePolicy', stringIn(spec, 'failurePolicy'), ['Fail', 'Ignore'])
  if (has(spec, 'paramKind')) checkParamKind(errors, objectIn(spec, 'paramKind'))
  if (!has(spec, 'matchConstraints')) return errors.required('spec.matchConstraints')
  checkConstraints(errors, objectIn(spec, 'matchConstraints'), 'spec.matchConstraints')
  if (listIn(spec, 'matchConstraints', 'resourceRules').length === 0)
    errors.required('spec.matchConstraints.resourceRules')
}

function checkVariableName(errors: FieldErrors, name: string, path: string): void {
  if (name.trim() === '') errors.required(path, 'name is not specified')
  else if (!/^[_a-zA-Z]\w*$/.test(name) || keywords.has(name))
    errors.invalid(path, name, 'must be a valid CEL identifier')
}

function variableTypeOf(errors: FieldErrors, variable: JsonOf<Variable>, path: string, scope: Scope): Type | undefined {
  const expression = stringIn(variable, 'expression')
  if (expression.trim() !== '') return variableType(checkExpression(errors, path, expression, scope, []))
  errors.required(path, 'expression is not specified')
  return undefined
}

/** Checks conditions and variables. Answers what the policy's further expressions may name. */
export function checkPolicyScope(errors: FieldErrors, spec: PolicySpec): Scope {
  const params = has(spec, 'paramKind') ? dynType : undefined
  checkConditions(errors, objectsIn(spec, 'matchConditions'), 'spec.matchConditions', params)
  // Each variable knows those before it.
  const variables = new Map<string, Type>()
  const scope = { params, hasAuthorizer: true, variables }
  for (const [at, variable] of objectsIn(spec, 'variables').entries()) {
    const name = stringIn(variable, 'name')
    checkVariableName(errors, name, `spec.variables[${at}].name`)
    const type = variableTypeOf(errors, variable, `spec.variables[${at}].expression`, scope)
    if (type !== undefined) variables.set(name, type)
  }
  return scope
}

function checkParamRef(errors: FieldErrors, reference: JsonOf<ParamRef>): void {
  const path = 'spec.paramRef'
  const name = stringIn(reference, 'name')
  const hasSelector = has(reference, 'selector')
  if (name !== '') errors.each(`${path}.name`, name, pathSegment(name))
  if (name !== '' && hasSelector) errors.forbidden(`${path}.name`, 'name and selector are mutually exclusive')
  if (hasSelector) validateLabelSelector(errors, objectIn(reference, 'selector'), `${path}.selector`)
  if (name !== '' && hasSelector) errors.forbidden(`${path}.selector`, 'name and selector are mutually exclusive')
  if (name === '' && !hasSelector) errors.required(path, 'one of name or selector must be specified')
  errors.oneOf(`${path}.parameterNotFoundAction`, stringIn(reference, 'parameterNotFoundAction'), ['Deny', 'Allow'])
}

/** Checks which policy a binding names, its parameters and where it holds. */
export function checkBindingMatching(errors: FieldErrors, spec: BindingSpec): void {
  const policy = stringIn(spec, 'policyName')
  if (policy === '') errors.required('spec.policyName')
  else errors.each('spec.policyName', policy, dnsSubdomain(policy))
  if (has(spec, 'paramRef')) checkParamRef(errors, objectIn(spec, 'paramRef'))
  if (has(spec, 'matchResources')) checkConstraints(errors, objectIn(spec, 'matchResources'), 'spec.matchResources')
}
