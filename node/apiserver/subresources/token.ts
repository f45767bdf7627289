// The subresource serviceaccounts/token: a new token for an account, bound to a Pod, Secret or Node if asked.
// Source: API reference, authentication.k8s.io/v1 TokenRequest.
import { timestamp } from '../../base/clock.ts'
import { credentialOf } from '../../identity/credentials.ts'
import { endlessSeconds, tokenMostSeconds } from '../../identity/limits.ts'
import { tokenIssuer } from '../../identity/tokens.ts'
import type { BoundObject, TokenSubject } from '../../identity/tokens.ts'
import { numberIn, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject, metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { readObject } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import { findObject } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { badRequest, conflict, invalid, notFound, serviceUnavailable } from '../status.ts'
import { claimFields } from '../verbs/field-managers.ts'
import { readWriteOptions } from '../verbs/write-options.ts'
import { admitObject } from './admitting.ts'
import type { Subresource, SubresourceDeps, SubresourceTarget } from './types.ts'

const requestKind = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest', definition: 'io.k8s.api.authentication.v1.TokenRequest' }
const leastSeconds = 600
const defaultSeconds = 3600
/** Pods ask for this; the kubelet renews well before. A token lives as long as any so that programs that never reread it go on. */
const projectedSeconds = 3607

export const token: Subresource = {
  group: '', resource: 'serviceaccounts', subresource: 'token', kind: 'TokenRequest',
  exchanged: { group: 'authentication.k8s.io', version: 'v1' }, verbs: ['create'], handle: requestToken,
}

async function requestToken({ rest, tokens }: SubresourceDeps, call: Call, target: SubresourceTarget): Promise<Answer> {
  const { definition, namespace, name } = target
  const options = readWriteOptions(call, 'CreateOptions')
  const { object, warnings } = await readObject(call.body, requestKind, options.fieldValidation)
  await admitObject(rest, call.user, target, token, object, options.dryRun)
  let account = findObject(rest, '', 'serviceaccounts', namespace, name)
  if (account === undefined) {
    await rest.storage.freshForWrite()
    account = findObject(rest, '', 'serviceaccounts', namespace, name)
  }
  if (account === undefined) throw notFound(definition, name)
  const uid = stringIn(metadataOf(account), 'uid')
  checkAccount(metadataOf(object), { namespace, name, uid })
  const askedSeconds = lifeSeconds(object)
  const bound = await boundObject(rest, namespace, name, object)
  const seconds = Math.min(askedSeconds, bound?.kind === 'Secret' ? endlessSeconds : tokenMostSeconds)
  const shortened = seconds === askedSeconds ? [] : [`requested expiration of ${askedSeconds} seconds shortened to ${seconds} seconds`]
  const asked = stringsIn(object, 'spec', 'audiences')
  const audiences = asked.length === 0 ? [tokenIssuer] : asked
  const isProjected = seconds === projectedSeconds && bound?.kind === 'Pod' && asked.length === 0
  const subject = { namespace, name, uid, through: credentialOf(call.user), ...(bound === undefined ? {} : { bound }) }
  const issued = await tokens.issue(subject, audiences, isProjected ? tokenMostSeconds : seconds)
  if (issued === undefined) throw serviceUnavailable('no node that holds the key of service account tokens can be reached')
  const shownMs = isProjected ? rest.clock.wallMs() + seconds * 1000 : issued.expiresMs
  const spec: JsonObject = { audiences, expirationSeconds: seconds, boundObjectRef: objectOrNull(object) }
  const claimed = claimFields(requestKind, undefined, { ...object, spec: { ...objectIn(object, 'spec'), expirationSeconds: askedSeconds } }, options, 'token', rest.clock.wallMs())
  const value: JsonObject = {
    kind: 'TokenRequest', apiVersion: 'authentication.k8s.io/v1',
    metadata: { ...metadataOf(claimed), name, namespace, uid, creationTimestamp: timestamp(rest.clock.wallMs()) },
    spec, status: { token: issued.token, expirationTimestamp: timestamp(shownMs) },
  }
  return { kind: 'value', code: 201, value, warnings: [...warnings, ...shortened] }
}

/** A request may say which account it means. With the uid it gets no token of one that was made anew under the same name. */
function checkAccount(meant: JsonObject, { namespace, name, uid }: TokenSubject): void {
  const other = (field: string, own: string): string | undefined => (['', own].includes(stringIn(meant, field)) ? undefined : stringIn(meant, field))
  const [otherName, otherUid] = [other('name', name), other('uid', uid)]
  if (other('namespace', namespace) !== undefined) throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  if (otherName !== undefined) {
    const detail = `Invalid value: ${JSON.stringify(otherName)}: must match the service account name if specified`
    throw invalid(requestKind, name, [{ type: 'FieldValueInvalid', field: 'metadata.name', detail }])
  }
  if (otherUid === undefined) return
  const why = `the UID in the token request (${otherUid}) does not match the UID of the service account (${uid})`
  throw conflict({ group: requestKind.group, resource: requestKind.kind }, name, why)
}

const objectOrNull = (object: JsonObject): JsonObject | null => {
  const ref = objectIn(object, 'spec')['boundObjectRef']
  return isObject(ref) ? ref : null
}

function lifeSeconds(object: JsonObject): number {
  const seconds = numberIn(object, 'spec', 'expirationSeconds') ?? defaultSeconds
  const refuse = (rule: string): Error => invalid({ group: requestKind.group, kind: 'TokenRequest' }, '', [
    { type: 'FieldValueInvalid', field: 'spec.expirationSeconds', detail: `Invalid value: ${seconds}: ${rule}` }])
  if (seconds < leastSeconds) throw refuse('may not specify a duration less than 10 minutes')
  if (seconds > endlessSeconds) throw refuse('may not specify a duration larger than 2^32 seconds')
  return seconds
}

async function boundObject(rest: Rest, namespace: string, account: string, object: JsonObject): Promise<BoundObject | undefined> {
  const ref = objectOrNull(object)
  if (ref === null) return undefined
  const apiVersion = stringIn(ref, 'apiVersion')
  const kind = (['Pod', 'Secret', 'Node'] as const).find((candidate) => candidate === stringIn(ref, 'kind'))
  const group = apiVersion.includes('/') ? apiVersion : `/${apiVersion}`
  if (kind === undefined || apiVersion !== 'v1') throw badRequest(`cannot bind token to object of type ${group}, Kind=${stringIn(ref, 'kind')}`)
  const resource = `${kind.toLowerCase()}s`
  const name = stringIn(ref, 'name')
  const look = (): JsonObject | undefined => findObject(rest, '', resource, kind === 'Node' ? '' : namespace, name)
  if (look() === undefined) await rest.storage.freshForWrite()
  const found = look()
  if (found === undefined) throw notFound({ group: '', resource }, name)
  if (kind === 'Pod' && (stringIn(found, 'spec', 'serviceAccountName') || 'default') !== account) {
    throw badRequest(`cannot bind token for serviceaccount ${JSON.stringify(account)} to pod running with different serviceaccount name.`)
  }
  const uid = stringIn(metadataOf(found), 'uid')
  const asked = stringIn(ref, 'uid')
  if (asked !== '' && asked !== uid) throw conflict({ group: '', resource }, name, `the UID in the bound object reference (${asked}) does not match the UID in record. The object might have been deleted and then recreated`)
  const nodeName = kind === 'Pod' ? stringIn(found, 'spec', 'nodeName') : ''
  if (nodeName === '') return { kind, name, uid }
  const node = findObject(rest, '', 'nodes', '', nodeName)
  return { kind, name, uid, node: { name: nodeName, uid: node === undefined ? undefined : stringIn(metadataOf(node), 'uid') } }
}
