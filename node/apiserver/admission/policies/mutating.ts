// Mutating policies: each changes the object in turn, and sees what those before it have made of it. Loaded with the
// first binding.
// Source: Kubernetes documentation, "Mutating Admission Policy"; messages are those of the reference.
import { messageOf } from '../../../base/errors.ts'
import { ApiError } from '../../../client/errors.ts'
import { objectsIn, stringIn } from '../../../objects/access.ts'
import { policyCostMost } from '../../../cel/limits.ts'
import type { Value } from '../../../cel/values.ts'
import type { JsonObject } from '../../../objects/json.ts'
import { formOf } from '../../bodies/body.ts'
import { failure, internalError } from '../../status.ts'
import { evaluator, failureOf, holds } from '../conditions.ts'
import type { Budget } from '../expression-values.ts'
import { shownIn } from '../matching.ts'
import type { Rounds } from '../rounds.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'
import { boundPolicies, parametersOf, surroundingsOf } from './bindings.ts'
import type { Bound } from './bindings.ts'
import { MutationFailure, withConfiguration, withJsonPatch } from './mutations.ts'

/** One policy with one binding and one parameter. */
interface Invocation {
  readonly bound: Bound
  readonly params: JsonObject | null
  readonly budget: Budget
  readonly world: AdmissionWorld
}

interface Denial {
  readonly message: string
  readonly reason: 'Forbidden' | 'Invalid'
}

const deniedBy = ({ policyName, bindingName }: Bound, why: string): string =>
  `policy '${policyName}' with binding '${bindingName}' denied request: ${why}`

/** The object as the policies want it, with its defaults. Throws if one that must not fail does. */
export async function applyPolicies(
  request: AdmissionRequest,
  world: AdmissionWorld,
  rounds: Rounds,
): Promise<JsonObject> {
  const denials: Denial[] = []
  let { object } = request
  for (const bound of boundPolicies('mutating', request, world)) {
    const failed = (message: string, reason: Denial['reason']): void =>
      void (bound.mayFail || denials.push({ message, reason }))
    const parameters = parametersOf(bound, request, world)
    if ('message' in parameters) {
      const { of, message } = parameters
      failed(
        of === 'policy' ? `policy "${bound.policyName}" denied request: ${message}` : deniedBy(bound, message),
        'Forbidden',
      )
      continue
    }
    // One budget for all parameters, of which a selector may find any number.
    const budget = { left: policyCostMost }
    for (const params of parameters) {
      const key = `policy ${bound.bindingName} ${stringIn(params, 'metadata', 'name')}`
      if (!rounds.isDue(key, object)) continue
      const shown = await shownIn(bound.definition, { ...request, object }, world)
      const mutated = await invoke({ bound, params, budget, world }, shown, (why) =>
        failed(deniedBy(bound, why), 'Invalid'),
      )
      if (mutated === undefined) continue
      object = await world.inVersion(mutated, bound.definition, request.definition)
      // The reference asks such a policy again even if nobody came after it.
      if (stringIn(bound.policy, 'spec', 'reinvocationPolicy') === 'IfNeeded') rounds.askAgain(key)
    }
  }
  const [first] = denials
  if (first === undefined) return object
  const { group, resource } = request.definition
  throw failure(403, first.reason, first.message, {
    name: request.name,
    group,
    kind: resource,
    causes: denials.map(({ message }) => ({ message })),
  })
}

/**
 * The object after those mutations of the policy that do not fail; undefined if the policy's conditions do not hold.
 */
async function invoke(
  invocation: Invocation,
  request: AdmissionRequest,
  failed: (why: string) => void,
): Promise<JsonObject | undefined> {
  const {
    bound: { policy },
    params,
    world,
  } = invocation
  try {
    if (!(await holds(objectsIn(policy, 'spec', 'matchConditions'), request, world.rbac, params))) return undefined
  } catch (error) {
    failed(messageOf(error))
    return undefined
  }
  let { object } = request
  for (const mutation of objectsIn(policy, 'spec', 'mutations')) {
    try {
      object = await mutate(invocation, mutation, { ...request, object })
    } catch (error) {
      if (error instanceof ApiError) throw error
      failed(messageOf(error))
    }
  }
  return object
}

async function valueOf(
  { bound, params, budget, world }: Invocation,
  expression: string,
  request: AdmissionRequest,
): Promise<Value> {
  const evaluate = await evaluator(request, world.rbac)
  try {
    return evaluate(expression, surroundingsOf(bound, params, evaluate, budget))
  } catch (error) {
    throw budget.left < 0 ? error : new MutationFailure(failureOf(expression, error))
  }
}

async function mutate(invocation: Invocation, mutation: JsonObject, request: AdmissionRequest): Promise<JsonObject> {
  const { definition, object } = request
  const form = formOf(definition)
  const isPatch = stringIn(mutation, 'patchType') === 'JSONPatch'
  const value = await valueOf(
    invocation,
    stringIn(mutation, isPatch ? 'jsonPatch' : 'applyConfiguration', 'expression'),
    request,
  )
  const changed = isPatch ? withJsonPatch(object, value) : withConfiguration(object, value, form)
  const decoded = form.decode({ ...changed, apiVersion: object['apiVersion'], kind: object['kind'] })
  if (!decoded.ok) throw isPatch ? internalError(decoded.message) : new MutationFailure(decoded.message)
  // The schema of a custom resource prunes what it does not know.
  const unknown = form.schema === undefined ? decoded.unknownFields : []
  if (unknown.length > 0)
    throw internalError(`strict decoding error: ${unknown.map((field) => `unknown field "${field}"`).join(', ')}`)
  return definition.defaults(decoded.object)
}
