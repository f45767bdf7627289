// Collects what is wrong with an object, field by field, in the wording of the reference server. Values are printed as it
// prints them: text in quotes, numbers bare, all else as JSON.
import { isEqual } from '../objects/access.ts'
import { findingsMost } from './limits.ts'
import type { FieldError } from './types.ts'
import type { Json } from '../objects/json.ts'

/** Text that is printed as it stands, for values in the reference's own notation. */
export interface Verbatim {
  readonly verbatim: string
}

export const verbatim = (text: string): Verbatim => ({ verbatim: text })

/** The list of findings of one object. */
export class FieldErrors {
  readonly #errors: FieldError[] = []

  list(): readonly FieldError[] {
    return this.#errors
  }

  count(): number {
    return this.#errors.length
  }

  /** The same findings in a value that lies at `path`. */
  under(path: string): FieldErrors {
    const moved = new FieldErrors()
    for (const { type, field, detail } of this.#errors) moved.#add(type, field === '' ? path : `${path}.${field}`, detail)
    return moved
  }

  /** The same findings in the order of their texts. */
  sorted(): FieldErrors {
    const text = ({ field, detail }: FieldError): string => `${field}: ${detail}`
    const ordered = new FieldErrors()
    ordered.#errors.push(...this.#errors.toSorted((a, b) => (text(a) < text(b) ? -1 : 1)))
    return ordered
  }

  addAll(others: FieldErrors): void {
    this.#errors.push(...others.list().slice(0, findingsMost - this.#errors.length))
  }

  #add(type: FieldError['type'], field: string, detail: string): void {
    if (this.#errors.length < findingsMost) this.#errors.push({ type, field, detail })
  }

  required(field: string, message = ''): void {
    this.#add('FieldValueRequired', field, withMessage('Required value', message))
  }

  invalid(field: string, value: Json | Verbatim | undefined, message: string): void {
    this.#add('FieldValueInvalid', field, withMessage(`Invalid value: ${show(value)}`, message))
  }

  /** The value is wrong, and too large or too secret to be shown. */
  invalidUnshown(field: string, message: string): void {
    this.#add('FieldValueInvalid', field, withMessage('Invalid value', message))
  }

  /** The value is of another type than the schema of a custom resource says. */
  typeInvalid(field: string, value: Json, message: string): void {
    this.#add('FieldValueTypeInvalid', field, `Invalid value: ${show(value)}: ${message}`)
  }

  /** One Invalid for each message: what a check of node/objects/names.ts answered. */
  each(field: string, value: Json | Verbatim, messages: readonly string[]): void {
    for (const message of messages) this.invalid(field, value, message)
  }

  notSupported(field: string, value: Json | Verbatim, supported: readonly string[]): void {
    this.#add('FieldValueNotSupported', field, `Unsupported value: ${show(value)}: supported values: ${supported.map((text) => JSON.stringify(text)).join(', ')}`)
  }

  duplicate(field: string, value: Json | Verbatim, message = ''): void {
    this.#add('FieldValueDuplicate', field, withMessage(`Duplicate value: ${show(value)}`, message))
  }

  forbidden(field: string, message: string): void {
    this.#add('FieldValueForbidden', field, withMessage('Forbidden', message))
  }

  notFound(field: string, value: string, message = ''): void {
    this.#add('FieldValueNotFound', field, withMessage(`Not found: ${show(value)}`, message))
  }

  tooLong(field: string, message: string): void {
    this.#add('FieldValueTooLong', field, withMessage('Too long', message))
  }

  /** The value has more bytes than it may. */
  tooManyBytes(field: string, most: number): void {
    this.tooLong(field, `may not be more than ${most} ${most === 1 ? 'byte' : 'bytes'}`)
  }

  tooMany(field: string, count: number, most: number): void {
    this.#add('FieldValueTooMany', field, `Too many: ${count}: must have at most ${most} ${most === 1 ? 'item' : 'items'}`)
  }

  /** The value must be what it was. */
  immutable(field: string, value: Json | undefined, old: Json | undefined, shown: Json | Verbatim | undefined = value): void {
    if (!isEqual(value, old)) this.invalid(field, shown, 'field is immutable')
  }

  /** The number must not be negative. */
  nonNegative(field: string, value: number | undefined): void {
    if (value !== undefined && value < 0) this.invalid(field, value, 'must be greater than or equal to 0')
  }

  /** The value must be one of those; an empty one is a missing one. */
  oneOf(field: string, value: string, supported: readonly string[]): void {
    if (value === '') this.required(field)
    else this.among(field, value, supported)
  }

  /** The same where an empty value is just another wrong one. */
  among(field: string, value: string, supported: readonly string[]): void {
    if (!supported.includes(value)) this.notSupported(field, value, supported)
  }
}

const withMessage = (head: string, message: string): string => (message === '' ? head : `${head}: ${message}`)

const isVerbatim = (value: Json | Verbatim): value is Verbatim =>
  typeof value === 'object' && value !== null && 'verbatim' in value && typeof value.verbatim === 'string'

function show(value: Json | Verbatim | undefined): string {
  if (value === undefined) return 'null'
  if (isVerbatim(value)) return value.verbatim
  return typeof value === 'string' ? goQuoted(value) : goJson(value)
}

const hex = (character: string, digits: number): string => (character.codePointAt(0) ?? 0).toString(16).padStart(digits, '0')
const shortEscapes = new Map([['\u0007', 'a'], ['\b', 'b'], ['\f', 'f'], ['\n', 'n'], ['\r', 'r'], ['\t', 't'], ['\v', 'v'], ['"', '"'], ['\\', '\\']])

function escaped(character: string): string {
  const short = shortEscapes.get(character)
  if (short !== undefined) return `\\${short}`
  if (character < '\u0080') return `\\x${hex(character, 2)}`
  return character.length === 1 ? `\\u${hex(character, 4)}` : `\\U${hex(character, 8)}`
}

/** Text in quotes, as Go's `%q` prints it: what cannot be seen is escaped. */
export const goQuoted = (text: string): string => `"${text.replaceAll(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, escaped)}"`

/** JSON as Go writes it, which escapes what is markup in HTML. Fields keep their order. */
export const goJson = (value: Json, indent = ''): string =>
  JSON.stringify(value, undefined, indent).replaceAll(/[<>&\u2028\u2029]/g, (character) => `\\u${hex(character, 4)}`)

/** A map with its keys in order; `null` when it is empty. */
export function goStringMap(map: Json | undefined): string {
  const entries = typeof map === 'object' && map !== null ? Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1)) : []
  return entries.length === 0 ? 'null' : `{${entries.map(([key, value]) => `${goJson(key)}:${goJson(value ?? null)}`).join(',')}}`
}

/** A list of texts; `null` when it is empty. */
export const goStrings = (values: readonly string[]): string => (values.length === 0 ? 'null' : goJson(values))
