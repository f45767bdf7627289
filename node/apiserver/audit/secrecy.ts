// Keeps the data of Secrets, and tokens, out of the audit log whatever the policy says. Requests about them never have
// their objects recorded; from all other objects, Secrets that lie inside are taken out. Pure.
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { Asked } from '../../objects/team/audit-policy.ts'

/** Stands in place of what is not recorded. */
export const withheld = '(withheld)'

/** Whether what is sent or answered is a Secret or has a token. */
export function isAboutSecrets(asked: Asked): boolean {
  if (asked.kind === 'path') return false
  // By the name alone: a Secret that is sent to a misspelt group is a Secret still.
  return asked.resource === 'secrets' || asked.resource === 'tokenreviews' || asked.subresource === 'token'
}

/**
 * The value without the Secrets in it: of each only the type and the name stay. It is the same value if there are none.
 */
export function withoutSecrets(value: Json): Json {
  if (typeof value === 'string') return textWithoutSecrets(value)
  if (typeof value !== 'object' || value === null) return value
  if (!isObject(value)) {
    const items = value.map(withoutSecrets)
    return items.every((item, index) => item === value[index]) ? value : items
  }
  if (value['kind'] === 'Secret' && ['data', 'stringData', 'metadata'].some((field) => field in value))
    return outlineOf(value)
  // The items of a list do not name their kind.
  if (value['kind'] === 'SecretList' && 'items' in value)
    return { apiVersion: value['apiVersion'], kind: value['kind'], items: withheld }
  const fields = Object.entries(value).map(([name, field = null]) => [name, withoutSecrets(field)] as const)
  return fields.every(([name, field]) => field === (value[name] ?? null)) ? value : Object.fromEntries(fields)
}

function outlineOf({ apiVersion, kind, metadata }: JsonObject): JsonObject {
  const { name, namespace } = isObject(metadata) ? metadata : {}
  return { apiVersion, kind, metadata: { name, namespace }, data: withheld }
}

/**
 * kubectl's `last-applied-configuration` repeats the whole object as JSON. Other tools have such annotations too, and a
 * patch may set one.
 */
function textWithoutSecrets(text: string): string {
  const hasSecret = /"kind":\s*"Secret(List)?"/.test(text) && /"(data|stringData)":/.test(text)
  return hasSecret ? withheld : text
}

/** Annotations that cannot repeat anything of the object. Policies and webhooks may put into theirs what they like. */
const harmless =
  /^(authorization\.k8s\.io|mutation\.webhook\.admission\.k8s\.io|failed-open\.\w+\.webhook\.admission\.k8s\.io)\//

/** The annotations of a request about a Secret: it is seen who has said something, but not what. */
export function annotationsWithoutSecrets(annotations: { readonly [key: string]: string }): JsonObject {
  return Object.fromEntries(
    Object.entries(annotations).map(([key, value]) => [key, harmless.test(key) ? value : withheld]),
  )
}

/** The status of such a request. The words of a refusal may quote what was sent or what is stored. */
export function statusWithoutSecrets({ metadata, status, reason, code, message }: JsonObject): JsonObject {
  return { metadata, status, message: message === undefined ? undefined : withheld, reason, code }
}
