// How deep and how large a value is. Whatever merges, compares or writes an object calls itself once a level, so an
// object that is nested too deeply could be stored and then never be read again. And a short body can become a long
// object: by defaults, by what a YAML file repeats, by copies. Both questions are answered without looking at more of
// the value than the limit allows.
import { isObject } from './encoding.ts'
import type { Json } from './json.ts'

/** Whether there are more than `most` levels. */
export function isDeeper(value: Json | undefined, most: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (most === 0) return true
  for (const part of Array.isArray(value) ? value : Object.values(value)) if (isDeeper(part, most - 1)) return true
  return false
}

/**
 * Of what a value has too much: it takes more than `mostBytes` as JSON text, or consists of more than `mostParts`
 * values. A text that needs escapes or is not ASCII may take more bytes than are counted.
 */
export function excessOf(value: Json, mostBytes: number, mostParts: number): 'bytes' | 'parts' | undefined {
  let [left, parts] = [mostBytes, mostParts]
  const walk = (part: Json): boolean => {
    parts -= 1
    left -= typeof part === 'string' ? part.length + 3 : 2
    if (left < 0 || parts < 0) return false
    if (Array.isArray(part)) return part.every(walk)
    if (!isObject(part)) return true
    for (const name in part) {
      const inner = part[name]
      left -= name.length + 4
      if (inner !== undefined && !walk(inner)) return false
    }
    return true
  }
  if (walk(value)) return undefined
  return parts < 0 ? 'parts' : 'bytes'
}
