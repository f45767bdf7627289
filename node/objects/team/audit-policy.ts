// An audit Policy: reads one, and says by its first rule that matches how much of a request is recorded.
// Source: Kubernetes API reference, audit.k8s.io/v1; documentation, "Auditing".
import { objectsIn, stringIn, stringsIn } from '../access.ts'
import type { JsonObject } from '../json.ts'
import { dnsSubdomain } from '../names.ts'
import type { Read } from './settings.ts'
import { type FileKind, fileProblems, invalidValue, requiredValue, texts } from './shape.ts'

const levels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const
const stages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const

/** How much is recorded; each has what the one before has. */
export type AuditLevel = (typeof levels)[number]

/** When an event is written. */
export type AuditStage = (typeof stages)[number]

/** What a policy wants of one request. */
export interface AuditVerdict {
  readonly level: AuditLevel
  readonly omitStages: readonly string[]
  readonly omitManagedFields: boolean
}

interface Resources {
  readonly group: string
  readonly resources: readonly string[]
  readonly names: readonly string[]
}

/** An empty list matches everything. */
interface Rule extends AuditVerdict {
  readonly users: readonly string[]
  readonly groups: readonly string[]
  readonly verbs: readonly string[]
  readonly namespaces: readonly string[]
  readonly resources: readonly Resources[]
  readonly paths: readonly string[]
}

/** Its rules, each with what the policy says for all. */
export type AuditPolicy = readonly Rule[]

interface AskedResource {
  readonly kind: 'resource'
  readonly verb: string
  readonly group: string
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
}

/** What a request asks for. */
export type Asked = AskedResource | { readonly kind: 'path'; readonly verb: string; readonly path: string }

const ruleFields = {
  level: 'string',
  users: texts,
  userGroups: texts,
  verbs: texts,
  namespaces: texts,
  nonResourceURLs: texts,
  omitStages: texts,
  omitManagedFields: 'boolean',
  resources: { listOf: { fields: { group: 'string', resources: texts, resourceNames: texts } } },
} as const

const fileKind: FileKind = {
  kind: 'Policy',
  apiVersions: ['audit.k8s.io/v1'],
  fields: {
    metadata: 'anything',
    omitStages: texts,
    omitManagedFields: 'boolean',
    rules: { listOf: { fields: ruleFields } },
  },
}

function stageProblems(given: readonly string[], path: string): readonly string[] {
  const isStage = (name: string): boolean => stages.some((stage) => stage === name)
  return given.flatMap((name, index) =>
    isStage(name) ? [] : [invalidValue(`${path}[${index}]`, name, `allowed stages are ${stages.join(',')}`)],
  )
}

function* ruleProblems(given: JsonObject, rule: Rule, path: string): Iterable<string> {
  const level = stringIn(given, 'level')
  const supported = levels.map((one) => `"${one}"`).join(', ')
  if (level === '') yield requiredValue(`${path}.level`)
  else if (level !== rule.level)
    yield `${path}.level: Unsupported value: ${JSON.stringify(level)}: supported values: ${supported}`
  for (const [index, url] of rule.paths.entries()) {
    const at = `${path}.nonResourceURLs[${index}]`
    if (url !== '*' && !url.startsWith('/'))
      yield invalidValue(at, url, "non-resource URL rules must begin with a '/' character")
    if (url.slice(0, -1).includes('*'))
      yield invalidValue(at, url, "non-resource URL wildcards '*' must be the final character of the rule")
  }
  for (const { group, resources, names } of rule.resources) {
    const wrong = group === '' || group === '*' ? [] : dnsSubdomain(group)
    if (wrong.length > 0) yield invalidValue(`${path}.resources.group`, group, wrong.join(','))
    if (names.length > 0 && resources.length === 0)
      yield invalidValue(`${path}.resources.resourceNames`, names, 'using resourceNames requires at least one resource')
  }
  yield* stageProblems(stringsIn(given, 'omitStages'), `${path}.omitStages`)
  if (rule.paths.length > 0 && isAboutResources(rule)) {
    yield invalidValue(
      `${path}.nonResourceURLs`,
      rule.paths,
      'rules cannot apply to both regular resources and non-resource URLs',
    )
  }
}

function ruleOf(given: JsonObject, file: JsonObject): Rule {
  const resources = objectsIn(given, 'resources').map((one) => ({
    group: stringIn(one, 'group'),
    resources: stringsIn(one, 'resources'),
    names: stringsIn(one, 'resourceNames'),
  }))
  return {
    level: levels.find((level) => level === given['level']) ?? 'None',
    omitStages: [...stringsIn(file, 'omitStages'), ...stringsIn(given, 'omitStages')],
    omitManagedFields: (given['omitManagedFields'] ?? file['omitManagedFields']) === true,
    users: stringsIn(given, 'users'),
    groups: stringsIn(given, 'userGroups'),
    verbs: stringsIn(given, 'verbs'),
    namespaces: stringsIn(given, 'namespaces'),
    paths: stringsIn(given, 'nonResourceURLs'),
    resources,
  }
}

/** The policy, or all that is wrong with it. */
export function readAuditPolicy(file: JsonObject): Read<AuditPolicy> {
  const problems = [...fileProblems(file, fileKind)]
  if (problems.length > 0) return { problems }
  problems.push(...stageProblems(stringsIn(file, 'omitStages'), 'omitStages'))
  const rules = objectsIn(file, 'rules').map((given, index) => {
    const rule = ruleOf(given, file)
    problems.push(...ruleProblems(given, rule, `rules[${index}]`))
    return rule
  })
  if (rules.length === 0) problems.push(requiredValue('rules', 'a policy needs at least one rule'))
  return problems.length > 0 ? { problems } : { value: rules }
}

const isAboutResources = (rule: Rule): boolean => rule.resources.length > 0 || rule.namespaces.length > 0
const admits = (list: readonly string[], value: string): boolean => list.length === 0 || list.includes(value)

function hasResource({ group, resources, names }: Resources, asked: AskedResource): boolean {
  if (group !== asked.group && group !== '*') return false
  const { resource, subresource } = asked
  const spellings = [
    '*',
    `${resource}/*`,
    ...(subresource === '' ? [resource] : [`${resource}/${subresource}`, `*/${subresource}`]),
  ]
  return resources.length === 0 || (admits(names, asked.name) && resources.some((one) => spellings.includes(one)))
}

function hasTarget(rule: Rule, asked: Asked): boolean {
  if (asked.kind === 'path') {
    const isIt = (url: string): boolean =>
      url.endsWith('*') ? asked.path.startsWith(url.slice(0, -1)) : url === asked.path
    return !isAboutResources(rule) && (rule.paths.length === 0 || rule.paths.some(isIt))
  }
  if (rule.paths.length > 0 || !admits(rule.namespaces, asked.namespace)) return false
  return rule.resources.length === 0 || rule.resources.some((one) => hasResource(one, asked))
}

const unrecorded: AuditVerdict = { level: 'None', omitStages: [], omitManagedFields: false }

/** What the policy wants of a request. Whoever was not authenticated has no name and no groups. */
export function auditVerdict(
  policy: AuditPolicy,
  user: { readonly name: string; readonly groups: readonly string[] },
  asked: Asked,
): AuditVerdict {
  const hasUser = ({ users, groups }: Rule): boolean =>
    admits(users, user.name) && (groups.length === 0 || user.groups.some((one) => groups.includes(one)))
  return policy.find((rule) => admits(rule.verbs, asked.verb) && hasUser(rule) && hasTarget(rule, asked)) ?? unrecorded
}
