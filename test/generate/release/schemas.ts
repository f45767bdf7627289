// Derives definitions and fields from Go's API types, by the rules by which Kubernetes derives its OpenAPI documents
// from them. It also keeps what those documents leave out: how Go writes a zero, and which feature gates a field needs.
import { required } from '../../../protocol/base/assert.ts'
import type { DefinitionRow, FieldRow } from '../facts.ts'
import { markerValues } from './go-source.ts'
import type { GoDeclarations, GoField, GoType, Markers } from './go-source.ts'

/** Structs that are one value in JSON. The generators know them by these names. */
const scalars: readonly string[] = ['FieldsV1', 'IntOrString', 'MicroTime', 'Quantity', 'RawExtension', 'Time']
/** Structs whose JSON is written by hand, and so has nothing to do with their fields. */
const opaque = /\.(JSON|JSONSchemaPropsOr\w+|Patch)$/

const builtIn: { readonly [type: string]: { readonly type: string; readonly format: string; readonly zero: string } } =
  {
    string: { type: 'string', format: '', zero: '""' },
    bool: { type: 'bool', format: '', zero: 'false' },
    int: { type: 'int32', format: 'int32', zero: '0' },
    int32: { type: 'int32', format: 'int32', zero: '0' },
    int64: { type: 'int64', format: 'int64', zero: '0' },
    float64: { type: 'double', format: 'double', zero: '0' },
    '[]byte': { type: 'bytes', format: 'byte', zero: '' },
  }

const lastPart = (name: string): string => name.slice(name.lastIndexOf('.') + 1)
const scalarOf = (name: string): string => (scalars.includes(lastPart(name)) ? lastPart(name) : '')
const has = (markers: Markers, name: string): boolean => markerValues(markers, name).length > 0
const one = (markers: Markers, name: string): string => markerValues(markers, name)[0] ?? ''
const jsonTag = (field: GoField): readonly string[] => (field.tags.get('json') ?? '').split(',')

/** `io.k8s.api.core.v1.Pod` of `k8s.io/api/core/v1.Pod`. */
export const definitionName = (goName: string): string => goName.replace('k8s.io', 'io.k8s').replaceAll('/', '.')

/** What a Go type is in a schema. Of a list or a map, `format`, `values` and `struct` are those of its items. */
interface Shape {
  readonly type: string
  readonly format: string
  /** The zero value in JSON, where the schema names it. */
  readonly zero: string
  readonly values: readonly string[]
  readonly struct: GoType | undefined
}

/** A field as JSON has it, with the struct that declares it: that is another one if it is embedded. */
interface Member {
  readonly field: GoField
  readonly declaredBy: GoType
}

/** The types of some packages, and the rows that follow from them. */
export class Schemas {
  readonly #types: ReadonlyMap<string, GoType>
  readonly #constants: GoDeclarations['constants']

  constructor(files: readonly GoDeclarations[]) {
    this.#types = new Map(files.flatMap(({ types }) => types).map((type) => [type.name, type]))
    this.#constants = files.flatMap(({ constants }) => constants)
  }

  /** The type of that Go name, if there is one. */
  find(name: string): GoType | undefined {
    return this.#types.get(name)
  }

  /** All declared types. */
  all(): readonly GoType[] {
    return [...this.#types.values()]
  }

  /** These structs and all that their fields lead to. */
  reachedFrom(roots: readonly GoType[]): readonly GoType[] {
    const reached = new Set(roots)
    for (const type of reached) {
      for (const { field } of this.#members(type)) {
        const { struct } = this.#shape(field.type)
        if (struct !== undefined) reached.add(struct)
      }
    }
    return [...reached]
  }

  /** The row of a struct; `kind` is `group/version/Kind` if it describes one. */
  definition(type: GoType, kind: string): DefinitionRow {
    return {
      definition: definitionName(type.name),
      scalar: scalarOf(type.name),
      kinds: kind,
      map_type: one(type.markers, 'structType'),
    }
  }

  /** The rows of a struct's fields. What only the comparison with the release before can say is left empty. */
  fields(type: GoType): readonly FieldRow[] {
    return this.#members(type).map((member) => this.#fieldRow(type, member))
  }

  #members(type: GoType): readonly Member[] {
    if (scalarOf(type.name) !== '' || opaque.test(type.name)) return []
    return type.fields.flatMap((field) => {
      const [name = ''] = jsonTag(field)
      if (field.isEmbedded && name === '') return this.#members(this.#known(field.type))
      return name === '-' || name === '' ? [] : [{ field, declaredBy: type }]
    })
  }

  #known(name: string): GoType {
    return required(this.#types.get(name), `the Go type ${name}`)
  }

  #shape(goType: string): Shape {
    const name = goType.replace(/^\*/, '')
    const simple = builtIn[name]
    if (simple !== undefined) return { ...simple, values: [], struct: undefined }
    const [container] = /^(\[\]|map\[[^\]]+\])/.exec(name) ?? []
    if (container !== undefined) {
      const item = this.#shape(name.slice(container.length))
      return { ...item, type: `${container === '[]' ? 'array' : 'map'}-of ${item.type}`, zero: '' }
    }
    const type = this.#known(name)
    if (type.underlying !== 'struct') return { ...this.#shape(type.underlying), values: this.#valuesOf(type) }
    const isWhole = scalarOf(name) !== '' || opaque.test(name)
    return {
      type: scalarOf(name) || definitionName(name),
      format: '',
      zero: isWhole ? '' : '{}',
      values: [],
      struct: type,
    }
  }

  /**
   * The type as Go's messages call it, `[]v1.Capability`, if it has a name of its own for a plain type, a list or a
   * map.
   */
  #namedType(goType: string): string {
    const names = goType.match(/[\w./-]+\.[A-Z]\w*/g) ?? []
    const hasOwnName = names.some((name) => this.#known(name).underlying !== 'struct')
    return hasOwnName ? goType.replace(/^\*/, '').replaceAll(/[\w./-]+\//g, '') : ''
  }

  #valuesOf(type: GoType): readonly string[] {
    if (!has(type.markers, 'enum') && !has(type.markers, 'k8s:enum')) return []
    const values = this.#constants
      .filter((constant) => constant.type === type.name)
      .map(({ name }) => this.#textOf(name))
    return [...new Set(values)].sort()
  }

  #textOf(name: string): string {
    const { value, sameAs } = required(
      this.#constants.find((each) => each.name === name),
      `the constant ${name}`,
    )
    return sameAs === '' ? value : this.#textOf(sameAs)
  }

  #defaultOf(owner: GoType, field: GoField, shape: Shape): string {
    const marked = one(field.markers, 'default')
    const constant = /^ref\((\w+)\)$/.exec(marked)?.[1]
    if (constant !== undefined) return JSON.stringify(this.#textOf(owner.name.replace(/\w+$/, constant)))
    if (marked !== '' || field.type.startsWith('*')) return marked
    return shape.zero === '{}' || !jsonTag(field).includes('omitempty') ? shape.zero : ''
  }

  #fieldRow(owner: GoType, { field, declaredBy }: Member): FieldRow {
    const { markers } = field
    const [name = '', ...options] = jsonTag(field)
    const shape = this.#shape(field.type)
    const isOptional = !has(markers, 'required') && (has(markers, 'optional') || options.includes('omitempty'))
    const isInUnion = has(declaredBy.markers, 'union') && isOptional
    const unionMember = isInUnion ? `member:${field.name}` : ''
    return {
      definition: definitionName(owner.name),
      field: name,
      type: shape.type,
      required: isOptional ? '0' : '1',
      format: shape.format,
      default: this.#defaultOf(declaredBy, field, shape),
      enum: shape.values.join(),
      list_type: one(markers, 'listType'),
      list_map_keys: markerValues(markers, 'listMapKey').join(),
      map_type: one(markers, 'mapType') || one(markers, 'structType'),
      patch_merge_key: field.tags.get('patchMergeKey') ?? '',
      patch_strategy: field.tags.get('patchStrategy') ?? '',
      union: has(markers, 'unionDiscriminator') ? 'discriminator' : unionMember,
      zero: zeroRule(field, shape),
      gates: markerValues(markers, 'featureGate').join(),
      since: '',
      new_values: '',
      zero_before: '',
      required_before: '',
      go_type: this.#namedType(field.type),
    }
  }
}

/** What Go's JSON makes of a field that is unset or zero; node/objects/fields.ts explains the words. */
function zeroRule(field: GoField, shape: Shape): string {
  const options = jsonTag(field)
  const omitsEmpty = options.includes('omitempty')
  if (field.type.startsWith('*')) return omitsEmpty ? 'kept' : 'null'
  if (options.includes('omitzero')) return 'omitted'
  // To Go no struct is empty.
  const isStruct = shape.struct !== undefined && !/^(array|map)-of /.test(shape.type)
  return omitsEmpty && !isStruct ? 'omitted' : 'written'
}
