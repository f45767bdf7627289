// Checks which requests a webhook or a policy is for: rules, selectors and conditions. Messages are the reference's.
// Source: Kubernetes API reference, RuleWithOperations, MatchResources and MatchCondition.
import { objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { boolType } from '../../cel/types.ts'
import type { Type } from '../../cel/types.ts'
import type {
  MatchCondition,
  MatchResources,
  RuleWithOperations,
} from '../../objects/generated/admissionregistration-v1.ts'
import { pathSegment, qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { validateLabelSelector } from '../label-selectors.ts'
import { checkExpression } from './expression-types.ts'

const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE']
const conditionsMost = 64

/** The value must be one of those; an empty one is none of them. */
export function checkChoice(errors: FieldErrors, path: string, value: string, choices: readonly string[]): void {
  if (!choices.includes(value)) errors.notSupported(path, value, choices)
}

/** A list is not empty, and nothing stands beside a `*`. */
function checkNames(errors: FieldErrors, names: readonly string[], path: string, what: string): void {
  if (names.length === 0) errors.required(path)
  if (names.length > 1 && names.includes('*'))
    errors.invalid(path, names, `if '*' is present, must not specify other ${what}`)
}

function checkResources(errors: FieldErrors, resources: readonly string[], path: string): void {
  if (resources.length === 0) errors.required(path)
  const earlier = new Set<string>()
  for (const [at, name] of resources.entries()) {
    if (name === '') errors.required(`${path}[${at}]`)
    const slash = name.indexOf('/')
    const wildcards = slash === -1 ? [] : [`${name.slice(0, slash)}/*`, `*/${name.slice(slash + 1)}`]
    for (const wildcard of wildcards) {
      if (earlier.has(wildcard))
        errors.invalid(`${path}[${at}]`, name, `if '${wildcard}' is present, must not specify ${name}`)
    }
    earlier.add(name)
  }
  if (resources.length > 1 && earlier.has('*/*'))
    errors.invalid(path, resources, "if '*/*' is present, must not specify other resources")
  // The reference looks at the last one only.
  const lastPlain = resources.findLast((name) => name !== '' && !name.includes('/'))
  if (earlier.has('*') && lastPlain !== '*') {
    errors.invalid(path, resources, "if '*' is present, must not specify other resources without subresources")
  }
}

/** Checks one rule. */
export function checkRule(errors: FieldErrors, rule: JsonOf<RuleWithOperations>, path: string): void {
  const wanted = stringsIn(rule, 'operations')
  checkNames(errors, wanted, `${path}.operations`, 'operations')
  for (const [at, operation] of wanted.entries())
    checkChoice(errors, `${path}.operations[${at}]`, operation, operations)
  checkNames(errors, stringsIn(rule, 'apiGroups'), `${path}.apiGroups`, 'API groups')
  const versions = stringsIn(rule, 'apiVersions')
  checkNames(errors, versions, `${path}.apiVersions`, 'API versions')
  for (const [at, version] of versions.entries()) if (version === '') errors.required(`${path}.apiVersions[${at}]`)
  checkResources(errors, stringsIn(rule, 'resources'), `${path}.resources`)
  checkChoice(errors, `${path}.scope`, stringIn(rule, 'scope'), ['*', 'Cluster', 'Namespaced'])
}

type Selection = JsonOf<Pick<MatchResources, 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>>

/** Checks whether other versions of a kind are meant too. */
export function checkMatchPolicy(errors: FieldErrors, owner: Selection, path: string): void {
  checkChoice(errors, `${path}.matchPolicy`, stringIn(owner, 'matchPolicy'), ['Equivalent', 'Exact'])
}

/** Checks both selectors. */
export function checkSelectors(errors: FieldErrors, owner: Selection, path: string): void {
  for (const field of ['namespaceSelector', 'objectSelector'] as const)
    validateLabelSelector(errors, objectIn(owner, field), `${path}.${field}`)
}

/** Checks the constraints of a policy or a binding. */
export function checkConstraints(errors: FieldErrors, constraints: JsonOf<MatchResources>, path: string): void {
  checkMatchPolicy(errors, constraints, path)
  checkSelectors(errors, constraints, path)
  for (const field of ['resourceRules', 'excludeResourceRules'] as const) {
    for (const [at, rule] of objectsIn(constraints, field).entries()) {
      checkResourceNames(errors, stringsIn(rule, 'resourceNames'), `${path}.${field}[${at}].resourceNames`)
      checkRule(errors, rule, `${path}.${field}[${at}]`)
    }
  }
}

function checkResourceNames(errors: FieldErrors, names: readonly string[], path: string): void {
  const earlier = new Set<string>()
  for (const [at, name] of names.entries()) {
    errors.each(`${path}[${at}]`, name, pathSegment(name))
    if (earlier.has(name)) errors.duplicate(`${path}[${at}]`, name)
    earlier.add(name)
  }
}

/** Checks conditions and their expressions. */
export function checkConditions(
  errors: FieldErrors,
  conditions: readonly JsonOf<MatchCondition>[],
  path: string,
  params?: Type,
): void {
  if (conditions.length > conditionsMost) errors.tooMany(path, conditions.length, conditionsMost)
  const earlier = new Set<string>()
  for (const [at, condition] of conditions.entries()) {
    const expression = stringIn(condition, 'expression').trim()
    if (expression === '') errors.required(`${path}[${at}].expression`)
    else checkExpression(errors, `${path}[${at}].expression`, expression, { params, hasAuthorizer: true }, [boolType])
    const name = stringIn(condition, 'name')
    if (name === '') errors.required(`${path}[${at}].name`)
    else errors.each(`${path}[${at}].name`, name, qualifiedName(name))
    if (name !== '' && earlier.has(name)) errors.duplicate(`${path}[${at}].name`, name)
    earlier.add(name)
  }
}
