// The kinds of fields in requests to control routes: how a caller writes each, and how the daemon reads it. Pure.
import { fieldOf } from '../base/control.ts'

/** One field of a query, a body or the headers. A caller may leave it out if `Sent` includes undefined. */
export interface Field<Received, Sent = Received> {
  /** The value comes from outside, and may be anything. */
  readonly read: (value: unknown) => Received
  readonly write: (value: Sent) => unknown
}

/** Fields by their names on the wire. */
export type Fields = { readonly [name: string]: { read(value: unknown): unknown; write(value: unknown): unknown } }

/** The same object, in which what may be undefined may also be missing. */
export type Omissible<Whole> = Partial<Whole> & {
  readonly [Name in keyof Whole as undefined extends Whole[Name] ? never : Name]: Whole[Name]
}

/** What a caller gives for these fields. */
export type SentValues<Declared extends Fields> = Omissible<{
  readonly [Name in keyof Declared]: Parameters<Declared[Name]['write']>[0]
}>

/** What the daemon gets for them. */
export type ReceivedValues<Declared extends Fields> = {
  readonly [Name in keyof Declared]: ReturnType<Declared[Name]['read']>
}

/** A field that is sent as it is. */
export const field = <Value>(read: (value: unknown) => Value): Field<Value> => ({ read, write: (value) => value })

/** The same field, which is read as `fallback` if it is missing. */
export function withDefault<Value, Fallback>(
  { read, write }: Field<Value>,
  fallback: Fallback,
): Field<Value | Fallback, Value | undefined> {
  return {
    read: (value) => (value === undefined || value === null ? fallback : read(value)),
    write: (value) => (value === undefined ? undefined : write(value)),
  }
}

/** The same field, which may be missing. */
export const optional = <Value>(inner: Field<Value>): Field<Value | undefined> => withDefault(inner, undefined)

/** Anything but a string is read as missing. */
export const optionalText = field((value) => (typeof value === 'string' ? value : undefined))

/** Anything but a string is read as an empty one. */
export const text = field((value) => optionalText.read(value) ?? '')

/** A list of strings. */
export const texts = field((value): readonly string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [],
)

type Texts = { readonly [name: string]: string }

/** Values by name, each read as a string. */
export const textsByName: Field<Texts, { readonly [name: string]: string | number | boolean }> = {
  read: (value) => {
    const entries = typeof value === 'object' && value !== null ? Object.entries(value) : []
    return Object.fromEntries(entries.map(([name, item]) => [name, String(item)]))
  },
  write: (value) => value,
}

/** One of some words. Anything else is read as the first. */
export const oneOf = <const Word extends string>(first: Word, ...others: readonly Word[]): Field<Word> =>
  field((value) => others.find((word) => word === value) ?? first)

/** Anything but a number is read as missing. */
export const optionalNumber = field((value) => (typeof value === 'number' ? value : undefined))

/** A number, or its digits. */
export const numeric = field((value) => Number(value ?? 0))

/** Only `true` switches it on. */
export const flag = withDefault(
  field((value) => value === true),
  false,
)

/** For a choice in which neither value is a safe default. Reading throws RangeError. */
export const strictBoolean = field((value) => {
  if (typeof value !== 'boolean') throw new RangeError('expected true or false')
  return value
})

/** In a query: `name=true` switches it on. */
export const queryFlag: typeof flag = {
  read: (value) => value === 'true',
  write: (isOn) => (isOn ? 'true' : undefined),
}

/** In a query: the name alone switches it on. */
export const presenceFlag: typeof flag = {
  read: (value) => value !== undefined,
  write: (isOn) => (isOn ? '' : undefined),
}

/** In a header: a string with any characters. */
export const encodedText: typeof text = {
  read: (value) => decodeURIComponent(text.read(value)),
  write: encodeURIComponent,
}

/** In a header: strings by name, in the form of a query. */
export const encodedTextsByName: Field<Texts> = {
  read: (value) => Object.fromEntries(new URLSearchParams(text.read(value))),
  write: (value) => String(new URLSearchParams(value)),
}

/** Reads each declared field from what `valueOf` finds under its name. */
export function readFields<Declared extends Fields>(
  fields: Declared | undefined,
  valueOf: (name: string) => unknown,
): ReceivedValues<Declared>
export function readFields(fields: Fields | undefined, valueOf: (name: string) => unknown): object {
  return Object.fromEntries(Object.entries(fields ?? {}).map(([name, kind]) => [name, kind.read(valueOf(name))]))
}

/** The declared fields as the text of a query or of headers, without those that are left out. */
export function writeFields(fields: Fields | undefined, values: unknown): { readonly [name: string]: string } {
  const written = Object.entries(fields ?? {}).flatMap(([name, kind]) => {
    const value = kind.write(fieldOf(values, name))
    return value === undefined ? [] : [[name, String(value)]]
  })
  return Object.fromEntries(written)
}
