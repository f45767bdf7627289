// Brings a role or binding that every cluster begins with up to this release: what it lacks is added, and what users
// added stays.
// Source: Kubernetes documentation, "Using RBAC Authorization: Auto-reconciliation".
import { has, listIn, objectIn, objectsIn, stringIn, withFields } from '../objects/access.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import { missingRules, rulesOf } from './rbac.ts'

const autoupdate = 'rbac.authorization.kubernetes.io/autoupdate'

const subjectKey = (subject: JsonObject): string =>
  ['kind', 'namespace', 'name'].map((field) => stringIn(subject, field)).join('/')

function lackedRules(stored: JsonObject, wanted: JsonObject): readonly Json[] {
  // A controller writes the rules of a role that gathers others.
  if (has(stored, 'aggregationRule')) return []
  const held = rulesOf(stored)
  return objectsIn(wanted, 'rules').filter((rule) => missingRules(rulesOf({ rules: [rule] }), held).length > 0)
}

function lackedSubjects(stored: JsonObject, wanted: JsonObject): readonly Json[] {
  // A binding that was made anew for another role is the user's own.
  if (stringIn(stored, 'roleRef', 'name') !== stringIn(wanted, 'roleRef', 'name')) return []
  const bound = new Set(objectsIn(stored, 'subjects').map(subjectKey))
  return objectsIn(wanted, 'subjects').filter((subject) => !bound.has(subjectKey(subject)))
}

/**
 * The stored object with what it lacks of `wanted`; undefined if that is nothing, or if its annotation asks to leave it
 * alone.
 */
export function reconciledPolicy(stored: JsonObject, wanted: JsonObject): JsonObject | undefined {
  if (stringIn(stored, 'metadata', 'annotations', autoupdate) === 'false') return undefined
  if (objectIn(wanted, 'metadata', 'annotations')[autoupdate] !== 'true') return undefined
  const lacked = Object.entries({ rules: lackedRules(stored, wanted), subjects: lackedSubjects(stored, wanted) })
  const longer = lacked
    .filter(([, items]) => items.length > 0)
    .map(([field, items]) => [field, [...listIn(stored, field), ...items]])
  return longer.length === 0 ? undefined : withFields(stored, Object.fromEntries(longer))
}
