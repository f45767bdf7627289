// The real server's OpenAPI documents, read as far as the comparison needs them: which kinds there are, where they are
// served, and what their fields can hold. Pure.
import { objectIn, objectsIn, stringIn, stringsIn } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'

/** What a value can be. */
export type Sort =
  | 'struct'
  | 'map'
  | 'list'
  | 'text'
  | 'bytes'
  | 'time'
  | 'quantity'
  | 'int-or-text'
  | 'integer'
  | 'number'
  | 'boolean'
  | 'anything'

/** A schema whose references have been followed. */
export class Schema {
  /** Of the definition, if it is one: `io.k8s.api.core.v1.Pod`. */
  readonly name: string
  readonly #own: JsonObject
  readonly #all: JsonObject

  /** `all` are the document's definitions by their names. */
  constructor(given: JsonObject, all: JsonObject) {
    const reference = stringIn(given, '$ref') || stringIn(objectsIn(given, 'allOf')[0], '$ref')
    this.name = reference.split('/').at(-1) ?? ''
    this.#own = this.name === '' ? given : objectIn(all, this.name)
    this.#all = all
  }

  get sort(): Sort {
    const own = this.#own
    const format = stringIn(own, 'format')
    if (this.name.endsWith('.Quantity')) return 'quantity'
    if (format === 'int-or-string' || own['x-kubernetes-int-or-string'] === true) return 'int-or-text'
    if (format === 'date-time') return 'time'
    if (format === 'byte') return 'bytes'
    if (own['properties'] !== undefined) return 'struct'
    if (own['additionalProperties'] !== undefined) return 'map'
    const type = stringIn(own, 'type')
    if (type === 'integer' || type === 'number' || type === 'boolean') return type
    if (type === 'string') return 'text'
    return type === 'array' ? 'list' : 'anything'
  }

  /** The values that a text may have; none if it may have any. */
  get choices(): readonly string[] {
    return stringsIn(this.#own, 'enum')
  }

  get required(): readonly string[] {
    return stringsIn(this.#own, 'required')
  }

  get fieldNames(): readonly string[] {
    return Object.keys(objectIn(this.#own, 'properties'))
  }

  field(name: string): Schema {
    return new Schema(objectIn(this.#own, 'properties', name), this.#all)
  }

  /** Of a list's items or a map's values. */
  get item(): Schema {
    return new Schema(objectIn(this.#own, this.sort === 'list' ? 'items' : 'additionalProperties'), this.#all)
  }
}

/** A kind as the real server serves it. */
export interface ServedKind {
  readonly schema: Schema
  readonly resource: string
  readonly namespaced: boolean
  readonly verbs: readonly string[]
  /** Those that take the kind's own objects. */
  readonly subresources: readonly string[]
}

/** `/api/v1` or `/apis/apps/v1`. */
export const rootOf = (apiVersion: string): string =>
  apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`

/** The schema of a kind in an OpenAPI document. */
export function schemaOf(openApi: JsonObject, kind: string): Schema {
  const all = objectIn(openApi, 'components', 'schemas')
  const name = Object.keys(all).find((key) => key.endsWith(`.${kind}`))
  if (name === undefined) throw new Error(`the real server's OpenAPI has no kind ${kind}`)
  return new Schema({ $ref: name }, all)
}

/** A kind, out of the OpenAPI and the discovery document of its group and version. */
export function servedKind(openApi: JsonObject, discovery: JsonObject, kind: string): ServedKind {
  const rows = objectsIn(discovery, 'resources').filter((row) => row['kind'] === kind)
  const main = rows.find((row) => !stringIn(row, 'name').includes('/'))
  if (main === undefined) throw new Error(`the real server does not serve the kind ${kind}`)
  const writable = rows.filter((row) => row !== main && stringsIn(row, 'verbs').includes('update'))
  return {
    schema: schemaOf(openApi, kind),
    resource: stringIn(main, 'name'),
    namespaced: main['namespaced'] === true,
    verbs: stringsIn(main, 'verbs'),
    subresources: writable.map((row) => stringIn(row, 'name').split('/')[1] ?? ''),
  }
}
