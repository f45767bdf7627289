// Validating policies: who breaks one is refused, warned, or noted in the audit log, as its binding says. Loaded with
// the first binding.
// Source: Kubernetes documentation, "Validating Admission Policy"; messages are those of the reference.
import { messageOf } from '../../../base/errors.ts'
import { objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import { policyCostMost } from '../../../cel/limits.ts'
import { typeOfValue } from '../../../cel/values.ts'
import type { JsonObject } from '../../../objects/json.ts'
import { annotateAudit, annotateForOther } from '../../audit/annotations.ts'
import { forbidden } from '../../status.ts'
import { evaluator, failureOf, holds } from '../conditions.ts'
import type { Evaluate, Surroundings } from '../expression-values.ts'
import { shownIn } from '../matching.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'
import { boundPolicies, parametersOf, surroundingsOf } from './bindings.ts'
import type { Bound } from './bindings.ts'

/** By a validation's reason: the answer's code. */
const codes: { readonly [reason: string]: number } = { Forbidden: 403, Invalid: 422, RequestEntityTooLarge: 413 }

const messageLengthMost = 5 * 1024
const annotationLengthMost = 10 * 1024

/** A validation that does not hold, or cannot be evaluated. */
interface Breach {
  readonly index: number
  readonly message: string
  readonly reason?: string
}

/** What a policy finds with one parameter. */
interface Findings {
  readonly breaches: readonly Breach[]
  readonly annotations: readonly (readonly [key: string, value: string])[]
  /** Of annotations that cannot be evaluated. They refuse the request, whatever the binding's actions are. */
  readonly failures: readonly string[]
}

const nothing: Findings = { breaches: [], annotations: [], failures: [] }

/** What all policies have found so far. */
class Verdict {
  #denial: { readonly text: string; readonly reason: string } | undefined
  #isAudited = false
  readonly #annotations = new Map<string, Set<string>>()
  readonly #request: AdmissionRequest

  constructor(request: AdmissionRequest) {
    this.#request = request
  }

  /** The first denial is the answer. */
  deny(who: string, message: string, reason = 'Invalid'): void {
    this.#denial ??= { text: `${who} denied request: ${message}`, reason }
  }

  add(bound: Bound, { breaches, annotations, failures }: Findings): void {
    const validationActions = stringsIn(bound.binding, 'spec', 'validationActions')
    for (const { index, message, reason } of breaches) {
      if (validationActions.includes('Deny')) this.deny(nameOf(bound), message, reason)
      if (validationActions.includes('Warn')) this.#request.warn(`Validation failed for ${nameOf(bound)}: ${message}`)
      if (this.#isAudited || !validationActions.includes('Audit')) continue
      this.#isAudited = true
      const noted = {
        message,
        policy: bound.policyName,
        binding: bound.bindingName,
        expressionIndex: index,
        validationActions,
      }
      annotateAudit('validation.policy.admission.k8s.io/validation_failure', JSON.stringify([noted]))
    }
    for (const failure of failures) this.deny(nameOf(bound), failure)
    for (const [key, value] of annotations) {
      const name = `${bound.policyName}/${key}`
      this.#annotations.set(name, (this.#annotations.get(name) ?? new Set<string>()).add(value))
    }
  }

  /** Throws the denial, if there is one. */
  announce(): void {
    for (const [key, values] of this.#annotations) annotateForOther(key, [...values].join(', '))
    if (this.#denial === undefined) return
    const { text, reason } = this.#denial
    const refused = forbidden(this.#request.definition, this.#request.name, text, [{ message: text }])
    Object.assign(refused.status, { code: codes[reason] ?? 422, reason })
    throw refused
  }
}

const nameOf = ({ policyName, bindingName }: Bound): string =>
  `ValidatingAdmissionPolicy '${policyName}' with binding '${bindingName}'`

/** Throws what a policy denies; says of what others only warn. */
export async function askPolicies(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  const verdict = new Verdict(request)
  for (const bound of boundPolicies('validating', request, world)) {
    const parameters = parametersOf(bound, request, world)
    if ('message' in parameters) {
      const who = parameters.of === 'policy' ? `ValidatingAdmissionPolicy '${bound.policyName}'` : nameOf(bound)
      if (!bound.mayFail) verdict.deny(who, parameters.message)
      continue
    }
    const shown = await shownIn(bound.definition, request, world)
    // One budget for all parameters, of which a selector may find any number.
    const budget = { left: policyCostMost }
    for (const params of parameters) verdict.add(bound, await findings(bound, shown, world, params, budget))
  }
  verdict.announce()
}

/** What cannot be told counts as a breach, unless the policy may fail. */
async function findings(
  bound: Bound,
  request: AdmissionRequest,
  world: AdmissionWorld,
  params: JsonObject | null,
  budget: Surroundings['budget'],
): Promise<Findings> {
  try {
    if (!(await holds(objectsIn(bound.policy, 'spec', 'matchConditions'), request, world.rbac, params))) return nothing
    const evaluate = await evaluator(request, world.rbac)
    const around = surroundingsOf(bound, params, evaluate, budget)
    return { breaches: breachesOf(bound, evaluate, around), ...annotationsOf(bound, evaluate, around) }
  } catch (error) {
    return bound.mayFail ? nothing : { ...nothing, breaches: [{ index: 0, message: messageOf(error) }] }
  }
}

function breachesOf({ policy, mayFail }: Bound, evaluate: Evaluate, around: Surroundings): readonly Breach[] {
  return objectsIn(policy, 'spec', 'validations').flatMap((validation, index): readonly Breach[] => {
    const expression = stringIn(validation, 'expression')
    try {
      if (evaluate(expression, around) === true) return []
    } catch (error) {
      // Out of budget, the policy as a whole has failed.
      if (around.budget.left < 0) throw error
      return mayFail ? [] : [{ index, message: failureOf(expression, error) }]
    }
    const message = computedMessage(validation, evaluate, around) || stringIn(validation, 'message').trim()
    return [
      {
        index,
        message: message || `failed expression: ${expression.trim()}`,
        reason: stringIn(validation, 'reason') || 'Invalid',
      },
    ]
  })
}

/** Empty if there is none. */
function computedMessage(validation: JsonObject, evaluate: Evaluate, around: Surroundings): string {
  const expression = stringIn(validation, 'messageExpression')
  if (expression === '') return ''
  try {
    const said = evaluate(expression, around)
    const message = typeof said === 'string' ? said.trim() : ''
    return message.length > messageLengthMost || message.includes('\n') ? '' : message
  } catch {
    // A message that cannot be made is replaced by the plain one, as in the reference.
    return ''
  }
}

function annotationsOf(
  { policy, mayFail }: Bound,
  evaluate: Evaluate,
  around: Surroundings,
): Omit<Findings, 'breaches'> {
  const annotations: (readonly [string, string])[] = []
  const failures: string[] = []
  for (const annotation of objectsIn(policy, 'spec', 'auditAnnotations')) {
    const expression = stringIn(annotation, 'valueExpression')
    try {
      const value = evaluate(expression, around) ?? ''
      if (typeof value !== 'string')
        throw new TypeError(`its value is of type ${typeOfValue(value).name}, and neither a string nor null`)
      if (value.trim() !== '')
        annotations.push([stringIn(annotation, 'key'), value.trim().slice(0, annotationLengthMost)])
    } catch (error) {
      if (!mayFail) failures.push(failureOf(expression, error))
    }
  }
  return { annotations, failures }
}
