// The OpenAPI documents, made from the table of fields: version 3 a group at a time, as `kubectl explain` and the check for
// field validation want it, and version 2 for older tools: the types as JSON, and an outline in binary for lists of several
// kinds. Made when first asked for and kept.
// Source: OpenAPI 3.0; Kubernetes documentation, "The Kubernetes API: OpenAPI interface definition".
import { createHash } from 'node:crypto'
import { newestRelease, type Release, versionOf } from '../../base/releases.ts'
import { objectIn, withFields } from '../../objects/access.ts'
import { definitionOf } from '../../objects/fields.ts'
import type { Definition, FieldFacts, FieldType } from '../../objects/fields.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { Answer } from '../call.ts'
import { descriptionOf } from '../descriptions/descriptions.ts'
import { definitionsOf } from './openapi-v2.ts'
import { openApiOutline } from './openapi-outline.ts'
import { pathsOf, rootOf } from './openapi-paths.ts'

type Mutable = { [key: string]: Json }

const v2Protobuf = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

/** `others`: what the index says of documents that other servers have. */
type Documents = (path: string, accept: string, others?: JsonObject) => Answer | undefined

/** The index of the documents of version 3. */
export const openApiIndex = '/openapi/v3'

/** Answers paths below /openapi/ for the kinds that are served then; undefined for those that are no document. */
export function openApiDocuments(present: () => readonly ResourceDefinition[], spoken: () => Release = () => newestRelease): Documents {
  let [known, documents]: [readonly ResourceDefinition[], Documents | undefined] = [[], undefined]
  return (path, accept, others) => {
    const kinds = present()
    if (documents === undefined || kinds.length !== known.length || kinds.some((kind, at) => kind !== known[at])) [known, documents] = [kinds, documentsOf(kinds, versionOf(spoken()))]
    return documents(path, accept, others)
  }
}

function documentsOf(resources: readonly ResourceDefinition[], release: string): Documents {
  const groups = Map.groupBy(resources, rootOf)
  const contents = resources.map((kind) => `${rootOf(kind)}/${kind.kind}${kind.form?.schema === undefined ? '' : JSON.stringify(kind.form.schema)}`)
  const hash = createHash('sha256').update(release).update(contents.join()).digest('hex').slice(0, 32).toUpperCase()
  const made = new Map<string, string>()
  let outline: Uint8Array | undefined
  return (path, accept, others = {}) => {
    if (path === '/openapi/v2') {
      if (!accept.includes('protobuf')) return json(made.get(path) ?? remember(made, path, version2(resources, release)))
      outline ??= openApiOutline(resources, release)
      return { kind: 'text', code: 200, contentType: v2Protobuf, text: outline }
    }
    if (path === openApiIndex) {
      const paths = { ...others, ...Object.fromEntries([...groups.keys()].map((root) => [root, { serverRelativeURL: `${openApiIndex}/${root}?hash=${hash}` }])) }
      return { kind: 'text', code: 200, contentType: 'text/plain; charset=utf-8', text: JSON.stringify({ paths }) }
    }
    const root = path.slice(`${openApiIndex}/`.length)
    const kinds = path.startsWith(`${openApiIndex}/`) ? groups.get(root) : undefined
    if (kinds === undefined) return { kind: 'text', code: 404, contentType: 'text/plain; charset=utf-8', text: '' }
    return json(made.get(root) ?? remember(made, root, groupDocument(root, kinds, release)))
  }
}

function remember(made: Map<string, string>, key: string, document: JsonObject): string {
  const text = JSON.stringify(document)
  made.set(key, text)
  return text
}

function version2(kinds: readonly ResourceDefinition[], release: string): JsonObject {
  const schemas: Mutable = {}
  for (const kind of kinds) addKind(schemas, kind)
  return { swagger: '2.0', info: { title: 'Kubernetes', version: release }, paths: {}, definitions: definitionsOf(schemas) }
}

const json = (text: string): Answer => ({ kind: 'text', code: 200, contentType: 'application/json', text })
function groupDocument(root: string, kinds: readonly ResourceDefinition[], release: string): JsonObject {
  const schemas: Mutable = {}
  for (const kind of kinds) addKind(schemas, kind)
  const paths: Mutable = {}
  for (const kind of kinds) {
    const { collection, item } = pathsOf(kind)
    paths[collection] = { get: operation(kind, 'list', []), post: operation(kind, 'post', writeParameters) }
    paths[item] = {
      get: operation(kind, 'get', []), put: operation(kind, 'put', writeParameters),
      patch: operation(kind, 'patch', [...writeParameters, 'force']), delete: operation(kind, 'delete', ['dryRun', 'gracePeriodSeconds', 'propagationPolicy']),
    }
  }
  return { openapi: '3.0.0', info: { title: `Kubernetes ${root}`, version: release }, paths, components: { schemas } }
}

const writeParameters = ['dryRun', 'fieldManager', 'fieldValidation']

function operation(kind: ResourceDefinition, action: string, parameters: readonly string[]): JsonObject {
  return {
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': { group: kind.group, version: kind.version, kind: kind.kind },
    parameters: parameters.map((name) => ({ name, in: 'query', schema: { type: 'string', uniqueItems: true } })),
    responses: { 200: { description: 'OK', content: { 'application/json': { schema: reference(kind.definition) } } } },
  }
}

const reference = (definition: string): JsonObject => ({ $ref: `#/components/schemas/${definition}` })

function addKind(schemas: Mutable, kind: ResourceDefinition): void {
  const custom = kind.form?.schema
  if (custom === undefined) {
    addSchema(schemas, kind.definition)
    return
  }
  schemas[kind.definition] = {
    ...custom, properties: { ...withFields(objectIn(custom, 'properties'), { metadata: undefined }), ...typeFields(schemas) },
    'x-kubernetes-group-version-kind': [{ group: kind.group, version: kind.version, kind: kind.kind }],
  }
}

/** The fields that every object has, as any kind of the API's own describes them. */
function typeFields(schemas: Mutable): JsonObject {
  const owner = definitionOf('io.k8s.api.core.v1.ConfigMap')
  return Object.fromEntries(['apiVersion', 'kind', 'metadata'].flatMap((name) => {
    const field = owner?.fields.get(name)
    return owner === undefined || field === undefined ? [] : [[name, fieldSchema(owner, field, (inner) => addSchema(schemas, inner))]]
  }))
}

/** Adds a definition and all that it needs. */
function addSchema(schemas: Mutable, name: string): void {
  const definition = definitionOf(name)
  if (definition === undefined || schemas[name] !== undefined) return
  schemas[name] = {}
  schemas[name] = schemaOf(definition, (inner) => addSchema(schemas, inner))
}

function schemaOf(definition: Definition, need: (definition: string) => void): JsonObject {
  if (definition.scalar !== undefined) return typeSchema({ kind: 'scalar', scalar: definition.scalar }, need)
  const properties: Mutable = {}
  for (const field of definition.fields.values()) properties[field.name] = fieldSchema(definition, field, need)
  const required = [...definition.fields.values()].filter((field) => field.isMandatory).map((field) => field.name)
  const kinds = definition.kinds.map((kind): JsonObject => {
    const [group = '', version = '', name = ''] = kind.split('/')
    return { group, version, kind: name }
  })
  return {
    type: 'object', description: descriptionOf(definition.name), properties,
    ...(required.length === 0 ? {} : { required }),
    ...(kinds.length === 0 ? {} : { 'x-kubernetes-group-version-kind': kinds }),
    ...(definition.mapType === '' ? {} : { 'x-kubernetes-map-type': definition.mapType }),
  }
}

function fieldSchema(owner: Definition, field: FieldFacts, need: (definition: string) => void): JsonObject {
  const type = typeSchema(field.type, need)
  const schema: Mutable = { description: descriptionOf(owner.name, field.name), ...(type['$ref'] === undefined ? type : { allOf: [type] }) }
  if (field.default !== undefined) schema['default'] = field.default
  if (field.enum.length > 0) schema['enum'] = field.enum
  if (field.listType !== '') schema['x-kubernetes-list-type'] = field.listType
  if (field.listMapKeys.length > 0) schema['x-kubernetes-list-map-keys'] = field.listMapKeys
  if (field.mapType !== '') schema['x-kubernetes-map-type'] = field.mapType
  if (field.mergeKey !== '') schema['x-kubernetes-patch-merge-key'] = field.mergeKey
  if (field.strategies.length > 0) schema['x-kubernetes-patch-strategy'] = field.strategies.join(',')
  return schema
}

function typeSchema(type: FieldType, need: (definition: string) => void): JsonObject {
  switch (type.kind) {
    case 'array': return { type: 'array', items: typeSchema(type.of, need) }
    case 'map': return { type: 'object', additionalProperties: typeSchema(type.of, need) }
    case 'object':
      need(type.definition)
      return reference(type.definition)
    case 'scalar': return scalars[type.scalar] ?? {}
  }
}

const scalars: { readonly [scalar: string]: JsonObject } = {
  string: { type: 'string' }, bool: { type: 'boolean' }, int32: { type: 'integer', format: 'int32' }, int64: { type: 'integer', format: 'int64' },
  double: { type: 'number', format: 'double' }, bytes: { type: 'string', format: 'byte' }, object: { type: 'object' }, any: {},
  Quantity: { oneOf: [{ type: 'string' }, { type: 'number' }] }, IntOrString: { oneOf: [{ type: 'integer' }, { type: 'string' }], format: 'int-or-string' },
  Time: { type: 'string', format: 'date-time' }, MicroTime: { type: 'string', format: 'date-time' }, RawExtension: { type: 'object' }, FieldsV1: { type: 'object' },
}
