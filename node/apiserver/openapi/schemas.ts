// The schemas of OpenAPI 3 for the API's own kinds, made from the field table, and for custom resources, made from
// their definitions.
// Source: OpenAPI 3.0; Kubernetes documentation, "The Kubernetes API: OpenAPI interface definition".
import type { Release } from '../../base/releases.ts'
import { isTrue, objectIn, stringsIn, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { knownDefinition } from '../../objects/fields.ts'
import type { Definition, FieldFacts, FieldType, Scalar } from '../../objects/fields.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { hasField } from '../../objects/releases/changes.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { descriptionOf } from '../descriptions/descriptions.ts'

/** The package of the types that all groups share. */
export const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1'
/** What a reference to a schema begins with. */
export const referencePrefix = '#/components/schemas/'
/** The extension that says which kinds a schema or an operation is about. */
export const kindKey = 'x-kubernetes-group-version-kind'

const plainScalars: { readonly [scalar in Scalar]?: JsonObject } = {
  string: { type: 'string' },
  bool: { type: 'boolean' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  double: { type: 'number', format: 'double' },
  bytes: { type: 'string', format: 'byte' },
  object: { type: 'object' },
  any: {},
}

const time: JsonObject = { type: 'string', format: 'date-time' }

/** Scalars that have a schema of their own, with its package. */
const namedScalars: { readonly [scalar in Scalar]?: readonly [home: string, schema: JsonObject] } = {
  Quantity: ['io.k8s.apimachinery.pkg.api.resource', { oneOf: [{ type: 'string' }, { type: 'number' }] }],
  IntOrString: [
    'io.k8s.apimachinery.pkg.util.intstr',
    { oneOf: [{ type: 'integer' }, { type: 'string' }], format: 'int-or-string' },
  ],
  RawExtension: ['io.k8s.apimachinery.pkg.runtime', { type: 'object' }],
  FieldsV1: [meta, { type: 'object' }],
  Time: [meta, time],
  MicroTime: [meta, time],
}

const zeros: { readonly [scalar in Scalar]?: Json } = { string: '', bool: false, int32: 0, int64: 0, double: 0 }

/** Definitions of which a value may be anything. */
const isAnything = ({ name }: Definition): boolean => /\.JSON(SchemaPropsOr\w+)?$/.test(name)
const orNothing = <T extends string | readonly Json[]>(value: T): T | undefined =>
  value.length === 0 ? undefined : value
/** Beside a reference nothing else may stand. */
const withNotes = (type: JsonObject, notes: JsonObject): JsonObject =>
  withFields(
    type['$ref'] !== undefined && Object.values(notes).some((note) => note !== undefined) ? { allOf: [type] } : type,
    notes,
  )

/** The schemas of one document: each that is referred to is added, with all that it refers to. */
export class Schemas {
  readonly #release: Release
  readonly #byName = new Map<string, JsonObject>()

  constructor(release: Release) {
    this.#release = release
  }

  /** By name. */
  all(): JsonObject {
    return Object.fromEntries([...this.#byName].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  /** A reference to a definition of the field table, or to a custom kind that has been added. */
  refer(name: string): JsonObject {
    if (!this.#byName.has(name)) {
      // A schema may refer to itself.
      this.#byName.set(name, {})
      this.#byName.set(name, this.#ofDefinition(knownDefinition(name)))
    }
    return { $ref: `${referencePrefix}${name}` }
  }

  /** Adds a custom kind and its list; `schema` is what its definition says. */
  addCustom(custom: ResourceDefinition, schema: JsonObject): void {
    const { group, version, kind, definition } = custom
    const labels = Object.keys(custom.selectableFields({})).filter((label) => !label.startsWith('metadata.'))
    const selectable = { 'x-kubernetes-selectable-fields': orNothing(labels.map((fieldPath) => ({ fieldPath }))) }
    const whole = this.#withTypeFields(this.#spelledOut(schema), 'ObjectMeta')
    this.#byName.set(definition, withFields(whole, { [kindKey]: [{ group, version, kind }], ...selectable }))
    const list = {
      type: 'object',
      required: ['items'],
      properties: { items: { type: 'array', items: this.refer(definition) } },
    }
    this.#byName.set(
      `${definition}List`,
      withFields(this.#withTypeFields(list, 'ListMeta'), {
        [kindKey]: [{ group, version, kind: `${kind}List` }],
        ...selectable,
      }),
    )
  }

  #withTypeFields(schema: JsonObject, metadata: 'ObjectMeta' | 'ListMeta'): JsonObject {
    const described = (field: string, type: JsonObject): JsonObject =>
      withNotes(type, { description: descriptionOf('*', field) })
    const shared = {
      apiVersion: described('apiVersion', { type: 'string' }),
      kind: described('kind', { type: 'string' }),
      metadata: described('metadata', this.refer(`${meta}.${metadata}`)),
    }
    return { ...schema, properties: { ...objectIn(schema, 'properties'), ...shared } }
  }

  /**
   * Spells out what extensions imply: an embedded object has the fields of all objects, and an int-or-string has two
   * types.
   */
  #spelledOut(schema: JsonObject): JsonObject {
    const inner = (value: Json | undefined): Json | undefined => (isObject(value) ? this.#spelledOut(value) : value)
    const properties = Object.entries(objectIn(schema, 'properties')).map(([name, value]) => [name, inner(value)])
    const below = withFields(schema, {
      properties: properties.length === 0 ? undefined : Object.fromEntries(properties),
      anyOf:
        schema['anyOf'] ??
        (isTrue(schema, 'x-kubernetes-int-or-string') ? [{ type: 'integer' }, { type: 'string' }] : undefined),
      items: inner(schema['items']),
      additionalProperties: inner(schema['additionalProperties']),
    })
    if (!isTrue(schema, 'x-kubernetes-embedded-resource')) return below
    return {
      ...this.#withTypeFields(below, 'ObjectMeta'),
      required: [...new Set([...stringsIn(schema, 'required'), 'kind', 'apiVersion'])],
    }
  }

  #ofDefinition(definition: Definition): JsonObject {
    const { name, scalar, kinds, mapType } = definition
    const description = orNothing(descriptionOf(name))
    if (scalar !== undefined || isAnything(definition))
      return withFields(namedScalars[scalar ?? 'any']?.[1] ?? {}, { description })
    const fields = [...definition.fields.values()].filter((field) => hasField(this.#release, name, field.name))
    const described = kinds.map((kind) => kind.split('/')).map(([group, version, kind]) => ({ group, version, kind }))
    return withFields(
      { type: 'object' },
      {
        description,
        required: orNothing(fields.filter((field) => field.isMandatory).map((field) => field.name)),
        properties:
          fields.length === 0
            ? undefined
            : Object.fromEntries(fields.map((field) => [field.name, this.#ofField(name, field)])),
        [kindKey]: orNothing(described),
        'x-kubernetes-map-type': orNothing(mapType),
        'x-kubernetes-unions': unionsOf(fields),
      },
    )
  }

  #ofField(owner: string, field: FieldFacts): JsonObject {
    return withNotes(this.#ofType(field.type, field.enum), {
      description: orNothing(descriptionOf(owner, field.name)),
      default: field.default,
      'x-kubernetes-list-type': orNothing(field.listType),
      'x-kubernetes-list-map-keys': orNothing(field.listMapKeys),
      'x-kubernetes-map-type': orNothing(field.mapType),
      'x-kubernetes-patch-merge-key': orNothing(field.mergeKey),
      'x-kubernetes-patch-strategy': orNothing(field.strategies.join()),
    })
  }

  /** `values`: all that a text may be, also as an item. */
  #ofType(type: FieldType, values: readonly string[]): JsonObject {
    const item = (of: FieldType): JsonObject => withNotes(this.#ofType(of, values), { default: zeroOf(of) })
    switch (type.kind) {
      case 'array':
        return { type: 'array', items: item(type.of) }
      case 'map':
        return { type: 'object', additionalProperties: item(type.of) }
      case 'object':
        return this.refer(type.definition)
      case 'scalar': {
        const plain = plainScalars[type.scalar]
        return plain === undefined
          ? this.refer(`${namedScalars[type.scalar]?.[0]}.${type.scalar}`)
          : withFields(plain, { enum: orNothing(values) })
      }
    }
  }
}

function zeroOf(type: FieldType): Json | undefined {
  if (type.kind === 'object') return isAnything(knownDefinition(type.definition)) ? undefined : {}
  return type.kind === 'scalar' ? zeros[type.scalar] : undefined
}

function unionsOf(fields: readonly FieldFacts[]): Json | undefined {
  const members = fields
    .filter(({ union }) => union.startsWith('member:'))
    .map(({ name, union }) => [name, union.slice('member:'.length)])
  const discriminator = fields.find(({ union }) => union === 'discriminator')?.name
  return members.length === 0
    ? undefined
    : [withFields({ 'fields-to-discriminateBy': Object.fromEntries(members) }, { discriminator })]
}
