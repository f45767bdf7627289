// What a request has sent and what it was answered, as the objects of an audit event.
import { ApiError } from '../../client/errors.ts'
import { withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { readRaw } from '../bodies/body.ts'
import type { Answer, Body } from '../call.ts'
import { apiVersionOf, type Storage } from '../storage.ts'
import { eventMostBytes } from './limits.ts'

/** The body as a value, whatever form it came in; undefined if there is none, or it cannot be read. */
export async function sentValue(body: Body): Promise<Json | undefined> {
  if (body.value !== undefined) return body.value
  if ((await body.bytes()).length === 0) return undefined
  // Patches name their syntax behind a plus.
  const contentType = body.contentType.replace(/^application\/.*\+/, 'application/')
  try {
    return (await readRaw({ contentType, bytes: () => body.bytes() }, 'object')).value
  } catch (error) {
    // The verb refuses it for the same reason, and that is recorded.
    if (error instanceof ApiError) return undefined
    throw error
  }
}

/** Whether the answer is too long for an event. It is not even decoded then. */
export function isTooLong(answer: Answer): boolean {
  if (answer.kind === 'object') return answer.bytes.length > eventMostBytes
  return answer.kind === 'list' && answer.items.reduce((sum, { value }) => sum + value.length, 0) > eventMostBytes
}

/** In a list only custom resources name their type. */
const untyped = { apiVersion: undefined, kind: undefined }

/** The object or the list of an answer; undefined for texts and streams. */
export function answeredValue(storage: Pick<Storage, 'decodeOnce'>, answer: Answer): JsonObject | undefined {
  switch (answer.kind) {
    case 'value':
      return answer.value
    case 'object':
      return storage.decodeOnce(answer.definition, { value: answer.bytes, revision: answer.revision })
    case 'list':
      return {
        kind: `${answer.definition.kind}List`,
        apiVersion: apiVersionOf(answer.definition),
        metadata: { resourceVersion: String(answer.revision), continue: answer.continueToken },
        items: answer.items.map((stored) =>
          withFields(
            storage.decodeOnce(answer.definition, stored),
            answer.definition.form === undefined ? untyped : {},
          ),
        ),
      }
    case 'text':
    case 'stream':
    case 'watch':
      return undefined
  }
}

/** An object, or the items of a list, without `metadata.managedFields`. */
export function withoutManagedFields(value: Json): Json {
  if (!isObject(value)) return value
  const { metadata, items } = value
  return withFields(value, {
    metadata: isObject(metadata) ? withFields(metadata, { managedFields: undefined }) : metadata,
    items: Array.isArray(items) ? items.map(withoutManagedFields) : items,
  })
}
