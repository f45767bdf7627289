// Finds whole numbers that Kubernetes keeps exactly and Shoal cannot: those of 64 bits beyond 2^53.
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

const isBeyondExact = (value: number): boolean =>
  Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) <= 2 ** 63

/** The bounds of a number in a JSON schema, which Kubernetes also stores as floating-point numbers. */
const isSchemaBound = (parent: JsonObject, name: string): boolean =>
  (name === 'maximum' || name === 'minimum') && (parent['type'] === 'integer' || parent['type'] === 'number')

/**
 * The path of the first such number, with a dot in front; undefined if there is none. What `known` has at the same
 * place is passed over.
 */
function roundedPath(value: Json | undefined, known: Json | undefined): string | undefined {
  if (value === known) return undefined
  if (typeof value === 'number') return isBeyondExact(value) ? '' : undefined
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) {
      const below = roundedPath(value[at], Array.isArray(known) ? known[at] : undefined)
      if (below !== undefined) return `[${at}]${below}`
    }
  } else if (isObject(value)) {
    for (const name in value) {
      const below = roundedPath(value[name], isObject(known) ? known[name] : undefined)
      if (below !== undefined && !isSchemaBound(value, name)) return `.${name}${below}`
    }
  }
  return undefined
}

/** A warning if an object has such a number where `known`, from which it was made, has another. */
export function roundingWarnings(object: Json, known: Json | undefined): readonly string[] {
  const path = roundedPath(object, known)
  return path === undefined
    ? []
    : [`${path.slice(1)} may have been rounded: Shoal keeps whole numbers exactly only up to 2^53`]
}
