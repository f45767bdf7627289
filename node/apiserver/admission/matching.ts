// Whether a webhook or a policy of admission is for a request: by what it does to which kind, and by labels of the object and of its
// namespace. Pure. Source: Kubernetes documentation, "Dynamic Admission Control", matching requests.
import { objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { matchesLabels, selectorOf } from '../../objects/selector.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { AdmissionRequest, AdmissionWorld } from './types.ts'

/** The group of webhooks and policies. They are not asked about it: nobody locks himself out of what would let him in again. */
export const admissionGroup = 'admissionregistration.k8s.io'

export const operationOf = (request: AdmissionRequest): string => request.operation.toUpperCase()

/** Whether one of the rules names the request. */
export function isNamed(rules: readonly JsonObject[], request: AdmissionRequest): boolean {
  const { definition, subresource } = request
  const includes = (rule: JsonObject, field: string, value: string): boolean => stringsIn(rule, field).some((one) => one === '*' || one === value)
  const resource = subresource === '' ? definition.resource : `${definition.resource}/${subresource}`
  const isResource = (pattern: string): boolean => pattern === resource || pattern === '*/*' || pattern === `${definition.resource}/*` || pattern === (subresource === '' ? '*' : `*/${subresource}`)
  return rules.some((rule) => {
    const scope = stringIn(rule, 'scope') || '*'
    const names = stringsIn(rule, 'resourceNames')
    if (names.length > 0 && !names.includes(request.name)) return false
    return includes(rule, 'operations', operationOf(request)) && includes(rule, 'apiGroups', definition.group) && includes(rule, 'apiVersions', definition.version)
      && stringsIn(rule, 'resources').some(isResource) && (scope === '*' || (scope === 'Namespaced') === definition.namespaced)
  })
}

/** The version of the objects that the rules name: the client's own, or any other unless the policy is to be exact; undefined for none. */
export function namedVersion(rules: readonly JsonObject[], policy: string, request: AdmissionRequest, world: AdmissionWorld): ResourceDefinition | undefined {
  if (isNamed(rules, request)) return request.definition
  return policy === 'Exact' ? undefined : world.otherVersions(request.definition).find((definition) => isNamed(rules, { ...request, definition }))
}

/** The request in another version of its objects. */
export async function shownIn(definition: ResourceDefinition, request: AdmissionRequest, world: AdmissionWorld): Promise<AdmissionRequest> {
  const { definition: asked, object, old } = request
  if (definition === asked || request.sent !== undefined) return request
  const [now, before] = await Promise.all([world.inVersion(object, asked, definition), old === undefined ? undefined : world.inVersion(old, asked, definition)])
  return { ...request, definition, asked, object: now, old: before }
}

/** Whether the selectors take the object, or what it was. A Namespace counts as lying in itself; what lies in none is always selected. */
export function isSelected(selection: JsonObject, request: AdmissionRequest, namespace: JsonObject | undefined): boolean {
  const { definition, object, old } = request
  const place = definition.group === '' && definition.resource === 'namespaces' ? object : definition.namespaced ? namespace : undefined
  const has = (selector: string, labels: JsonObject): boolean => matchesLabels(selectorOf(objectIn(selection, selector)), labels)
  const isNear = place === undefined || has('namespaceSelector', objectIn(metadataOf(place), 'labels'))
  return isNear && [object, ...(old === undefined ? [] : [old])].some((one) => has('objectSelector', objectIn(metadataOf(one), 'labels')))
}

/** The version that a policy's constraints name, without what they leave out; without rules of their own they name everything. */
export function constrainedVersion(constraints: JsonObject, request: AdmissionRequest, world: AdmissionWorld): ResourceDefinition | undefined {
  const policy = stringIn(constraints, 'matchPolicy')
  if (namedVersion(objectsIn(constraints, 'excludeResourceRules'), policy, request, world) !== undefined) return undefined
  const rules = objectsIn(constraints, 'resourceRules')
  return rules.length === 0 ? request.definition : namedVersion(rules, policy, request, world)
}
