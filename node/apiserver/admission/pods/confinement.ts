// Keeps a confined project within its namespace and its grants. As in Pod Security admission the namespace decides, not
// the user, because controllers create the Pods. Workloads are refused too, so a deployment fails before it changes any.
import { fixedAllowLevel, grantsLevel } from '../../../../protocol/base/levels.ts'
import { shellWord } from '../../../base/findings/shell-word.ts'
import { isAdministrator } from '../../../identity/rbac.ts'
import { controllersUser } from '../../../identity/users.ts'
import { has, isTrue, mapItems, objectIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import type { JsonObject } from '../../../objects/json.ts'
import {
  fixedAllowAnnotation,
  grantsAnnotation,
  isGrant,
  missingGrants,
  parseGrants,
  projectRole,
} from '../../../objects/team/grants.ts'
import { containerLists } from '../../../resources/pod/every-container.ts'
import { badRequest, forbidden } from '../../status.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from '../types.ts'

function annotationOf(namespace: JsonObject | undefined): string | undefined {
  const value = objectIn(namespace, 'metadata', 'annotations')[grantsAnnotation]
  return typeof value === 'string' ? value : undefined
}

/** Undefined if the namespace is not confined. */
function grantsIn(namespace: string, world: AdmissionWorld): readonly string[] | undefined {
  const text = annotationOf(world.find('', 'namespaces', '', namespace))
  if (text !== undefined) return parseGrants(text)
  // An undo or a restore may remove the annotation and leave the project's users.
  const bindings = [...world.all('rbac.authorization.k8s.io', 'rolebindings', namespace)]
  return bindings.some((binding) => stringIn(binding, 'roleRef', 'name') === projectRole) ? [] : undefined
}

const isCore = ({ definition }: AdmissionRequest, resource: string): boolean =>
  definition.group === '' && definition.resource === resource

const writesSpec = ({ operation, subresource }: AdmissionRequest): boolean =>
  operation !== 'delete' && (subresource === '' || subresource === 'ephemeralcontainers')

/** Restores and controllers bind claims to volumes. The templates of the controllers' claims have been checked. */
function isTrustedClaim(request: AdmissionRequest, { rbac }: AdmissionWorld): boolean {
  const { user } = request
  return isCore(request, 'persistentvolumeclaims') && (user.name === controllersUser || isAdministrator(user, rbac))
}

/** Pods get the default class without asking for it. */
const defaultPriorityGrants = (world: AdmissionWorld): readonly string[] =>
  [...world.all('scheduling.k8s.io', 'priorityclasses')]
    .filter((one) => isTrue(one, 'globalDefault'))
    .map((one) => `priority-class=${stringIn(one, 'metadata', 'name')}`)

/** Refuses an object that needs a grant which its project lacks, or that widens its fixed `allow`. */
export const projectGrants: AdmissionPlugin = {
  name: 'ProjectGrants',
  handles: (request) => request.definition.namespaced && writesSpec(request),
  admit: async (request, world) => {
    const { definition, namespace, name, object, old } = request
    const grants = grantsIn(namespace, world)
    if (grants === undefined || isTrustedClaim(request, world)) return object
    const { grantedResources } = await import('../../../objects/team/needs.ts')
    const kind = grantedResources.find((one) => one.group === definition.group && one.resource === definition.resource)
    if (kind === undefined) return object
    // What an object has already must not keep it from being scaled down or finalized.
    const kept = old === undefined ? [] : kind.needsOf(old)
    const missing = missingGrants(kind.needsOf(object), [...grants, ...kept, ...defaultPriorityGrants(world)])
    if (missing.length === 0) {
      const { checkFixedAllow } = await import('./fixed-allow.ts')
      checkFixedAllow(request, kind, world)
      return object
    }
    const remedy = `an administrator can allow it with: shoal grant ${namespace} ${missing.map(shellWord).join(' ')}`
    throw forbidden(definition, name, `the project ${namespace} has no grant for ${missing.join(', ')}; ${remedy}`)
  },
}

/** Refuses grants that are misspelled, or that some node would not enforce. */
export const grantsSetting: AdmissionPlugin = {
  name: 'GrantsSetting',
  handles: (request) => isCore(request, 'namespaces') && writesSpec(request),
  admit: ({ definition, name, object, old }, world) => {
    const text = annotationOf(object)
    if (text === undefined || text === annotationOf(old)) return object
    if (world.featureLevel() < grantsLevel)
      throw forbidden(definition, name, 'a project can be confined once all nodes run this release (`shoal upgrade`)')
    const wrong = parseGrants(text).find((grant) => !isGrant(grant))
    if (wrong !== undefined) throw badRequest(`${grantsAnnotation}: ${JSON.stringify(wrong)} is not a grant`)
    return object
  },
}

/** Refuses a fixed `allow` that is misspelled. The command tells by this refusal that all nodes enforce it. */
export const allowSetting: AdmissionPlugin = {
  name: 'AllowSetting',
  handles: (request) => grantsSetting.handles(request),
  admit: async (request, world) => {
    if (world.featureLevel() >= fixedAllowLevel && has(request.object, 'metadata', 'annotations', fixedAllowAnnotation))
      (await import('./fixed-allow.ts')).checkAllowSetting(request)
    return request.object
  },
}

function withoutRawSockets(container: JsonObject): JsonObject {
  const context = objectIn(container, 'securityContext')
  const drop = stringsIn(context, 'capabilities', 'drop')
  if (drop.includes('ALL') || drop.includes('NET_RAW')) return container
  const capabilities = { ...objectIn(context, 'capabilities'), drop: [...drop, 'NET_RAW'] }
  return { ...container, securityContext: { ...context, capabilities } }
}

function withSeccomp(spec: JsonObject): JsonObject {
  const context = objectIn(spec, 'securityContext')
  if (has(context, 'seccompProfile')) return spec
  return { ...spec, securityContext: { ...context, seccompProfile: { type: 'RuntimeDefault' } } }
}

/**
 * Removes two things that the baseline level forbids asking for, but that containers have by default: unfiltered system
 * calls, and raw sockets, with which a Pod could use the address of another project's Pod.
 */
export const confinedDefaults: AdmissionPlugin = {
  name: 'ConfinedDefaults',
  handles: (request) => isCore(request, 'pods') && writesSpec(request),
  admit: ({ namespace, object, old }, world) => {
    const grants = grantsIn(namespace, world)
    if (grants === undefined) return object
    let spec = objectIn(object, 'spec')
    if (old === undefined && !grants.includes('unconfined')) spec = withSeccomp(spec)
    for (const list of grants.includes('capability=NET_RAW') ? [] : containerLists) {
      const existing = new Set(objectsIn(old, 'spec', list).map(({ name }) => name))
      spec = mapItems(spec, list, (one) => (existing.has(one['name']) ? one : withoutRawSockets(one)))
    }
    return { ...object, spec }
  },
}
