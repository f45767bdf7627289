// Which policies are for a request: each binding says where its policy holds, and with which parameters. Of validating
// and mutating policies alike. Source: Kubernetes documentation, "Validating Admission Policy"; messages are those of
// the reference.
import { messageOf } from '../../../base/errors.ts'
import { has, objectIn, objectsIn, stringIn } from '../../../objects/access.ts'
import { CostExceeded } from '../../../cel/compile.ts'
import { CelError } from '../../../cel/values.ts'
import type { Value } from '../../../cel/values.ts'
import type { JsonObject } from '../../../objects/json.ts'
import { matchesLabels, selectorOf } from '../../../objects/selector.ts'
import type { ResourceDefinition } from '../../../resources/types.ts'
import type { Budget, Evaluate, Surroundings } from '../expression-values.ts'
import { admissionGroup, constrainedVersion, isSelected } from '../matching.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'

/** A policy and one of its bindings, both of which are for the request. */
export interface Bound {
  readonly policy: JsonObject
  readonly binding: JsonObject
  readonly policyName: string
  readonly bindingName: string
  /** The version in which the policy wants to see the object. */
  readonly definition: ResourceDefinition
  readonly namespace: JsonObject | null
  /** If the policy cannot be evaluated, the request goes on. */
  readonly mayFail: boolean
}

/** Those of this sort, in the order of the policies' names. */
export function boundPolicies(
  sort: 'mutating' | 'validating',
  request: AdmissionRequest,
  world: AdmissionWorld,
): readonly Bound[] {
  const namespace = request.definition.namespaced ? world.find('', 'namespaces', '', request.namespace) : undefined
  const bound = [...world.all(admissionGroup, `${sort}admissionpolicybindings`)].flatMap(
    (binding): readonly Bound[] => {
      const policyName = stringIn(binding, 'spec', 'policyName')
      const policy = world.find(admissionGroup, `${sort}admissionpolicies`, '', policyName)
      if (policy === undefined) return []
      const versionBy = (constraints: JsonObject): ResourceDefinition | undefined =>
        isSelected(constraints, request, namespace) ? constrainedVersion(constraints, request, world) : undefined
      const definition = versionBy(objectIn(policy, 'spec', 'matchConstraints'))
      if (definition === undefined || versionBy(objectIn(binding, 'spec', 'matchResources')) === undefined) return []
      const bindingName = stringIn(binding, 'metadata', 'name')
      const mayFail = stringIn(policy, 'spec', 'failurePolicy') === 'Ignore'
      return [{ policy, binding, policyName, bindingName, definition, namespace: namespace ?? null, mayFail }]
    },
  )
  return bound.sort((a, b) => Number(a.policyName > b.policyName) - Number(a.policyName < b.policyName))
}

/** Why the parameters of a policy cannot be had, and whose mistake that is. */
export interface Misconfigured {
  readonly of: 'policy' | 'binding'
  readonly message: string
}

const misconfigured = (of: Misconfigured['of'], why: string): Misconfigured => ({
  of,
  message: `failed to configure ${of}: ${why}`,
})

/** The objects with each of which the policy is evaluated; one null if it has none. */
export function parametersOf(
  { policy, binding }: Bound,
  request: AdmissionRequest,
  world: AdmissionWorld,
): readonly (JsonObject | null)[] | Misconfigured {
  if (!has(policy, 'spec', 'paramKind')) return [null]
  const apiVersion = stringIn(policy, 'spec', 'paramKind', 'apiVersion')
  const kindName = stringIn(policy, 'spec', 'paramKind', 'kind')
  const kind = world.ofKind(apiVersion, kindName)
  const shownKind = `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kindName}`
  if (kind === undefined)
    return misconfigured('policy', `failed to find resource referenced by paramKind: '${shownKind}'`)
  if (!has(binding, 'spec', 'paramRef')) return [null]

  const reference = objectIn(binding, 'spec', 'paramRef')
  const named = stringIn(reference, 'namespace')
  if (!kind.namespaced && named !== '')
    return misconfigured('binding', 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`')
  const namespace = kind.namespaced ? named || request.namespace : ''
  if (kind.namespaced && namespace === '') {
    return misconfigured(
      'binding',
      'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources',
    )
  }

  const name = stringIn(reference, 'name')
  const selector = selectorOf(reference['selector'])
  const isMeant = (object: JsonObject): boolean =>
    name === ''
      ? matchesLabels(selector, objectIn(object, 'metadata', 'labels'))
      : stringIn(object, 'metadata', 'name') === name
  const found = [...kind.objects(namespace)].filter(isMeant)
  if (found.length > 0 || stringIn(reference, 'parameterNotFoundAction') === 'Allow') return found
  return misconfigured('binding', 'no params found for policy binding with `Deny` parameterNotFoundAction')
}

/** Computes a value when it is first asked for, and never again: variables are made of variables. */
function once<T>(make: () => T): () => T {
  let known: { readonly value: T } | { readonly error: unknown } | undefined
  return () => {
    if (known === undefined) {
      try {
        known = { value: make() }
      } catch (error) {
        known = { error }
      }
    }
    if ('error' in known) throw known.error
    return known.value
  }
}

/** What the expressions of a policy see besides the request: its parameter, the namespace, and its variables. */
export function surroundingsOf(
  { policy, namespace }: Bound,
  params: JsonObject | null,
  evaluate: Evaluate,
  budget: Budget,
): Surroundings {
  const variables = new Map<string, () => Value>()
  const around = { params, namespaceObject: namespace, variables, budget }
  for (const variable of objectsIn(policy, 'spec', 'variables')) {
    const name = stringIn(variable, 'name')
    variables.set(
      name,
      once(() => {
        try {
          return evaluate(stringIn(variable, 'expression'), around)
        } catch (error) {
          if (error instanceof CostExceeded) throw error
          throw new CelError(`composited variable "${name}" fails to evaluate: ${messageOf(error)}`)
        }
      }),
    )
  }
  return around
}
