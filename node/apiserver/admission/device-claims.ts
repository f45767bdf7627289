// Who may write what in claims of devices, besides what RBAC has allowed. Access as an administrator reaches devices
// that others use, so a namespace must be labelled for it. In a status, schedulers own the allocation and each driver
// what is said of its devices.
// Source: Kubernetes documentation, "Dynamic Resource Allocation", admin access, and its hardening guide; the messages
// are the reference's.
import { type AccessAttributes, authorize } from '../../identity/rbac.ts'
import type { User } from '../../identity/users.ts'
import { has, isEqual, isTrue, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import type { ResourceClaim, ResourceClaimSpec } from '../../objects/generated/resource-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { FieldErrors } from '../../resources/field-errors.ts'
import { refusal } from '../access/authorizing.ts'
import { invalid } from '../status.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

const group = 'resource.k8s.io'
const adminLabel = 'resource.kubernetes.io/admin-access'

/** The field by which the write asks for access as an administrator, if there is one. */
function adminField({ operation, definition, subresource, object, old }: AdmissionRequest): string | undefined {
  if (operation === 'create') {
    const spec: JsonOf<ResourceClaimSpec> =
      definition.resource === 'resourceclaims' ? objectIn(object, 'spec') : objectIn(object, 'spec', 'spec')
    const at = objectsIn(spec, 'devices', 'requests').findIndex((request) => isTrue(request, 'exactly', 'adminAccess'))
    return at < 0 ? undefined : `spec.devices.requests[${at}].adminAccess`
  }
  // Neither a spec nor an allocation can change.
  if (subresource !== 'status' || has(old, 'status', 'allocation')) return undefined
  const claim: JsonOf<ResourceClaim> = object
  const at = objectsIn(claim, 'status', 'allocation', 'devices', 'results').findIndex((result) =>
    isTrue(result, 'adminAccess'),
  )
  return at < 0 ? undefined : `status.allocation.devices.results[${at}].adminAccess`
}

async function checkAdminAccess(errors: FieldErrors, request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  const field = adminField(request)
  if (field === undefined) return
  // The label may have been set or taken away through another peer a moment ago.
  await world.fresh()
  if (stringIn(world.find('', 'namespaces', '', request.namespace), 'metadata', 'labels', adminLabel) === 'true') return
  errors.forbidden(
    field,
    `admin access to devices requires the \`${adminLabel}: true\` label on the containing namespace`,
  )
}

type Right = Pick<Extract<AccessAttributes, { readonly kind: 'resource' }>, 'subresource' | 'namespace' | 'name'>

/**
 * Why the user has the right by none of the prefixes; undefined if he has it. An update can do all that a patch can, so
 * either verb does.
 */
function lackOf(user: User, right: Right, prefixes: readonly string[], world: AdmissionWorld): string | undefined {
  const asked = (verb: string): AccessAttributes => ({
    kind: 'resource',
    verb,
    group,
    resource: 'resourceclaims',
    ...right,
  })
  const verbs = prefixes.flatMap((prefix) => [`${prefix}update`, `${prefix}patch`])
  return verbs.some((verb) => authorize(user, asked(verb), world.rbac).allowed)
    ? undefined
    : refusal(user, asked(verbs[0] ?? ''), '').message
}

/**
 * Drivers of whose devices something else is said than before. What is said of devices that are given back goes by
 * itself.
 */
function changedDrivers(claim: JsonOf<ResourceClaim>, old: JsonOf<ResourceClaim>): readonly string[] {
  if (!has(claim, 'status', 'allocation')) return []
  const [now, before] = [objectsIn(claim, 'status', 'devices'), objectsIn(old, 'status', 'devices')]
  const lacking = (from: readonly JsonObject[], others: readonly JsonObject[]): readonly JsonObject[] =>
    from.filter((one) => !others.some((other) => isEqual(one, other)))
  return [
    ...new Set([...lacking(now, before), ...lacking(before, now)].map((device) => stringIn(device, 'driver'))),
  ].sort()
}

/** Whether the user is a Pod on the one Node that the claim's devices are on. */
function isOnItsNode({ name, extra }: User, claim: JsonOf<ResourceClaim>): boolean {
  const nodes = extra?.['authentication.kubernetes.io/node-name'] ?? []
  const [term, ...others] = objectsIn(claim, 'status', 'allocation', 'nodeSelector', 'nodeSelectorTerms')
  const [field, ...otherFields] = objectsIn(term, 'matchFields')
  const isByName =
    others.length === 0 &&
    otherFields.length === 0 &&
    !has(term, 'matchExpressions') &&
    stringIn(field, 'operator') === 'In'
  return (
    name.startsWith('system:serviceaccount:') &&
    nodes.length === 1 &&
    isByName &&
    isEqual(stringsIn(field, 'values'), nodes)
  )
}

function checkStatusRights(
  errors: FieldErrors,
  { user, namespace, object, old = {} }: AdmissionRequest,
  world: AdmissionWorld,
): void {
  const isRebound = ['allocation', 'reservedFor'].some(
    (field) => !isEqual(valueIn(object, 'status', field), valueIn(old, 'status', field)),
  )
  const noBinding = isRebound
    ? lackOf(user, { subresource: 'binding', namespace: '', name: '' }, [''], world)
    : undefined
  if (noBinding !== undefined) {
    errors.forbidden(
      'status.allocation',
      `changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="update" permission: ${noBinding}`,
    )
  }
  const prefixes = isOnItsNode(user, object) ? ['associated-node:', 'arbitrary-node:'] : ['arbitrary-node:']
  for (const name of changedDrivers(object, old)) {
    const lack = lackOf(user, { subresource: 'driver', namespace, name }, prefixes, world)
    const verbs = prefixes.map((prefix) => `${prefix}update`).join(' ')
    if (lack !== undefined)
      errors.forbidden(
        'status.devices',
        `changing status.devices requires resource="resourceclaims/driver", verb="[${verbs}]" permission: ${lack}`,
      )
  }
}

export const deviceClaims: AdmissionPlugin = {
  name: 'DeviceClaims',
  handles: ({ operation, definition }) => definition.group === group && definition.namespaced && operation !== 'delete',
  admit: async (request, world) => {
    const errors = new FieldErrors()
    await checkAdminAccess(errors, request, world)
    if (request.subresource === 'status') checkStatusRights(errors, request, world)
    if (errors.count() > 0) throw invalid(request.definition, request.name, errors.list())
    return request.object
  },
}
