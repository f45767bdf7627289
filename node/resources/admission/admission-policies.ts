// Policies that judge or change requests by expressions, and their bindings, which say where they hold. Defaults and
// columns; the files beside this one validate, and admission asks them (apiserver/admission/policies). Source:
// Kubernetes API reference.
import { has, mapField, objectIn, objectsIn, stringIn, withDefaults } from '../../objects/access.ts'
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../objects/generated/admissionregistration-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name, selectorCell } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { withLateChecks } from '../late-checks.ts'
import { unchangeableWarnings, withSelection } from './admission-rules.ts'

/** Both kinds of policies have the fields that are read here, and so have both kinds of bindings. */
type Policy = JsonOf<ValidatingAdmissionPolicy>
type Binding = JsonOf<ValidatingAdmissionPolicyBinding>

const policyDefaults = (policy: Policy): JsonObject =>
  mapField(policy, 'spec', (spec) =>
    withDefaults(mapField(spec, 'matchConstraints', withSelection), { failurePolicy: 'Fail' }),
  )

const bindingDefaults = (binding: Binding): JsonObject =>
  mapField(binding, 'spec', (spec) => mapField(spec, 'matchResources', withSelection))

function policyCells(policy: Policy, expressions: number, nowMs: number): readonly Json[] {
  const kind = objectIn(policy, 'spec', 'paramKind')
  const parameters = has(policy, 'spec', 'paramKind')
    ? `${stringIn(kind, 'apiVersion')}/${stringIn(kind, 'kind')}`
    : '<unset>'
  return [name(policy), expressions, parameters, age(policy, nowMs)]
}

function parameterCell(binding: Binding): string {
  const reference = objectIn(binding, 'spec', 'paramRef')
  if (stringIn(reference, 'name') !== '')
    return `${stringIn(reference, 'namespace') || '*'}/${stringIn(reference, 'name')}`
  return has(reference, 'selector') ? selectorCell(reference.selector) : '<unset>'
}

const bindingCells = (binding: Binding, nowMs: number): readonly Json[] => [
  name(binding),
  stringIn(binding, 'spec', 'policyName'),
  parameterCell(binding),
  age(binding, nowMs),
]

export const validatingAdmissionPolicies = withLateChecks(
  (checks) =>
    defineKind({
      key: 'admissionregistration.k8s.io/v1/validatingadmissionpolicies',
      definition: 'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicy',
      subresources: ['status'],
      hasGeneration: true,
      defaults: policyDefaults,
      ...checks,
      cells: (policy, nowMs) => policyCells(policy, objectsIn(policy, 'spec', 'validations').length, nowMs),
    }),
  async () => ({ validate: (await import('./validating-checks.ts')).checkPolicy }),
)

export const validatingAdmissionPolicyBindings = withLateChecks(
  (checks) =>
    defineKind({
      key: 'admissionregistration.k8s.io/v1/validatingadmissionpolicybindings',
      definition: 'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBinding',
      hasGeneration: true,
      defaults: bindingDefaults,
      cells: bindingCells,
      ...checks,
    }),
  async () => ({ validate: (await import('./validating-checks.ts')).checkBinding }),
)

export const mutatingAdmissionPolicies = withLateChecks(
  (checks) =>
    defineKind({
      key: 'admissionregistration.k8s.io/v1/mutatingadmissionpolicies',
      definition: 'io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicy',
      hasGeneration: true,
      defaults: policyDefaults,
      ...checks,
      warnings: (policy) =>
        unchangeableWarnings(
          objectsIn(policy, 'spec', 'matchConstraints', 'resourceRules'),
          'spec.matchConstraints.resourceRules',
        ),
      cells: (policy, nowMs) => policyCells(policy, objectsIn(policy, 'spec', 'mutations').length, nowMs),
    }),
  async () => ({ validate: (await import('./mutating-checks.ts')).checkPolicy }),
)

export const mutatingAdmissionPolicyBindings = withLateChecks(
  (checks) =>
    defineKind({
      key: 'admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings',
      definition: 'io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicyBinding',
      hasGeneration: true,
      defaults: bindingDefaults,
      cells: bindingCells,
      ...checks,
    }),
  async () => ({ validate: (await import('./mutating-checks.ts')).checkBinding }),
)
