// What webhooks and policies of admission have in common: the requests that they are for. Their defaults, and what cannot be changed.
// Source: Kubernetes API reference, RuleWithOperations and MatchResources.
import { mapItems, stringsIn, withDefaults } from '../../objects/access.ts'
import type { MatchResources, RuleWithOperations } from '../../objects/generated/admissionregistration-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** Rules hold for every scope unless they say otherwise. */
export const withScope = (rule: JsonOf<RuleWithOperations>): JsonOf<RuleWithOperations> => withDefaults(rule, { scope: '*' })

/** What both begin with: everything is selected. */
export const selectsEverything = { matchPolicy: 'Equivalent', namespaceSelector: {}, objectSelector: {} } as const

/** The constraints of a policy or a binding with their defaults. */
export function withSelection(constraints: JsonOf<MatchResources>): JsonOf<MatchResources> {
  const scoped = mapItems(mapItems(constraints, 'resourceRules', withScope), 'excludeResourceRules', withScope)
  return withDefaults(scoped, selectsEverything)
}

/** What is sent to these is stored nowhere. Admission may refuse it, but not change it. */
const unchangeable = /^[^/]+\/(attach|binding|eviction|exec|portforward|proxy|token)$/

/** Warns of the rules of a mutating webhook or policy that name such a request. */
export function unchangeableWarnings(rules: readonly JsonOf<RuleWithOperations>[], path: string): readonly string[] {
  return rules.flatMap((rule, at) => stringsIn(rule, 'resources')
    .filter((resource) => unchangeable.test(resource))
    .map((resource) => `${path}[${at}].resources: changes of what is sent to ${resource} have no effect in Shoal`))
}
