// Flow schemas: which requests to the API belong to which priority level, and whose share of it they take (apiserver/flow/flow-control.ts).
// Source: Kubernetes API reference, flowcontrol.apiserver.k8s.io/v1 FlowSchema; messages as recorded.
import { has, isTrue, mapField, numberIn, objectIn, objectsIn, stringIn, stringsIn, withNumbers } from '../../objects/access.ts'
import type { FlowSchema, NonResourcePolicyRule, PolicyRulesWithSubjects, ResourcePolicyRule, Subject } from '../../objects/generated/flowcontrol-v1.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name, orNone } from '../cells.ts'
import { checkWord, requireFields, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import type { StrategyContext } from '../types.ts'
import { validateFlowStatus } from './flow-status.ts'

const verbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch']
const mostPrecedence = 10_000
const subjectKinds = [['ServiceAccount', 'serviceAccount'], ['User', 'user'], ['Group', 'group']] as const

function validateSubject(errors: FieldErrors, subject: JsonOf<Subject>, path: string): void {
  const [kind, field] = subjectKinds.find(([known]) => known === subject.kind) ?? []
  if (field === undefined) return checkWord(errors, `${path}.kind`, stringIn(subject, 'kind'), ['Group', 'ServiceAccount', 'User'])
  if (!has(subject, field)) {
    errors.required(`${path}.${field}`, `${field} is required when subject kind is '${kind}'`)
  } else if (field === 'serviceAccount') {
    requireText(errors, `${path}.${field}.name`, stringIn(subject, field, 'name'), (text) => (text === '*' ? [] : dnsSubdomain(text)))
    requireText(errors, `${path}.${field}.namespace`, stringIn(subject, field, 'namespace'), dnsLabel, 'must specify namespace for service account')
  } else {
    requireFields(errors, `${path}.${field}`, objectIn(subject, field), 'name')
  }
  for (const [otherKind, other] of subjectKinds) {
    if (other !== field && has(subject, other)) errors.forbidden(`${path}.${other}`, `${other} is forbidden when subject kind is not '${otherKind}'`)
  }
}

/** A list has items, or `*` alone. Answers the items that are left to be checked. */
function validateList(errors: FieldErrors, path: string, list: readonly string[], what: string, ifEmpty: string | undefined): readonly string[] {
  if (list.length === 0 && ifEmpty !== undefined) errors.required(path, ifEmpty)
  if (!list.includes('*')) return list
  if (list.length > 1) errors.invalid(path, list, `if '*' is present, must not specify other ${what}`)
  return []
}

function validateVerbs(errors: FieldErrors, rule: JsonOf<Pick<ResourcePolicyRule, 'verbs'>>, path: string): void {
  const named = validateList(errors, `${path}.verbs`, stringsIn(rule, 'verbs'), 'verbs', 'verbs must contain at least one value')
  if (named.some((verb) => !verbs.includes(verb))) errors.notSupported(`${path}.verbs`, named, verbs)
}

function validateResourceRule(errors: FieldErrors, rule: JsonOf<ResourcePolicyRule>, path: string): void {
  validateVerbs(errors, rule, path)
  validateList(errors, `${path}.apiGroups`, stringsIn(rule, 'apiGroups'), 'api groups', 'resource rules must supply at least one api group')
  validateList(errors, `${path}.resources`, stringsIn(rule, 'resources'), 'resources', 'resource rules must supply at least one resource')
  const ifNone = isTrue(rule, 'clusterScope') ? undefined : 'resource rules that are not cluster scoped must supply at least one namespace'
  for (const [at, namespace] of validateList(errors, `${path}.namespaces`, stringsIn(rule, 'namespaces'), 'namespaces', ifNone).entries()) {
    errors.each(`${path}.namespaces[${at}]`, namespace, dnsLabel(namespace).map((why) => `each member of this list must be '*' or a DNS-1123 label; ${why}`))
  }
}

function urlFault(url: string): string | undefined {
  if (url === '') return 'must not be empty'
  if (!url.startsWith('/')) return 'must start with slash'
  if (url.includes(' ')) return 'must not contain white-space'
  if (url.includes('//')) return 'must not contain double slash'
  return url.replace(/\/\*$/, '').includes('*') ? 'wildcard can only do suffix matching' : undefined
}

function validatePathRule(errors: FieldErrors, rule: JsonOf<NonResourcePolicyRule>, path: string): void {
  validateVerbs(errors, rule, path)
  const urls = validateList(errors, `${path}.nonResourceURLs`, stringsIn(rule, 'nonResourceURLs'), 'non-resource URLs', 'nonResourceURLs must contain at least one value')
  for (const [at, url] of urls.entries()) {
    const fault = urlFault(url)
    if (fault !== undefined) errors.invalid(`${path}.nonResourceURLs[${at}]`, url, fault)
  }
}

function validateRule(errors: FieldErrors, rule: JsonOf<PolicyRulesWithSubjects>, path: string): void {
  const subjects = objectsIn(rule, 'subjects')
  if (subjects.length === 0) errors.required(`${path}.subjects`, 'subjects must contain at least one value')
  for (const [at, subject] of subjects.entries()) validateSubject(errors, subject, `${path}.subjects[${at}]`)
  const [ofResources, ofPaths] = [objectsIn(rule, 'resourceRules'), objectsIn(rule, 'nonResourceRules')]
  if (ofResources.length === 0 && ofPaths.length === 0) errors.required(path, 'at least one of resourceRules and nonResourceRules has to be non-empty')
  for (const [at, one] of ofResources.entries()) validateResourceRule(errors, one, `${path}.resourceRules[${at}]`)
  for (const [at, one] of ofPaths.entries()) validatePathRule(errors, one, `${path}.nonResourceRules[${at}]`)
}

function validate(errors: FieldErrors, schema: JsonOf<FlowSchema>, _old: JsonOf<FlowSchema> | undefined, { subresource }: StrategyContext): void {
  if (subresource === 'status') return validateFlowStatus(errors, schema)
  const spec = objectIn(schema, 'spec')
  const precedence = numberIn(spec, 'matchingPrecedence') ?? 0
  if (precedence <= 0) errors.invalid('spec.matchingPrecedence', precedence, 'must be a positive value')
  if (precedence > mostPrecedence) errors.invalid('spec.matchingPrecedence', precedence, `must not be greater than ${mostPrecedence}`)
  if (precedence === 1 && name(schema) !== 'exempt') errors.invalid('spec.matchingPrecedence', precedence, "only the schema named 'exempt' may have matchingPrecedence 1")
  const methods = ['ByNamespace', 'ByUser']
  const method = stringIn(spec, 'distinguisherMethod', 'type')
  if (has(spec, 'distinguisherMethod') && !methods.includes(method)) errors.notSupported('spec.distinguisherMethod.type', { Type: method }, methods)
  requireText(errors, 'spec.priorityLevelConfiguration.name', stringIn(spec, 'priorityLevelConfiguration', 'name'), dnsSubdomain, 'must reference a priority level')
  for (const [at, rule] of objectsIn(spec, 'rules').entries()) validateRule(errors, rule, `spec.rules[${at}]`)
}

const isDangling = (schema: JsonOf<FlowSchema>): string => stringIn(objectsIn(schema, 'status', 'conditions').find(({ type }) => type === 'Dangling'), 'status') || '?'

export const flowSchemas = defineKind({
  key: 'flowcontrol.apiserver.k8s.io/v1/flowschemas',
  definition: 'io.k8s.api.flowcontrol.v1.FlowSchema',
  subresources: ['status'], hasGeneration: true,
  defaults: (schema) => mapField(schema, 'spec', (spec) => withNumbers(spec, { matchingPrecedence: 1000 })),
  validate,
  cells: (schema, nowMs) => [
    name(schema), stringIn(schema, 'spec', 'priorityLevelConfiguration', 'name'), numberIn(schema, 'spec', 'matchingPrecedence') ?? 0,
    orNone(stringIn(schema, 'spec', 'distinguisherMethod', 'type')), age(schema, nowMs), isDangling(schema),
  ],
})
