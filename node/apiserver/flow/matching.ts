// Which flow schema a request belongs to, and which flow of it: the first by precedence that names both who asks and what. Pure.
// Source: Kubernetes documentation, "API Priority and Fairness"; API reference, FlowSchema v1.
import { serviceAccountOf } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import { isTrue, numberIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { RequestInfo } from '../request-info.ts'

export interface Flow {
  /** The priority level's name. */
  readonly level: string
  /** Requests of a flow wait for each other, and flows take turns. */
  readonly key: string
}

function isSubject(subject: JsonObject, { name, groups }: User): boolean {
  switch (subject.kind) {
    case 'User': return ['*', name].includes(stringIn(subject, 'user', 'name'))
    case 'Group': return ['*', ...groups].includes(stringIn(subject, 'group', 'name'))
    default: {
      const account = serviceAccountOf(name)
      return account !== undefined && stringIn(subject, 'serviceAccount', 'namespace') === account.namespace && ['*', account.name].includes(stringIn(subject, 'serviceAccount', 'name'))
    }
  }
}

const names = (rule: JsonObject, field: string, value: string): boolean => stringsIn(rule, field).some((one) => one === '*' || one === value)

function isAsked(rule: JsonObject, info: RequestInfo): boolean {
  if (info.kind === 'path') {
    return objectsIn(rule, 'nonResourceRules').some((one) => names(one, 'verbs', info.verb) && stringsIn(one, 'nonResourceURLs').some((url) => url === '*' || url === info.path || (url.endsWith('/*') && info.path.startsWith(url.slice(0, -1)))))
  }
  const resource = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`
  return objectsIn(rule, 'resourceRules').some((one) => names(one, 'verbs', info.verb) && names(one, 'apiGroups', info.group) && names(one, 'resources', resource)
    && (info.namespace === '' ? isTrue(one, 'clusterScope') : names(one, 'namespaces', info.namespace)))
}

const precedenceOf = (schema: JsonObject): number => numberIn(schema, 'spec', 'matchingPrecedence') ?? 0
const nameOf = (schema: JsonObject): string => stringIn(schema, 'metadata', 'name')
const isCatchAll = (schema: JsonObject): boolean => nameOf(schema) === 'catch-all'

/** Names break ties, except that the default schema hides no other. */
function byPrecedence(left: JsonObject, right: JsonObject): number {
  return precedenceOf(left) - precedenceOf(right)
    || Number(isCatchAll(left)) - Number(isCatchAll(right))
    || (nameOf(left) < nameOf(right) ? -1 : 1)
}

/** The schema of a request; undefined when none of them is for it. */
export function schemaOf(schemas: readonly JsonObject[], user: User, info: RequestInfo): JsonObject | undefined {
  const matches = (rule: JsonObject): boolean =>
    objectsIn(rule, 'subjects').some((subject) => isSubject(subject, user)) && isAsked(rule, info)
  return schemas.filter((schema) => objectsIn(schema, 'spec', 'rules').some(matches)).sort(byPrecedence)[0]
}

/** The flow of a request, by the schemas as they are stored; undefined when none of them is for it. */
export function flowOf(schemas: readonly JsonObject[], user: User, info: RequestInfo): Flow | undefined {
  const found = schemaOf(schemas, user, info)
  if (found === undefined) return undefined
  const by = stringIn(found, 'spec', 'distinguisherMethod', 'type')
  const distinguished = by === 'ByUser' ? user.name : by === 'ByNamespace' && info.kind === 'resource' ? info.namespace : ''
  return { level: stringIn(found, 'spec', 'priorityLevelConfiguration', 'name'), key: `${stringIn(found, 'metadata', 'name')}/${distinguished}` }
}
