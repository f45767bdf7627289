// Checks the fields of Kubernetes' configuration files, which are in no table of kinds, and words their mistakes as
// Kubernetes does. An unknown field is a mistake: whoever wrote it expects it to have an effect.
import { isObject } from '../encoding.ts'
import type { Json, JsonObject } from '../json.ts'

/** What a value must look like. */
export type Shape =
  | 'string'
  | 'boolean'
  | 'anything'
  | { readonly listOf: Shape }
  | { readonly fields: { readonly [name: string]: Shape } }

/** A list of texts. */
export const texts: Shape = { listOf: 'string' }

/** A value is there, and wrong. */
export const invalidValue = (path: string, value: Json, why: string): string =>
  `${path}: Invalid value: ${JSON.stringify(value)}: ${why}`

/** A value is missing. */
export const requiredValue = (path: string, why = ''): string =>
  `${path}: Required value${why === '' ? '' : `: ${why}`}`

/** The values that an earlier one of the list has already. Empty ones do not count. */
export function duplicates(values: readonly string[], pathAt: (index: number) => string): readonly string[] {
  const isRepeated = (value: string, index: number): boolean => value !== '' && values.indexOf(value) < index
  return values.flatMap((value, index) =>
    isRepeated(value, index) ? [`${pathAt(index)}: Duplicate value: ${JSON.stringify(value)}`] : [],
  )
}

function shapeProblems(value: Json | undefined, shape: Shape, path: string): readonly string[] {
  if (value === undefined || value === null || shape === 'anything') return []
  if (typeof shape === 'string') return typeof value === shape ? [] : [invalidValue(path, value, `must be a ${shape}`)]
  if ('listOf' in shape) {
    if (!Array.isArray(value)) return [`${path}: must be a list`]
    return value.flatMap((item: Json, index) => shapeProblems(item ?? '', shape.listOf, `${path}[${index}]`))
  }
  if (!isObject(value)) return [`${path}: must be a map of fields`]
  return Object.entries(value).flatMap(([name, field]) => {
    const fieldPath = path === '' ? name : `${path}.${name}`
    const known = Object.hasOwn(shape.fields, name) ? shape.fields[name] : undefined
    return known === undefined ? [`unknown field ${JSON.stringify(fieldPath)}`] : shapeProblems(field, known, fieldPath)
  })
}

/** A kind of configuration file. */
export interface FileKind {
  readonly kind: string
  /** The usual one first. */
  readonly apiVersions: readonly string[]
  readonly fields: { readonly [name: string]: Shape }
}

/** What is wrong with the type and the fields of a file. Their values are the caller's matter. */
export function fileProblems(file: JsonObject, { kind, apiVersions, fields }: FileKind): readonly string[] {
  if (file['kind'] !== kind) return [invalidValue('kind', file['kind'] ?? '', `must be ${kind}`)]
  const isKnownVersion = apiVersions.some((version) => version === file['apiVersion'])
  if (!isKnownVersion)
    return [invalidValue('apiVersion', file['apiVersion'] ?? '', `must be ${apiVersions.join(' or ')}`)]
  return shapeProblems(file, { fields: { apiVersion: 'string', kind: 'string', ...fields } }, '')
}
