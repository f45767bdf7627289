// Makes the bytes of an answer in the form that was negotiated: the object, its Table, or its metadata only. Plain objects and
// lists are spliced from stored bytes and never parsed.
// Source: Kubernetes API concepts, "Receiving resources as Tables"; API reference, meta/v1 Table and PartialObjectMetadata.
import { dump } from 'js-yaml'
import { metadataOf, splicedParts, spliceObject, type TypeMeta } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { StoredValue } from '../../store/types.ts'
import type { Answer, WatchFrame } from '../call.ts'
import type { Representation } from './negotiate.ts'
import { apiVersionOf } from '../storage.ts'
import type { Storage } from '../storage.ts'
import { badRequest, notAcceptable } from '../status.ts'

export interface Renderer {
  readonly storage: Storage
  readonly nowMs: () => number
}

type ListAnswer = Answer & { readonly kind: 'list' }

const encoder = new TextEncoder()
const comma = encoder.encode(',')
const newline = encoder.encode('\n')
const jsonBytes = (value: unknown): Uint8Array => encoder.encode(JSON.stringify(value))
const objectBytes = ({ serialize = JSON.stringify }: ResourceDefinition, object: JsonObject): Uint8Array => encoder.encode(serialize(object))
const isSentAsStored = ({ storedAs, serialize }: ResourceDefinition): boolean => storedAs === undefined && serialize === undefined

/** Whether rows carry the object, its metadata (the default) or nothing. */
export type IncludeObject = 'Metadata' | 'Object' | 'None'

/** How much of each object goes into a table's rows. Throws 400 for an unknown word. */
export function readIncludeObject(raw: string | null): IncludeObject {
  if (raw === null || raw === '') return 'Metadata'
  const known = (['Metadata', 'Object', 'None'] as const).find((candidate) => candidate === raw)
  if (known === undefined) throw badRequest(`Unable to convert to Table as requested: includeObject: Invalid value: ${JSON.stringify(raw)}: must be 'Metadata', 'Object', 'None', or empty`)
  return known
}

/** The bytes of one object. */
export function renderObject(renderer: Renderer, definition: ResourceDefinition, stored: { bytes: Uint8Array; revision: number }, form: Representation, include: IncludeObject): readonly Uint8Array[] {
  if (form.as === 'object') return [...shownParts(renderer, definition, stored.bytes, stored.revision, true), newline]
  const object = renderer.storage.decode(definition, { value: stored.bytes, revision: stored.revision })
  return [renderValue(renderer, definition, object, form, include), newline]
}

/** The bytes of an object that is not stored. */
export function renderValue(renderer: Renderer, definition: ResourceDefinition, object: JsonObject, form: Representation, include: IncludeObject): Uint8Array {
  switch (form.as) {
    case 'Table': return jsonBytes(table(definition, form.version, { resourceVersion: versionOf(object) }, [object], include, renderer.nowMs(), true))
    case 'PartialObjectMetadata': return jsonBytes(partial(object, form.version))
    case 'PartialObjectMetadataList': throw notAcceptable(`you requested PartialObjectMetadataList, but the requested object is not a list (*${internalName(definition)})`)
    default: return objectBytes(definition, object)
  }
}

/** Bytes that are made while they are sent, and about how many there are. */
export interface Rendered {
  readonly sizeBytes: number
  readonly parts: Iterable<Uint8Array>
}

/** Bytes that are there. */
export const rendered = (parts: readonly Uint8Array[]): Rendered => ({ sizeBytes: parts.reduce((sum, part) => sum + part.length, 0), parts })

/** The bytes of a list. */
export function renderList(renderer: Renderer, answer: ListAnswer, form: Representation, include: IncludeObject): Rendered {
  const { definition, items } = answer
  const metadata: JsonObject = {
    resourceVersion: String(answer.revision),
    ...(answer.continueToken === undefined ? {} : { continue: answer.continueToken }),
    ...(answer.remaining === undefined ? {} : { remainingItemCount: answer.remaining }),
  }
  const decoded = (): JsonObject[] => items.map((stored) => renderer.storage.decode(definition, stored))
  switch (form.as) {
    case 'Table': return rendered([jsonBytes(table(definition, form.version, metadata, decoded(), include, renderer.nowMs(), true)), newline])
    case 'PartialObjectMetadataList': {
      const apiVersion = `meta.k8s.io/${form.version}`
      return rendered([jsonBytes({ kind: form.as, apiVersion, metadata, items: decoded().map((object) => partial(object, form.version)) }), newline])
    }
    case 'PartialObjectMetadata': throw notAcceptable(`you requested PartialObjectMetadata, but the requested object is a list (*${internalName(definition)}List)`)
    default: {
      const parts = spliceList(renderer, definition, metadata, items)
      // Another view has to be decoded, which must not fail halfway.
      return isSentAsStored(definition) ? { sizeBytes: items.reduce((sum, { value }) => sum + value.length, 0), parts } : rendered([...parts])
    }
  }
}

function* spliceList(renderer: Renderer, definition: ResourceDefinition, metadata: JsonObject, items: readonly StoredValue[]): Generator<Uint8Array> {
  yield encoder.encode(`{"kind":${JSON.stringify(`${definition.kind}List`)},"apiVersion":${JSON.stringify(apiVersionOf(definition))},"metadata":${JSON.stringify(metadata)},"items":[`)
  // Items of the API's own kinds are told by their list; those of custom resources say themselves what they are, as in the reference.
  const isTyped = definition.form !== undefined
  for (const [at, { value, revision }] of items.entries()) {
    if (at > 0) yield comma
    yield* shownParts(renderer, definition, value, revision, isTyped)
  }
  yield encoder.encode(']}\n')
}

/** Stored bytes as this kind shows them; a second view of another kind has to be decoded. */
function showBytes(renderer: Renderer, definition: ResourceDefinition, bytes: Uint8Array, revision: number, typed: boolean): Uint8Array {
  if (!isSentAsStored(definition)) {
    const { kind, apiVersion, ...rest } = renderer.storage.decode(definition, { value: bytes, revision })
    return objectBytes(definition, typed ? { kind, apiVersion, ...rest } : rest)
  }
  return spliceObject(bytes, typeOf(definition, typed), revision)
}

/** The same in parts, for whoever joins them with more. */
function shownParts(renderer: Renderer, definition: ResourceDefinition, bytes: Uint8Array, revision: number, typed: boolean): readonly Uint8Array[] {
  if (!isSentAsStored(definition)) return [showBytes(renderer, definition, bytes, revision, typed)]
  const [head, rest] = splicedParts(bytes, typeOf(definition, typed), revision)
  // Buffer takes short texts from a pool. The encoder gives each memory of its own, which costs more than all the rest.
  return [Buffer.from(head), rest]
}

const typeOf = (definition: ResourceDefinition, typed: boolean): TypeMeta | undefined => (typed ? { apiVersion: apiVersionOf(definition), kind: definition.kind } : undefined)

/** One event of a watch, a line. `columns` says whether a Table names its columns: only the first event does. */
export function renderFrame(renderer: Renderer, definition: ResourceDefinition, frame: WatchFrame, form: Representation, include: IncludeObject, columns: boolean): Uint8Array {
  if (frame.kind === 'error') return event('ERROR', jsonBytes(frame.status))
  if (frame.kind === 'bookmark') return event('BOOKMARK', jsonBytes(bookmark(definition, frame, form)))
  if (form.as === 'object') return event(frame.type, showBytes(renderer, definition, frame.bytes, frame.revision, true))
  const decoded = renderer.storage.decode(definition, { value: frame.bytes, revision: frame.revision })
  // Deleted objects are shown at the version of their deletion, not at that of their bytes.
  const object = { ...decoded, metadata: { ...metadataOf(decoded), resourceVersion: String(frame.revision) } }
  if (form.as === 'Table') {
    return event(frame.type, jsonBytes(table(definition, form.version, { resourceVersion: String(frame.revision) }, [object], include, renderer.nowMs(), columns)))
  }
  return event(frame.type, jsonBytes(partial(object, form.version)))
}

function event(type: string, object: Uint8Array): Uint8Array {
  const head = encoder.encode(`{"type":"${type}","object":`)
  const line = new Uint8Array(head.length + object.length + 2)
  line.set(head, 0)
  line.set(object, head.length)
  line.set([0x7d, 0x0a], head.length + object.length)
  return line
}

function bookmark(definition: ResourceDefinition, frame: WatchFrame & { kind: 'bookmark' }, form: Representation): JsonObject {
  const metadata: JsonObject = {
    resourceVersion: String(frame.revision),
    ...(frame.initialEnd ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}),
  }
  if (form.as === 'PartialObjectMetadata' || form.as === 'PartialObjectMetadataList') return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${form.version}`, metadata }
  if (form.as === 'Table') {
    // A Table has no annotations of its own, so a row without cells says where the initial events end.
    const rows = frame.initialEnd ? [{ cells: [], object: partial({ metadata }, form.version) }] : []
    return { kind: 'Table', apiVersion: `meta.k8s.io/${form.version}`, metadata: { resourceVersion: String(frame.revision) }, columnDefinitions: [], rows }
  }
  return { kind: definition.kind, apiVersion: apiVersionOf(definition), metadata }
}

const versionOf = (object: JsonObject): Json => metadataOf(object)['resourceVersion'] ?? ''

function partial(object: JsonObject, version: string): JsonObject {
  return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${version}`, metadata: metadataOf(object) }
}

function table(
  definition: ResourceDefinition, version: string, metadata: JsonObject, objects: readonly JsonObject[], include: IncludeObject, nowMs: number, columns: boolean,
): JsonObject {
  const definitions = columns ? definition.columns.map((column) => ({ ...column, description: column.name })) : null
  const rows = objects.map((object) => {
    const cells = definition.cells(object, nowMs)
    if (include === 'None') return { cells, object: null }
    return { cells, object: include === 'Object' ? object : partial(object, version) }
  })
  return { kind: 'Table', apiVersion: `meta.k8s.io/${version}`, metadata, columnDefinitions: definitions, rows }
}

const internalName = (definition: ResourceDefinition): string => `${definition.group === '' ? 'core' : definition.group.split('.')[0]}.${definition.kind}`

/** JSON text as YAML. */
export function yamlOf(json: Uint8Array): Uint8Array {
  const value: unknown = JSON.parse(new TextDecoder().decode(json))
  return encoder.encode(dump(value, { noRefs: true, lineWidth: -1 }))
}
