// Webhooks of admission: those that change requests are asked one after the other, those that only judge all at once. What one of them
// refuses is refused; one that does not answer refuses as well, unless it may be ignored.
// Source: Kubernetes documentation, "Dynamic Admission Control"; messages are those of the reference.
import { messageOf } from '../../../base/errors.ts'
import { ApiError } from '../../../client/errors.ts'
import { isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import { isObject } from '../../../objects/encoding.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import { applyJsonPatch } from '../../../objects/patch/json.ts'
import type { ResourceDefinition } from '../../../resources/types.ts'
import { formOf } from '../../bodies/body.ts'
import { badRequest, failure, internalError } from '../../status.ts'
import { callWebhook, webhookTarget } from '../../webhook-call.ts'
import { isSelected, namedVersion, shownIn } from '../matching.ts'
import { reviewRequest } from '../review.ts'
import type { AdmissionRequest, AdmissionWorld } from '../types.ts'

const group = 'admissionregistration.k8s.io'

/** A webhook, and the version in which it wants to see the object. */
interface Concerned {
  readonly webhook: JsonObject
  readonly definition: ResourceDefinition
}

/** Those of a kind of configuration that are for the request, in the order of their names. */
function webhooksFor(resource: string, request: AdmissionRequest, world: AdmissionWorld): readonly Concerned[] {
  // Nobody locks himself out of what would let him in again.
  if (request.definition.group === group) return []
  const configurations = [...world.all(group, resource)]
  if (configurations.length === 0) return []
  const namespace = request.namespace === '' ? undefined : world.find('', 'namespaces', '', request.namespace)
  return configurations.sort((a, b) => (stringIn(a, 'metadata', 'name') < stringIn(b, 'metadata', 'name') ? -1 : 1)).flatMap((configuration) => objectsIn(configuration, 'webhooks'))
    .flatMap((webhook) => {
      const definition = isSelected(webhook, request, namespace) ? namedVersion(objectsIn(webhook, 'rules'), stringIn(webhook, 'matchPolicy'), request, world) : undefined
      return definition === undefined ? [] : [{ webhook, definition }]
    })
}

/** The object as the webhooks want it, with its defaults. Throws what one of them refuses. */
export async function askMutating(request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject> {
  const { definition } = request
  const webhooks = webhooksFor('mutatingwebhookconfigurations', request, world)
  let { object } = request
  if (webhooks.length === 0) return object
  const changed = new Set<Concerned>()
  const askOne = async (one: Concerned): Promise<void> => {
    const shown = await shownIn(one.definition, { ...request, object }, world)
    const response = await ask(one.webhook, shown, world)
    if (request.operation === 'delete' || response === undefined || stringIn(response, 'patch') === '') return
    const before = object
    object = await world.inVersion(patched(one.webhook, shown.object, response, shown.definition), shown.definition, definition)
    if (object !== before) changed.add(one)
  }
  for (const one of webhooks) await askOne(one)
  // Who wants to see what others did after it is asked once more.
  const last = webhooks.findLastIndex((one) => changed.has(one))
  for (const one of webhooks.slice(0, Math.max(0, last))) if (stringIn(one.webhook, 'reinvocationPolicy') === 'IfNeeded') await askOne(one)
  return object
}

/** Throws what a webhook refuses. */
export async function askValidating(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  const webhooks = webhooksFor('validatingwebhookconfigurations', request, world)
  if (webhooks.length > 0) await Promise.all(webhooks.map(async ({ webhook, definition }) => ask(webhook, await shownIn(definition, request, world), world)))
}

function patched(webhook: JsonObject, object: JsonObject, response: JsonObject, definition: AdmissionRequest['definition']): JsonObject {
  const patch: Json = JSON.parse(Buffer.from(stringIn(response, 'patch'), 'base64').toString())
  const outcome = applyJsonPatch(object, patch)
  const decoded = outcome.ok ? formOf(definition).decode(outcome.object) : outcome
  if (!decoded.ok) throw internalError(`the patch of the webhook ${JSON.stringify(stringIn(webhook, 'name'))} does not fit: ${decoded.message}`)
  return definition.defaults({ ...decoded.object, apiVersion: object.apiVersion, kind: object.kind })
}

/** The response of a webhook that allows the request; undefined when it is not asked, or did not answer and may be ignored. */
async function ask(webhook: JsonObject, request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject | undefined> {
  const name = stringIn(webhook, 'name')
  const target = webhookTarget(objectIn(webhook, 'clientConfig'), (namespace, service) => world.find('', 'services', namespace, service))
  const uid = world.uid()
  let response: JsonObject
  try {
    const review = { kind: 'AdmissionReview', apiVersion: stringsIn(webhook, 'admissionReviewVersions').includes('v1') ? 'admission.k8s.io/v1' : 'admission.k8s.io/v1beta1', request: reviewRequest(request, uid) }
    if (!await world.holds(objectsIn(webhook, 'matchConditions'), request, world.rbac)) return undefined
    if (target === undefined) throw new TypeError(`service "${stringIn(webhook, 'clientConfig', 'service', 'name')}" not found`)
    const answer = await callWebhook(target, review, (numberIn(webhook, 'timeoutSeconds') ?? 10) * 1_000)
    if (!isObject(answer.response)) throw new TypeError('the answer has no response')
    if (stringIn(answer.response, 'uid') !== uid) throw new TypeError(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(stringIn(answer.response, 'uid'))}`)
    response = answer.response
  } catch (error) {
    if (stringIn(webhook, 'failurePolicy') === 'Ignore') return undefined
    throw internalError(`failed calling webhook ${JSON.stringify(name)}: failed to call webhook: ${messageOf(error)}`)
  }
  for (const warning of stringsIn(response, 'warnings')) request.warn(warning)
  if (isTrue(response, 'allowed')) return response
  throw denied(name, objectIn(response, 'status'))
}

function denied(name: string, status: JsonObject): ApiError {
  const why = stringIn(status, 'message') || stringIn(status, 'reason')
  const text = `admission webhook ${JSON.stringify(name)} denied the request${why === '' ? ' without explanation' : `: ${why}`}`
  const code = numberIn(status, 'code') ?? 403
  return code === 400 ? badRequest(text) : failure(code < 400 ? 403 : code, stringIn(status, 'reason') || 'Forbidden', text)
}
