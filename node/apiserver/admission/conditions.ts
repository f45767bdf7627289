// Expressions about requests: conditions of webhooks, and policies. The language is loaded with the first of them.
// Source: Kubernetes documentation, "Common Expression Language in Kubernetes"; "Matching requests: matchConditions".
import { messageOf } from '../../base/errors.ts'
import { authorize } from '../../identity/rbac.ts'
import type { AccessAttributes, RbacSource } from '../../identity/rbac.ts'
import { serviceAccountUser } from '../../identity/users.ts'
import { stringIn } from '../../objects/access.ts'
import type { Asked, Authorize } from '../../cel/library/authorizer.ts'
import { conditionsCostMost } from '../../cel/limits.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Evaluate } from './expression-values.ts'
import { reviewRequest } from './review.ts'
import type { AdmissionRequest } from './types.ts'

const load = (): Promise<typeof import('./expression-values.ts')> => import('./expression-values.ts')

function attributesOf({ path, verb, group, resource, subresource, namespace, name }: Asked): AccessAttributes {
  return path === undefined ? { kind: 'resource', verb, group, resource, subresource, namespace, name } : { kind: 'path', verb: verb.toLowerCase(), path }
}

/** What evaluates expressions about this request; rights are those that the cluster gives now. */
export async function evaluator(request: AdmissionRequest, rbac: RbacSource): Promise<Evaluate> {
  const { aboutRequest } = await load()
  const mayDo: Authorize = (asked) => {
    const user = asked.serviceAccount === undefined ? request.user : serviceAccountUser(asked.serviceAccount.namespace, asked.serviceAccount.name, undefined)
    const { allowed, reason } = authorize(user, attributesOf(asked), rbac)
    return { isAllowed: allowed, reason }
  }
  return aboutRequest(reviewRequest(request, ''), mayDo)
}

/** What is said of an expression that cannot be evaluated. */
export const failureOf = (expression: string, error: unknown): string => `expression '${expression}' resulted in error: ${messageOf(error)}`

/** Whether all conditions hold; rejects if one cannot be told, unless another one does not hold. */
export async function holds(
  conditions: readonly JsonObject[], request: AdmissionRequest, rbac: RbacSource, params: JsonObject | null = null,
): Promise<boolean> {
  if (conditions.length === 0) return true
  const evaluate = await evaluator(request, rbac)
  const failures: string[] = []
  const budget = { left: conditionsCostMost }
  for (const expression of conditions.map((condition) => stringIn(condition, 'expression'))) {
    try {
      if (evaluate(expression, { params, budget }) !== true) return false
    } catch (error) {
      if (budget.left < 0) throw error
      failures.push(failureOf(expression, error))
    }
  }
  if (failures.length > 0) throw new ConditionFailure(failures.length === 1 ? failures[0] : `[${failures.join(', ')}]`)
  return true
}

/** Conditions could not be evaluated. */
class ConditionFailure extends Error {
  override readonly name = 'ConditionFailure'
}
