// Rules that a schema states as expressions (x-kubernetes-validations): read once for each schema, asked at every write. `self` is the
// value where the rule stands, `oldSelf` what it was; a rule that compares the two is asked only where both are known.
// Source: Kubernetes documentation, "CustomResourceDefinitions", validation rules.
import { isEqual, numberIn } from '../../objects/access.ts'
import { callCostMost, requestBytesMost as requestBytes } from '../../cel/limits.ts'
import { CostExceeded } from '../../cel/compile.ts'
import { estimateCost } from '../../cel/estimate.ts'
import { compileExpression } from '../../cel/expression.ts'
import type { Compiled } from '../../cel/expression.ts'
import { kubernetesFunctions } from '../../cel/library/kubernetes.ts'
import { partsOf } from '../../cel/syntax.ts'
import type { Expression } from '../../cel/syntax.ts'
import { optionalOf } from '../../cel/types.ts'
import { CelError, Optional, nothing } from '../../cel/values.ts'
import type { Value } from '../../cel/values.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { FieldError } from '../types.ts'
import { childPath, followPath } from './field-paths.ts'
import { requestCostMost, ruleEstimateMost, schemaEstimateMost } from './limits.ts'
import { declare, sizesOf } from './rule-types.ts'
import type { Declared } from './rule-types.ts'
import { celValue } from './rule-values.ts'
import { under } from './schema.ts'
import type { Rule, Schema } from './schema.ts'
import { oldItems } from './validate.ts'

export { escapeName } from './rule-types.ts'

interface ReadRule {
  readonly rule: Rule
  readonly expression: Compiled
  readonly usesOld: boolean
  readonly message: Compiled | undefined
}

/** A rule that cannot be taken, and why. */
export interface RuleProblem {
  readonly path: string
  readonly rule: Rule
  readonly field: 'rule' | 'messageExpression'
  readonly problem: string
}

/** What a rule may cost in all the places in which it may be asked. */
interface RuleCost {
  readonly path: string
  readonly rule: Rule
  readonly field: RuleProblem['field']
  readonly cost: number
}

interface CompiledRules {
  readonly rules: ReadonlyMap<Schema, readonly ReadRule[]>
  readonly problems: readonly RuleProblem[]
  readonly costs: readonly RuleCost[]
}

const compiled = new WeakMap<Schema, CompiledRules>()

/** Reads all rules of a whole schema, once. */
function compile(root: Schema): CompiledRules {
  const known = compiled.get(root)
  if (known !== undefined) return known
  const rules = new Map<Schema, readonly ReadRule[]>()
  const problems: RuleProblem[] = []
  const costs: RuleCost[] = []
  for (const place of placesOfRules(root, { path: '', times: 1 })) rules.set(place.schema, readRules(place, place.schema === root, problems, costs))
  const result = { rules, problems, costs }
  compiled.set(root, result)
  return result
}

/** What is wrong with the rules of a schema, for whoever checks its definition. Paths are those of the definition. */
export const ruleProblems = (root: Schema): readonly RuleProblem[] => compile(root).problems

/** Of each rule that can be read, whether it looks at the old value, and where that is lost. */
export function rulesUsingOld(root: Schema): readonly (Pick<ReadRule, 'rule' | 'usesOld'> & Pick<Standing, 'path' | 'lostIn'>)[] {
  const { rules } = compile(root)
  return placesOfRules(root, { path: '', times: 1 }).flatMap(({ schema, path, lostIn }) => (rules.get(schema) ?? []).map(({ rule, usesOld }) => ({ rule, usesOld, path, lostIn })))
}

/** What the rules of a definition may cost, if that is too much: for each rule, and for all together. */
export interface CostProblems {
  readonly rules: readonly (RuleCost & { readonly problem: string })[]
  /** The rules that count most, and what is said of the whole. */
  readonly whole: { readonly dearest: readonly RuleCost[]; readonly problem: string } | undefined
}

export function costProblems(root: Schema): CostProblems {
  const { costs } = compile(root)
  const sum = costs.reduce((total, { cost }) => total + cost, 0)
  return {
    rules: costs.filter(({ cost }) => cost > ruleEstimateMost).map((rule) => ({ ...rule, problem: beyond(rule.field === 'rule' ? 'estimated rule cost' : 'estimated messageExpression cost', rule.cost, ruleEstimateMost) })),
    whole: sum <= schemaEstimateMost ? undefined : {
      dearest: costs.filter(({ cost }) => cost >= schemaEstimateMost / 100).sort((a, b) => b.cost - a.cost).slice(0, 4),
      problem: beyond('x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema', sum, schemaEstimateMost),
    },
  }
}

function beyond(name: string, cost: number, most: number): string {
  const factor = cost / most
  const shown = factor > 100 ? 'more than 100' : factor < 1.5 ? factor.toFixed(6) : factor.toFixed(1)
  return `${name} exceeds budget by factor of ${shown}x (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)`
}

/** Where a schema stands, and how many of its values an object may have; undefined if nothing bounds that. */
interface Standing {
  readonly path: string
  readonly times: number | undefined
  /** The first list on the way whose items have no keys, so that no item is known again after an update. */
  readonly lostIn?: string | undefined
}

interface Place extends Standing {
  readonly schema: Schema
}

function placesOfRules(schema: Schema, { path, times, lostIn }: Standing): readonly Place[] {
  const most = schema.type === 'array' ? numberIn(schema.source, 'maxItems') : schema.additional === undefined ? 1 : numberIn(schema.source, 'maxProperties')
  const inner = (step: string): Standing => ({
    path: path + step,
    times: times === undefined || most === undefined ? undefined : times * Math.max(0, most),
    lostIn: lostIn ?? (step === '.items' && schema.listType !== 'map' ? path : undefined),
  })
  return [
    ...(schema.rules.length === 0 ? [] : [{ schema, path, times, lostIn }]),
    ...[...schema.properties].flatMap(([name, property]) => placesOfRules(property, inner(`.properties[${name}]`))),
    ...(schema.additional === undefined ? [] : placesOfRules(schema.additional, inner('.additionalProperties'))),
    ...(schema.items === undefined ? [] : placesOfRules(schema.items, inner('.items'))),
  ]
}

const names = (tree: Expression, name: string): boolean => (tree.kind === 'identifier' && tree.name === name) || partsOf(tree).some((part) => names(part, name))

function readRules({ schema, path, times }: Place, isRoot: boolean, problems: RuleProblem[], costs: RuleCost[]): readonly ReadRule[] {
  const declared = declare(schema, isRoot || schema.isEmbedded)
  return schema.rules.flatMap((rule) => {
    const read = (field: RuleProblem['field'], text: string, wanted: 'bool' | 'string'): Compiled | undefined => {
      const found = declared === undefined ? { problem: 'the schema has no type that rules can see' } : readOne(declared, rule, text)
      const problem = 'problem' in found ? `${field === 'rule' ? '' : 'messageExpression '}compilation failed: ${found.problem}` : found.type.kind === wanted ? undefined : field === 'rule' ? 'cel expression must evaluate to a bool' : 'messageExpression must evaluate to a string'
      if (problem !== undefined) problems.push({ path, rule, field, problem })
      if ('problem' in found || problem !== undefined || declared === undefined) return undefined
      const { max } = estimateCost(found.tree, found.checked, sizesOf(declared))
      // Where nothing bounds how often the value may be there, the size of a request does.
      const places = field === 'rule' ? times ?? Math.floor(requestBytes / (declared.bytesLeast + 1)) : 1
      costs.push({ path, rule, field, cost: max * places })
      return found
    }
    const expression = read('rule', rule.rule, 'bool')
    const message = expression === undefined || rule.messageExpression === '' ? undefined : read('messageExpression', rule.messageExpression, 'string')
    return expression === undefined ? [] : [{ rule, expression, message, usesOld: names(expression.tree, 'oldSelf') }]
  })
}

function readOne({ type }: Declared, rule: Rule, text: string): ReturnType<typeof compileExpression> {
  const variables = new Map([['self', type], ['oldSelf', rule.hasOptionalOldSelf ? optionalOf(type) : type]])
  return compileExpression(text, { functions: kubernetesFunctions, variables })
}

/** Errors after which rules are not asked: they may rely on what is missing. */
const blocking: readonly FieldError['type'][] = ['FieldValueNotSupported', 'FieldValueRequired', 'FieldValueTooLong', 'FieldValueTooMany', 'FieldValueTypeInvalid']

/** Adds what the rules of the schema refuse. */
export function validateRules(errors: FieldErrors, object: JsonObject, old: JsonObject | undefined, root: Schema): void {
  const { rules } = compile(root)
  if (rules.size === 0) return
  if (errors.list().some((error) => blocking.includes(error.type))) {
    errors.invalid('<nil>', null, 'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation')
    return
  }
  const budget = { left: requestCostMost }
  const walk = (value: Json, was: Json | undefined, schema: Schema, path: string): void => {
    // Whether a value may be null is a question for the rules around it.
    if (value === null) return
    const before = was === null ? undefined : was
    for (const rule of rules.get(schema) ?? []) if (budget.left >= 0) ask(errors, rule, { value, before, schema, path }, budget)
    if (Array.isArray(value)) {
      const known = oldItems(schema, before)
      const { items } = schema
      if (items !== undefined) value.forEach((item: Json, at) => walk(item, known(item), items, `${path}[${at}]`))
    } else if (isObject(value)) {
      for (const [name, inner] of Object.entries(value)) {
        const property = schema.properties.get(name) ?? schema.additional
        if (property !== undefined && inner !== undefined) walk(inner, isObject(before) ? before[name] : undefined, property, childPath(path, schema, name))
      }
    }
  }
  walk(object, old, root, '')
}

interface Asked {
  readonly value: Json
  readonly before: Json | undefined
  readonly schema: Schema
  readonly path: string
}

function ask(errors: FieldErrors, { rule, expression, usesOld, message }: ReadRule, { value, before, schema, path }: Asked, budget: { left: number }): void {
  if (usesOld && before === undefined && !rule.hasOptionalOldSelf) return
  if (!usesOld && before !== undefined && isEqual(value, before)) return
  const shown = schema.type ?? 'object'
  const evaluate = (asked: Compiled): Value => {
    const self = celValue(value, schema)
    const previous = before === undefined ? undefined : celValue(before, schema)
    const oldSelf = !rule.hasOptionalOldSelf ? previous : previous === undefined ? nothing : new Optional(previous)
    const variables = (name: string): Value | undefined => (name === 'self' ? self : name === 'oldSelf' ? oldSelf : undefined)
    return asked.evaluate(variables, Math.min(callCostMost, budget.left), (cost) => {
      budget.left -= cost
    }).value
  }
  try {
    if (evaluate(expression) === true) return
    refuse(errors, rule.reason, failedPath(path, schema, rule), shown, said(message, evaluate) ?? (rule.message || `failed rule: ${rule.rule}`))
  } catch (error) {
    if (!(error instanceof CelError)) throw error
    const isSpent = error instanceof CostExceeded && budget.left < 0
    errors.invalid(path, shown, isSpent
      ? 'validation failed due to running out of cost budget, no further validation rules will be run'
      : evaluationFailure(error, rule))
  }
}

/** What is said of a rule that has no result, for example because it reads an absent field. */
function evaluationFailure(error: CelError, rule: Rule): string {
  const named = (rule.message || rule.rule).trim()
  if (error instanceof CostExceeded) return `'${error.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${named}`
  if (error.message.startsWith('no such overload')) return `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ${named}`
  return `${error.message} evaluating rule: ${named}`
}

/** The field that a failed rule names: where it stands, or the one in its `fieldPath`. */
function failedPath(path: string, schema: Schema, { fieldPath }: Rule): string {
  const followed = followPath(schema, fieldPath)
  return fieldPath === '' || 'problem' in followed ? path : under(path, followed.shown)
}

/** What the rule's author has computed to be said, if that can be said on one line. */
function said(message: Compiled | undefined, evaluate: (asked: Compiled) => Value): string | undefined {
  if (message === undefined) return undefined
  try {
    const text = evaluate(message)
    return typeof text === 'string' && text.trim() !== '' && !text.includes('\n') ? text : undefined
  } catch (error) {
    // A message that cannot be made is replaced by the plain one, as in the reference.
    if (error instanceof CelError) return undefined
    throw error
  }
}

function refuse(errors: FieldErrors, reason: string, path: string, shown: string, message: string): void {
  switch (reason) {
    case 'FieldValueForbidden': return errors.forbidden(path, message)
    case 'FieldValueRequired': return errors.required(path, message)
    case 'FieldValueDuplicate': return errors.duplicate(path, shown)
    default: return errors.invalid(path, shown, message)
  }
}
