// What expressions about requests may name, and their values. It brings the language with it, so it is loaded with the
// first expression.
// Source: Kubernetes documentation, "Validating Admission Policy", validation expression.
import { stringIn } from '../../objects/access.ts'
import { CostExceeded } from '../../cel/compile.ts'
import { compileExpression } from '../../cel/expression.ts'
import type { Compiled } from '../../cel/expression.ts'
import { authorizerOf, authorizerType, resourceCheckOf, resourceCheckType } from '../../cel/library/authorizer.ts'
import type { Authorize } from '../../cel/library/authorizer.ts'
import { callCostMost } from '../../cel/limits.ts'
import { dynType } from '../../cel/types.ts'
import { CelError, CelMap } from '../../cel/values.ts'
import type { Key, Value } from '../../cel/values.ts'
import type { JsonObject } from '../../objects/json.ts'
import { patternsMost } from '../../resources/custom/limits.ts'
import { patchDeclarations } from '../../resources/admission/expression-types.ts'
import { celValue } from '../../resources/custom/rule-values.ts'

/** What a group of expressions may still cost together. Below zero they were ended. */
export interface Budget {
  left: number
}

/** What expressions may look at besides the request. Variables are computed when an expression asks for them. */
export interface Surroundings {
  readonly params?: JsonObject | null
  readonly namespaceObject?: JsonObject | null
  readonly variables?: ReadonlyMap<string, () => Value>
  readonly budget: Budget
}

/** Evaluates an expression about a request. Throws if it is none, or fails. */
export type Evaluate = (expression: string, surroundings: Surroundings) => Value

/** Wider than what is checked when an expression is written: all that an earlier release has stored must still run. */
const declarations = {
  ...patchDeclarations,
  variables: new Map([
    ...['object', 'oldObject', 'request', 'params', 'namespaceObject', 'variables'].map(
      (name) => [name, dynType] as const,
    ),
    ['authorizer', authorizerType],
    ['authorizer.requestResource', resourceCheckType],
  ]),
}

const known = new Map<string, Compiled | { readonly problem: string }>()

/** An expression about requests, read once; or why it is none. */
function readExpression(text: string): Compiled | { readonly problem: string } {
  const before = known.get(text)
  if (before !== undefined) return before
  const found = compileExpression(text, declarations)
  if (known.size >= patternsMost) known.clear()
  known.set(text, found)
  return found
}

/** Values that are computed when they are first asked for: one that cannot be told matters to nobody else. */
class LazyMap extends CelMap {
  readonly #makers: ReadonlyMap<string, () => Value>

  constructor(makers: ReadonlyMap<string, () => Value>) {
    super()
    this.#makers = makers
  }

  get size(): number {
    return this.#makers.size
  }

  get(key: Key): Value | undefined {
    return typeof key === 'string' ? this.#makers.get(key)?.() : undefined
  }

  *entries(): Iterable<readonly [Value, Value]> {
    for (const [name, make] of this.#makers) yield [name, make()]
  }
}

/** Evaluates expressions about the request of a review. */
export function aboutRequest(review: JsonObject, authorize: Authorize): Evaluate {
  const target = {
    group: stringIn(review, 'resource', 'group'),
    resource: stringIn(review, 'resource', 'resource'),
    subresource: stringIn(review, 'subResource'),
    namespace: stringIn(review, 'namespace'),
    name: stringIn(review, 'name'),
  }
  const own = new Map<string, Value>([
    ['object', celValue(review.object ?? null)],
    ['oldObject', celValue(review.oldObject ?? null)],
    ['request', celValue(review)],
    ['authorizer', authorizerOf(authorize)],
    ['authorizer.requestResource', resourceCheckOf(authorize, target)],
  ])
  return (text, { params = null, namespaceObject = null, variables = new Map(), budget }) => {
    const expression = readExpression(text)
    if ('problem' in expression) throw new CelError(`compilation failed: ${expression.problem}`)
    const around = new Map<string, Value>([
      ['params', celValue(params)],
      ['namespaceObject', celValue(namespaceObject)],
      ['variables', new LazyMap(variables)],
    ])
    try {
      return expression.evaluate(
        (name) => (own.has(name) ? own : around).get(name),
        Math.min(callCostMost, budget.left),
        (cost) => {
          budget.left -= cost
        },
      ).value
    } catch (error) {
      throw error instanceof CostExceeded && budget.left < 0
        ? new CostExceeded(
            'validation failed due to running out of cost budget, no further validation rules will be run',
          )
        : error
    }
  }
}
