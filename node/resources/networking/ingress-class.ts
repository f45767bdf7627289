// Ingress classes: which proxy answers for an Ingress. The cluster's own is made when it begins and is the default.
// Source: Kubernetes API reference, IngressClass v1; messages as recorded.
import { has, mapField, objectIn, stringIn, withDefaults } from '../../objects/access.ts'
import type { TypedLocalObjectReference } from '../../objects/generated/core-v1.ts'
import type { IngressClass, IngressClassParametersReference } from '../../objects/generated/networking-v1.ts'
import { dnsLabel, dnsSubdomain, pathSegment } from '../../objects/names.ts'
import { ownIngressController } from '../../objects/services/ingress-class.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name, orNone } from '../cells.ts'
import { checkIfSet, checkWord, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { noEffect } from '../no-effect.ts'

const controllerMostBytes = 250
/** RFC 3986, section 3.3. */
const pathPattern = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+"
const wholePath = new RegExp(`^${pathPattern}$`)

/** Checks a reference to an object of any kind, as classes and the backends of Ingresses have them. */
export function validateReference(errors: FieldErrors, path: string, reference: JsonOf<TypedLocalObjectReference>): void {
  checkIfSet(errors, `${path}.apiGroup`, reference.apiGroup, dnsSubdomain)
  for (const field of ['kind', 'name'] as const) requireText(errors, `${path}.${field}`, stringIn(reference, field), pathSegment)
}

function validateController(errors: FieldErrors, controller: string): void {
  const field = 'spec.controller'
  if (controller === '') return errors.required(field)
  if (controller.length > controllerMostBytes) errors.tooManyBytes(field, controllerMostBytes)
  const [, domain, path] = /^([^/]+)\/(.+)$/s.exec(controller) ?? []
  if (domain === undefined || path === undefined) return errors.invalid(field, controller, 'must be a domain-prefixed path (such as "acme.io/foo")')
  errors.each(field, domain, dnsSubdomain(domain))
  if (!wholePath.test(path)) errors.invalid(field, path, `Invalid path (regex used for validation is '${pathPattern}')`)
}

function validateParameters(errors: FieldErrors, parameters: JsonOf<IngressClassParametersReference>): void {
  const { scope, namespace } = parameters
  validateReference(errors, 'spec.parameters', parameters)
  checkWord(errors, 'spec.parameters.scope', scope, ['Cluster', 'Namespace'])
  if (scope === 'Cluster' && namespace !== undefined) errors.forbidden('spec.parameters.namespace', "`parameters.scope` is set to 'Cluster'")
  if (scope !== 'Namespace') return
  if (namespace === undefined) errors.required('spec.parameters.namespace', "`parameters.scope` is set to 'Namespace'")
  checkIfSet(errors, 'spec.parameters.namespace', namespace, dnsLabel)
}

function validate(errors: FieldErrors, object: JsonOf<IngressClass>, old: JsonOf<IngressClass> | undefined): void {
  const controller = stringIn(object, 'spec', 'controller')
  if (old !== undefined) errors.immutable('spec.controller', controller, stringIn(old, 'spec', 'controller'))
  validateController(errors, controller)
  if (has(object, 'spec', 'parameters')) validateParameters(errors, objectIn(object, 'spec', 'parameters'))
}

function warnings(object: JsonOf<IngressClass>): readonly string[] {
  const isOwn = stringIn(object, 'spec', 'controller') === ownIngressController
  return isOwn && has(object, 'spec', 'parameters') ? [noEffect('spec.parameters', 'settings for all Ingresses of a class are its annotations')] : []
}

function parametersCell(object: JsonOf<IngressClass>): string {
  const parameters = objectIn(object, 'spec', 'parameters')
  const group = stringIn(parameters, 'apiGroup')
  return orNone(has(parameters, 'kind') ? `${stringIn(parameters, 'kind')}${group === '' ? '' : `.${group}`}/${stringIn(parameters, 'name')}` : '')
}

export const ingressClasses = defineKind({
  key: 'networking.k8s.io/v1/ingressclasses',
  definition: 'io.k8s.api.networking.v1.IngressClass',
  hasGeneration: true,
  defaults: (object) => mapField(object, 'spec', (spec) => mapField(spec, 'parameters', (parameters) => withDefaults(parameters, { scope: 'Cluster' }))),
  validate,
  warnings,
  cells: (object, nowMs) => [name(object), stringIn(object, 'spec', 'controller'), parametersCell(object), age(object, nowMs)],
})
