// Webhooks of admission: those that change requests are asked one after the other, those that only judge all at once. What one of them
// refuses is refused; one that does not answer refuses as well, unless it may be ignored. Loaded with the first configuration.
// Source: Kubernetes documentation, "Dynamic Admission Control"; messages are those of the reference.
import { messageOf } from '../../../base/errors.ts'
import type { ApiError } from '../../../client/errors.ts'
import { isEqual, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import { isObject } from '../../../objects/encoding.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import { applyJsonPatch } from '../../../objects/patch/json.ts'
import type { ResourceDefinition } from '../../../resources/types.ts'
import { annotateAudit, annotateForOther } from '../../audit/annotations.ts'
import { formOf } from '../../bodies/body.ts'
import { failure, forbidden, internalError } from '../../status.ts'
import { callWebhook, webhookTarget } from '../../webhook-call.ts'
import { holds } from '../conditions.ts'
import { admissionGroup, isSelected, namedVersion, shownIn } from '../matching.ts'
import { reviewRequest } from '../review.ts'
import { Rounds } from '../rounds.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'

/** A webhook, and the name of its configuration. */
interface Listed {
  readonly webhook: JsonObject
  readonly configuration: string
}

/** All of a sort, in the order of the configurations' names. */
function webhooksOf(sort: 'mutating' | 'validating', world: AdmissionWorld): readonly Listed[] {
  return [...world.all(admissionGroup, `${sort}webhookconfigurations`)]
    .sort((a, b) => (stringIn(a, 'metadata', 'name') < stringIn(b, 'metadata', 'name') ? -1 : 1))
    .flatMap((one) => objectsIn(one, 'webhooks').map((webhook) => ({ webhook, configuration: stringIn(one, 'metadata', 'name') })))
}

const mayFail = (webhook: JsonObject): boolean => stringIn(webhook, 'failurePolicy') === 'Ignore'

/** The request as the webhook wants to see it; undefined if it is not for this webhook. */
async function shownTo(webhook: JsonObject, request: AdmissionRequest, world: AdmissionWorld): Promise<AdmissionRequest | undefined> {
  const definition = namedVersion(objectsIn(webhook, 'rules'), stringIn(webhook, 'matchPolicy'), request, world)
  if (definition === undefined) return undefined
  const namespace = request.namespace === '' ? undefined : world.find('', 'namespaces', '', request.namespace)
  if (!isSelected(webhook, request, namespace)) return undefined
  const shown = await shownIn(definition, request, world)
  try {
    return await holds(objectsIn(webhook, 'matchConditions'), shown, world.rbac) ? shown : undefined
  } catch (error) {
    if (mayFail(webhook)) return undefined
    throw forbidden(request.definition, request.name, messageOf(error))
  }
}

/** The object as the webhooks want it, with its defaults. Throws what one of them refuses. */
export async function askMutating(request: AdmissionRequest, world: AdmissionWorld, rounds = new Rounds()): Promise<JsonObject> {
  let { object } = request
  for (const [index, { webhook, configuration }] of webhooksOf('mutating', world).entries()) {
    const names = { configuration, webhook: stringIn(webhook, 'name') }
    const key = `webhook ${configuration} ${names.webhook}`
    const shown = rounds.isDue(key, object) ? await shownTo(webhook, { ...request, object }, world) : undefined
    if (shown === undefined) continue
    const note = `webhook.admission.k8s.io/round_${rounds.round}_index_${index}`
    annotateAudit(`mutation.${note}`, JSON.stringify({ ...names, mutated: false }))
    const response = await ask(webhook, shown, world, `failed-open.mutation.${note}`)
    const patch = request.operation === 'delete' || request.sent !== undefined ? [] : patchOf(webhook, response)
    if (patch.length > 0) {
      const made = patched(webhook, shown.object, patch, shown.definition)
      annotateAudit(`patch.${note}`, JSON.stringify({ ...names, patch, patchType: 'JSONPatch' }), 'Request')
      annotateAudit(`mutation.${note}`, JSON.stringify({ ...names, mutated: !isEqual(made, shown.object) }))
      object = await world.inVersion(made, shown.definition, request.definition)
    }
    if (stringIn(webhook, 'reinvocationPolicy') === 'IfNeeded') rounds.askAgain(key, object)
  }
  return object
}

/** Throws what a webhook refuses. */
export async function askValidating(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  const concerned: (readonly [JsonObject, AdmissionRequest])[] = []
  for (const { webhook } of webhooksOf('validating', world)) {
    const shown = await shownTo(webhook, request, world)
    if (shown !== undefined) concerned.push([webhook, shown])
  }
  await Promise.all(concerned.map(([webhook, shown], index) =>
    ask(webhook, shown, world, `failed-open.validating.webhook.admission.k8s.io/round_0_index_${index}`)))
}

/** The operations of a response's patch; none if it has none, or one that cannot be read and may be ignored. */
function patchOf(webhook: JsonObject, response: JsonObject | undefined): readonly Json[] {
  const text = Buffer.from(stringIn(response, 'patch'), 'base64').toString()
  try {
    const patch: Json = text === '' ? [] : JSON.parse(text) ?? []
    if (!Array.isArray(patch)) throw new TypeError('it is no list')
    return patch
  } catch (error) {
    if (mayFail(webhook)) return []
    const name = JSON.stringify(stringIn(webhook, 'name'))
    throw internalError(`failed calling webhook ${name}: received undecodable patch in webhook response: ${messageOf(error)}`)
  }
}

function patched(webhook: JsonObject, object: JsonObject, patch: Json, definition: ResourceDefinition): JsonObject {
  const outcome = applyJsonPatch(object, patch)
  const decoded = outcome.ok ? formOf(definition).decode(outcome.object) : outcome
  if (!decoded.ok) throw internalError(`the patch of the webhook ${JSON.stringify(stringIn(webhook, 'name'))} does not fit: ${decoded.message}`)
  return definition.defaults({ ...decoded.object, apiVersion: object.apiVersion, kind: object.kind })
}

/**
 * The response of a webhook that allows the request; undefined when it did not answer and may be ignored. `failedOpen` is the key under
 * which the audit log says that.
 */
async function ask(webhook: JsonObject, request: AdmissionRequest, world: AdmissionWorld, failedOpen: string): Promise<JsonObject | undefined> {
  const name = stringIn(webhook, 'name')
  const target = webhookTarget(objectIn(webhook, 'clientConfig'), (namespace, service) => world.find('', 'services', namespace, service))
  const uid = world.uid()
  let response: JsonObject
  try {
    const review = { kind: 'AdmissionReview', apiVersion: stringsIn(webhook, 'admissionReviewVersions').includes('v1') ? 'admission.k8s.io/v1' : 'admission.k8s.io/v1beta1', request: reviewRequest(request, uid) }
    if (target === undefined) throw new TypeError(`service "${stringIn(webhook, 'clientConfig', 'service', 'name')}" not found`)
    const answer = await callWebhook(target, review, (numberIn(webhook, 'timeoutSeconds') ?? 10) * 1_000)
    if (!isObject(answer.response)) throw new TypeError('the answer has no response')
    if (stringIn(answer.response, 'uid') !== uid) throw new TypeError(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(stringIn(answer.response, 'uid'))}`)
    response = answer.response
  } catch (error) {
    if (!mayFail(webhook)) throw internalError(`failed calling webhook ${JSON.stringify(name)}: failed to call webhook: ${messageOf(error)}`)
    annotateAudit(failedOpen, name)
    return undefined
  }
  const annotations = objectIn(response, 'auditAnnotations')
  for (const key of Object.keys(annotations)) annotateForOther(`${name}/${key}`, stringIn(annotations, key))
  for (const warning of stringsIn(response, 'warnings')) request.warn(warning)
  if (isTrue(response, 'allowed')) return response
  throw denied(name, objectIn(response, 'status'))
}

function denied(name: string, status: JsonObject): ApiError {
  const why = stringIn(status, 'message') || stringIn(status, 'reason')
  const text = `admission webhook ${JSON.stringify(name)} denied the request${why === '' ? ' without explanation' : `: ${why}`}`
  const details = objectIn(status, 'details')
  const causes = objectsIn(details, 'causes')
    .map((cause) => ({ reason: stringIn(cause, 'reason'), message: stringIn(cause, 'message'), field: stringIn(cause, 'field') }))
  const named = { name: stringIn(details, 'name'), group: stringIn(details, 'group'), kind: stringIn(details, 'kind'), causes }
  const code = Math.min(Math.max(400, numberIn(status, 'code') ?? 0), 599)
  return failure(code, stringIn(status, 'reason'), text, Object.keys(details).length === 0 ? undefined : named)
}
