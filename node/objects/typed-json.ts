// Types of JSON whose fields are known: an object stays plain JSON when the program runs, and its type says by which
// generated type it was decoded, so that the checker knows every field's name on the way down. The readers of access.ts
// ask for these types.
import type { Json, JsonObject } from './json.ts'

declare const schema: unique symbol

/** What marks JSON as being of the type T. Nothing is there when the program runs. */
export type Schema<T> = { readonly [schema]?: T }

/**
 * JSON that was decoded as a T, such as `JsonOf<PodSpec>`: only fields of T can be named. Of what nothing is known, any
 * can.
 */
export type JsonOf<T> = unknown extends T ? JsonObject : Fields<T> & Schema<Given<T>>

/** T itself, but never guessed from where a result goes: what a reader answers follows from what it was given. */
type Given<T> = [T] extends [infer Same] ? Same : never

/** Some fields of a T with any values. */
export type Fields<T> = unknown extends T ? JsonObject : { readonly [Name in NameIn<T>]?: Json | undefined }

/** What can be read from: JSON of which T is known, or any other. */
export type From<T> = Schema<T> | Json | undefined

/** The name of a field of T. */
export type NameIn<T> = unknown extends T
  ? string
  : T extends string | number | boolean | readonly unknown[]
    ? never
    : keyof T & string

type Names = readonly string[]

/** The type of a field of T; unknown where T has none of that name. */
export type At<T, Name> = Name extends keyof T ? NonNullable<T[Name]> : unknown

/** The type at the end of a path that begins in T. */
export type End<T, Path extends Names> = Path extends readonly [infer Name, ...infer Rest extends Names]
  ? End<At<T, Name>, Rest>
  : T

/** The type of a list's items. */
export type Item<List> = List extends readonly (infer Each)[] ? Each : unknown

type Checked<T, Path extends Names> = unknown extends T
  ? Path
  : Path extends readonly [infer Name, ...infer Rest extends Names]
    ? readonly [NameIn<T>, ...Checked<At<T, Name>, Rest>]
    : readonly []

/** The path if it leads through fields that exist, beginning in T; otherwise the names that could stand there. */
export type PathIn<T, Path extends Names> = Path extends Checked<T, Path> ? Path : Checked<T, Path>
