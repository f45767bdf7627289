// Checks mutating policies and their bindings. Source: Kubernetes API reference, MutatingAdmissionPolicy; messages are
// the reference's.
import { has, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { configurationType, jsonPatchType } from '../../cel/library/patches.ts'
import { listOf } from '../../cel/types.ts'
import type {
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  Mutation,
} from '../../objects/generated/admissionregistration-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { checkExpression } from './expression-types.ts'
import type { Scope } from './expression-types.ts'
import { checkBindingMatching, checkPolicyMatching, checkPolicyScope } from './policy-checks.ts'
import { checkChoice } from './rule-checks.ts'

/** By the type of a patch: its field, the field of the other type, and what its expression makes. */
const patchTypes = new Map([
  ['ApplyConfiguration', { field: 'applyConfiguration', other: 'jsonPatch', result: configurationType } as const],
  ['JSONPatch', { field: 'jsonPatch', other: 'applyConfiguration', result: listOf(jsonPatchType) } as const],
])

/** What is deleted cannot be changed. */
function checkOperations(errors: FieldErrors, constraints: JsonOf<MatchResources>, path: string): void {
  for (const operation of objectsIn(constraints, 'resourceRules').flatMap((rule) => stringsIn(rule, 'operations'))) {
    checkChoice(errors, `${path}.resourceRules.operations`, operation, ['*', 'CONNECT', 'CREATE', 'UPDATE'])
  }
}

function checkMutation(errors: FieldErrors, mutation: JsonOf<Mutation>, path: string, scope: Scope): void {
  const name = stringIn(mutation, 'patchType')
  const type = patchTypes.get(name)
  if (type === undefined) return errors.oneOf(`${path}.patchType`, name, [...patchTypes.keys()])
  const { field, other, result } = type
  const expression = stringIn(mutation, field, 'expression').trim()
  if (!has(mutation, field)) errors.required(`${path}.${field}`, `must be specified when patchType is ${name}`)
  else if (expression === '') errors.required(`${path}.${field}.expression`)
  else checkExpression(errors, `${path}.${field}.expression`, expression, { ...scope, makesPatches: true }, [result])
  if (has(mutation, other))
    errors.invalid(`${path}.${other}`, `{${other}}`, `must not be specified when patchType is ${name}`)
}

/** Checks a mutating policy. */
export function checkPolicy(errors: FieldErrors, policy: JsonOf<MutatingAdmissionPolicy>): void {
  const spec = objectIn(policy, 'spec')
  checkPolicyMatching(errors, spec)
  checkOperations(errors, objectIn(spec, 'matchConstraints'), 'spec.matchConstraints')
  const scope = checkPolicyScope(errors, spec)
  const mutations = objectsIn(spec, 'mutations')
  if (mutations.length === 0) errors.required('spec.mutations', 'mutations must contain at least one item')
  for (const [at, mutation] of mutations.entries()) checkMutation(errors, mutation, `spec.mutations[${at}]`, scope)
  errors.oneOf('spec.reinvocationPolicy', stringIn(spec, 'reinvocationPolicy'), ['IfNeeded', 'Never'])
}

/** Checks a binding of a mutating policy. */
export function checkBinding(errors: FieldErrors, binding: JsonOf<MutatingAdmissionPolicyBinding>): void {
  checkBindingMatching(errors, objectIn(binding, 'spec'))
  checkOperations(errors, objectIn(binding, 'spec', 'matchResources'), 'spec.matchResources')
}
