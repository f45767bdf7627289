// Guards the two ConfigMaps that say who gets into the cluster and what is audited. Whoever writes the first can let
// anybody in, and whoever writes the second can act unseen, so the right to write ConfigMaps is not enough. What would
// not be honoured is refused.
import { isAdministrator } from '../../identity/rbac.ts'
import { has, isEqual, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { auditSetting, authenticationSetting, type Read, settingsNamespace } from '../../objects/team/settings.ts'
import { failure, forbidden } from '../status.ts'
import { requireNewRelease } from '../team/release.ts'
import type { AdmissionPlugin, AdmissionRequest } from './types.ts'

const readers = new Map<string, (data: JsonObject) => Promise<Read<unknown>>>([
  [authenticationSetting.name, async (data) => (await import('../team/sign-in-setting.ts')).readSignInData(data)],
  [auditSetting.name, async (data) => (await import('../audit/setting.ts')).readAuditData(data)],
])

/** A webhook may have given the object another name than its request has. */
const nameOf = ({ object, name }: AdmissionRequest): string =>
  [name, stringIn(object, 'metadata', 'name')].find((one) => readers.has(one)) ?? ''

export const teamSettings: AdmissionPlugin = {
  name: 'TeamSettings',
  handles: (request) =>
    request.namespace === settingsNamespace &&
    request.definition.resource === 'configmaps' &&
    request.definition.group === '' &&
    nameOf(request) !== '',
  admit: async (request, world) => {
    const { definition, operation, user, object, old } = request
    const name = nameOf(request)
    if (!isAdministrator(user, world.rbac))
      throw forbidden(definition, name, 'only an administrator of the cluster may change this setting')
    if (operation === 'delete') return object
    const isOwned = objectsIn(object, 'metadata', 'ownerReferences').length > 0
    if (isOwned)
      throw forbidden(definition, name, 'this setting can have no owner: whoever may delete the owner could delete it')
    const isSame =
      old !== undefined && isEqual([old['data'], old['binaryData']], [object['data'], object['binaryData']])
    if (isSame) return object
    requireNewRelease(world, `the ConfigMap ${name}`)
    const read = has(object, 'binaryData')
      ? { problems: ['binaryData has no effect'] }
      : await readers.get(name)?.(objectIn(object, 'data'))
    if (read === undefined || 'value' in read) return object
    const causes = read.problems.map((message) => ({ reason: 'FieldValueInvalid', message, field: 'data' }))
    throw failure(422, 'Invalid', `ConfigMap "${name}" is invalid: ${read.problems.join('; ')}`, {
      name,
      kind: 'ConfigMap',
      causes,
    })
  },
}
