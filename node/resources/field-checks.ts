// Small checks that fields of many kinds need: a name that must or may be there, a word of a closed set, a repetition.
import type { Json, JsonObject } from '../objects/json.ts'
import type { Schema, NameIn } from '../objects/typed-json.ts'
import type { FieldErrors } from './field-errors.ts'

/** One of the checks of node/objects/names.ts. */
export type TextRule = (text: string) => readonly string[]

/** The text must be there, and meet the rule. */
export function requireText(errors: FieldErrors, path: string, text: string, rule: TextRule, ifMissing = ''): void {
  if (text === '') errors.required(path, ifMissing)
  else errors.each(path, text, rule(text))
}

/** None of these texts of the object at `path` may be empty. */
export function requireFields<T>(
  errors: FieldErrors,
  path: string,
  object: JsonObject & Schema<T>,
  ...fields: readonly NoInfer<NameIn<T>>[]
): void {
  for (const field of fields) if ((object[field] ?? '') === '') errors.required(`${path}.${field}`)
}

/** For a field that is unset when it is empty: any other text must meet the rule. */
export function checkUnlessEmpty(errors: FieldErrors, path: string, text: string, rule: TextRule): void {
  if (text !== '') errors.each(path, text, rule(text))
}

/** For a field that is unset only when it is missing: an empty text must meet the rule as well. */
export function checkIfSet(errors: FieldErrors, path: string, value: Json | undefined, rule: TextRule): void {
  if (typeof value === 'string') errors.each(path, value, rule(value))
}

/** If the field is set, even to an empty text, it must be one of these words. */
export function checkWord(errors: FieldErrors, path: string, value: Json | undefined, words: readonly string[]): void {
  if (typeof value === 'string' && !words.includes(value)) errors.notSupported(path, value, words)
}

/** Makes a function that answers whether it has been asked about a text before. */
export function repetitions(): (text: string) => boolean {
  const seen = new Set<string>()
  return (text) => seen.size === seen.add(text).size
}

/** The length of a text in UTF-8, by which the API's limits count. */
export const byteLength = (text: string): number =>
  /[^\0-\x7f]/.test(text) ? new TextEncoder().encode(text).length : text.length

/** Keys and values of a map of texts together. */
export const mapBytes = (map: JsonObject): number =>
  Object.entries(map).reduce((sum, [key, value]) => sum + byteLength(key + String(value)), 0)

/** How many bytes a text in base64 stands for. */
export const decodedLength = (base64: string): number => Math.floor((base64.replace(/={1,2}$/, '').length * 3) / 4)
