// Writes embedded JSON values byte for byte as Go programs do. They compare the `data` of a ControllerRevision with a
// patch of their own as bytes, so key order and escapes matter.
// Source: Go documentation, encoding/json (Marshal).
import { isObject } from '../encoding.ts'
import type { Json } from '../json.ts'

/** Builds the text itself, because JavaScript objects always put keys that look like numbers first. */
function sortedJson(value: Json | undefined): string {
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(',')}]`
  if (!isObject(value)) return JSON.stringify(value)
  const keys = Object.keys(value).filter((key) => value[key] !== undefined)
  const members = keys.sort().map((key) => `${JSON.stringify(key)}:${sortedJson(value[key])}`)
  return `{${members.join(',')}}`
}

function isTemplatePatch(value: Json): boolean {
  const template = isObject(value) && isObject(value.spec) ? value.spec.template : undefined
  return isObject(template) && template.$patch === 'replace'
}

const unicodeEscape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`

/** JSON with Go's escapes. A patch that replaces a Pod template has sorted keys; other values keep their order. */
export function goJson(value: Json): string {
  const text = isTemplatePatch(value) ? sortedJson(value) : JSON.stringify(value)
  return text.replaceAll(/[<>&\u2028\u2029]/g, unicodeEscape)
}
