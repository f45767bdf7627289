// Reads a request's body: bytes become JSON, whatever form they came in, and JSON becomes an object of the kind that the
// path names. Unknown and duplicate fields are refused, reported or ignored as the client asks. Messages are the reference's.
import { isUtf8 } from 'node:buffer'
import { boolYaml11Tag, CORE_SCHEMA, intCoreTag, load, mergeTag, YAMLException } from 'js-yaml'
import { ApiError } from '../../client/errors.ts'
import { stringIn } from '../../objects/access.ts'
import { cannotBeHandled, strictDecodingProblems } from '../../objects/decode.ts'
import { duplicateFields, mayRepeatKeys } from '../../objects/duplicates.ts'
import { isObject } from '../../objects/encoding.ts'
import { typedForm } from '../../objects/form.ts'
import type { Form } from '../../objects/form.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { nestingMost } from '../../objects/limits.ts'
import { excessOf, isDeeper } from '../../objects/extent.ts'
import type { Body } from '../call.ts'
import { maxObjectParts, maxYamlNodes, maxYamlText } from '../limits.ts'
import { decodeProtobuf, ProtobufError } from './protobuf.ts'
import { badRequest, invalid, tooManyValues, unsupportedMediaType } from '../status.ts'
import { roundingWarnings } from './rounded.ts'

/** A kind that a body must be of. */
export interface BodyKind {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly definition: string
  /** Other versions with the same fields, as `policy/v1beta1`. */
  readonly others?: readonly string[]
  /** Of a custom resource, whose fields are in no table. */
  readonly form?: Form
}

export const formOf = (kind: BodyKind): Form => kind.form ?? typedForm(kind.definition)

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict'

/** What a body holds before it is known to be of a kind. */
export interface RawBody {
  readonly value: Json
  readonly duplicates: readonly string[]
  /** The text of a JSON body. */
  readonly text?: string
  /** Binary bodies leave zero fields in place of absent ones and can't have unknown fields. */
  readonly exact: boolean
  /** Keys that a YAML body gives twice in one map: `line 7: key "a" already set in map`. */
  readonly yamlDuplicates?: readonly string[]
}

export interface DecodedBody {
  readonly object: JsonObject
  readonly warnings: readonly string[]
}

/** How many unknown and duplicate fields are reported. The number is the reference's. */
const mostProblems = 100
/** The same of YAML, which is read once more for each. */
const mostYamlDuplicates = 10
const accepted = 'the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, application/vnd.kubernetes.protobuf'
const goStruct = 'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'
const scheme = 'scheme "pkg/api/legacyscheme/scheme.go:30"'

/** The body as an object of `kind`, pruned and in canonical form. */
export async function readObject(body: Body, kind: BodyKind, validation: FieldValidation): Promise<DecodedBody> {
  if (kind.form !== undefined && body.contentType.includes('protobuf')) throw unsupportedMediaType(accepted.replace(/, application.vnd.*$/, ''))
  const raw = body.value === undefined ? await readRaw(body, kind.kind) : { value: body.value, duplicates: [], exact: true }
  return decodeObjectBody(raw, kind, validation)
}

/** Decodes a value as `kind`; throws 400 as the reference words it. `known` is the stored object from which the value was made, if there is one. */
export function decodeObjectBody(raw: RawBody, kind: BodyKind, validation: FieldValidation, known?: JsonObject): DecodedBody {
  const expected = kind.group === '' ? kind.version : `${kind.group}/${kind.version}`
  const value = raw.value === null ? {} : raw.value
  if (!isObject(value)) throw badRequest(`the object provided is unrecognized (must be of type ${kind.kind}): couldn't get version/kind; json parse error: json: cannot unmarshal ${jsonKind(value)} into Go value of type ${goStruct} (${hex(JSON.stringify(value))})`)
  if (kind.form === undefined) checkType(value, kind, expected)
  else checkCustomType(value, kind, expected)
  const decoded = formOf(kind).decode({ ...value, apiVersion: expected, kind: kind.kind }, known)
  const prefix = cannotBeHandled(kind.kind, kind.version)
  if (!decoded.ok) throw badRequest(prefix + decoded.message)
  const repeated = raw.yamlDuplicates ?? []
  const problems = validation === 'Ignore' ? [] : strictDecodingProblems(raw.duplicates, decoded.unknownFields, raw.text).slice(0, mostProblems)
  const refused = repeated.length === 0 ? problems : [yamlErrors(repeated), ...problems]
  if (validation === 'Strict' && refused.length > 0) throw badRequest(`${prefix}strict decoding error: ${refused.join(', ')}`)
  return {
    object: { ...decoded.object, apiVersion: expected, kind: kind.kind },
    warnings: [...(validation === 'Ignore' ? [] : repeated), ...problems, ...roundingWarnings(decoded.object, known)],
  }
}

function checkCustomType(value: JsonObject, kind: BodyKind, expected: string): void {
  const given = stringIn(value, 'apiVersion') || expected
  if (given !== expected) throw badRequest(`the API version in the data (${given}) does not match the expected API version (${expected})`)
  const name = stringIn(value, 'kind') || kind.kind
  if (name !== kind.kind) throw invalid({ group: kind.group, kind: name }, stringIn(value, 'metadata', 'name'), [{ type: 'FieldValueInvalid', field: 'kind', detail: `Invalid value: ${JSON.stringify(name)}: must be ${kind.kind}` }])
}

function checkType(value: JsonObject, kind: BodyKind, expected: string): void {
  const given = typeof value['apiVersion'] === 'string' && value['apiVersion'] !== '' ? value['apiVersion'] : expected
  const name = typeof value['kind'] === 'string' && value['kind'] !== '' ? value['kind'] : kind.kind
  if ((given === expected || kind.others?.includes(given) === true) && name === kind.kind) return
  const version = given.slice(given.indexOf('/') + 1)
  const group = given.includes('/') ? given.slice(0, given.indexOf('/')) : ''
  const refused = cannotBeHandled(name, version, kind.kind)
  if (name !== kind.kind) {
    const internalGroup = (full: string): string => (full === '' ? 'core' : full.split('.')[0] ?? full)
    if (/^[A-Z][A-Za-z]*(List)?$/.test(name) && knownKind(name)) {
      throw badRequest(`${refused}converting (${version}.${name}) to (${internalGroup(kind.group)}.${kind.kind}): unknown conversion`)
    }
    throw badRequest(`${refused}no kind "${name}" is registered for version "${given}" in ${scheme}`)
  }
  if (group !== kind.group) throw badRequest(`the API version in the data (${given}) does not match the expected API version (${expected})`)
  throw badRequest(`${refused}no kind "${name}" is registered for version "${given}" in ${scheme}`)
}

const commonKinds = new Set(['Pod', 'Secret', 'ConfigMap', 'Service', 'Namespace', 'Node', 'Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job',
  'CronJob', 'ServiceAccount', 'Endpoints', 'EndpointSlice', 'Event', 'Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding', 'Lease', 'Scale'])
const knownKind = (name: string): boolean => commonKinds.has(name) || commonKinds.has(name.replace(/List$/, ''))

/** The JSON value of a body. `kind` names the wanted kind in messages. */
export async function readRaw(body: Body, kind: string): Promise<RawBody> {
  const bytes = await body.bytes()
  switch (body.contentType) {
    case '':
    case 'application/json': return parseJson(bytes, kind)
    case 'application/yaml': return parseYaml(bytes, kind)
    case 'application/vnd.kubernetes.protobuf': return { value: parseProtobuf(bytes, kind), duplicates: [], exact: true }
    default: throw unsupportedMediaType(accepted)
  }
}

/** A body that cannot be parsed. Some verbs report the parser's problem in other words. */
export class UnreadableBody extends ApiError {
  readonly format: 'json' | 'yaml' | 'protobuf'
  readonly problem: string
  /** The problem as the reference's decoder reports it. */
  readonly decoderProblem: string

  constructor(kind: string, format: UnreadableBody['format'], problem: string, shown: string) {
    const why = format === 'json' ? `couldn't get version/kind; json parse error: ${problem}` : problem
    super(badRequest(`the object provided is unrecognized (must be of type ${kind}): ${why} (${shown})`).status)
    this.format = format
    this.problem = problem
    this.decoderProblem = why
  }
}

function parseJson(bytes: Uint8Array, kind: string): RawBody {
  const text = new TextDecoder().decode(bytes)
  try {
    const value: Json = JSON.parse(text)
    if (isDeeper(value, nestingMost)) throw new UnreadableBody(kind, 'json', 'exceeded max depth', shownJson(text))
    // Before anything else is done for each of them. A value takes two characters at least.
    if (text.length > 2 * maxObjectParts && excessOf(value, Number.MAX_SAFE_INTEGER, maxObjectParts) !== undefined) throw tooManyValues(maxObjectParts)
    return { value, duplicates: mayRepeatKeys(text, value) ? duplicateFields(text, mostProblems) : [], text, exact: false }
  } catch (error) {
    if (error instanceof ApiError) throw error
    throw new UnreadableBody(kind, 'json', goJsonError(text, error), shownJson(text))
  }
}

/** JSON errors in Go's words, as far as clients meet them. */
export function goJsonError(text: string, error: unknown): string {
  const message = error instanceof Error ? error.message : ''
  if (text.trim() === '' || /end of JSON input|Unterminated|after property (name|value)|Expected property name/i.test(message) && incomplete(text)) return 'unexpected end of JSON input'
  const at = Number(/position (\d+)/.exec(message)?.[1] ?? '0')
  const character = text.charAt(at)
  if (/non-whitespace character after JSON/.test(message)) return `invalid character '${character}' after top-level value`
  return `invalid character '${character}' looking for beginning of value`
}

const incomplete = (text: string): boolean => /[[{,:"]\s*$/.test(text) || (text.match(/[[{]/g) ?? []).length > (text.match(/[\]}]/g) ?? []).length

function shownJson(text: string): string {
  if (text === '') return '<empty>'
  return text.length > 30 ? `${text.slice(0, 30)} ...` : text
}

/** YAML 1.2 with what the reference still reads of 1.1: octal numbers (a file's mode is `0400`), `yes` and `no`, merge keys. */
const schema = CORE_SCHEMA.withTags(mergeTag, boolYaml11Tag, {
  ...intCoreTag, resolve: (source, ...how) => (/^[-+]?0[0-7]+$/.test(source) ? parseInt(source, 8) : intCoreTag.resolve(source, ...how)),
})

/** The library counts the document and the innermost value as well. */
const maxDepth = nestingMost + 2

function parseYaml(bytes: Uint8Array, kind: string): RawBody {
  const text = yamlText(bytes, kind)
  try {
    return { value: boundedJson(load(text, { schema, maxDepth })), duplicates: [], exact: false }
  } catch (error) {
    const yamlDuplicates = repeatedKeys(text, error)
    if (yamlDuplicates.length > 0) return { value: boundedJson(load(text, { schema, json: true, maxDepth })), duplicates: [], exact: false, yamlDuplicates }
    const line = yamlMark(error)?.line ?? 0
    const second = error instanceof YAMLException && error.message.includes('single document') ? text.split('\n').findIndex((one, at) => at > 0 && /^---(\s|$)/.test(one)) : -1
    const reason = error instanceof YamlBomb ? 'yaml: document contains excessive aliasing'
      : second === -1 ? `yaml: line ${line + 1}: did not find expected node content` : `yaml: line ${second + 1}: a second document begins; send one object at a time`
    throw new UnreadableBody(kind, 'yaml', reason, hex(text.slice(0, 30)))
  }
}

/** The text of a YAML file as people save it: UTF-8, or UTF-16 with a mark at its start. A separator at its end begins nothing. */
function yamlText(bytes: Uint8Array, kind: string): string {
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8'
  try {
    return withoutLastSeparator(new TextDecoder(encoding, { fatal: true }).decode(bytes))
  } catch {
    const line = Buffer.from(bytes).toString('latin1').split('\n').findIndex((one) => !isUtf8(Buffer.from(one, 'latin1')))
    throw new UnreadableBody(kind, 'yaml', `yaml: line ${line + 1}: invalid leading UTF-8 octet; save the file as UTF-8`, hex(bytes.subarray(0, 30)))
  }
}

/** Looked for from the end: an expression that tries each space anew would take hours over a body of spaces. */
function withoutLastSeparator(text: string): string {
  const kept = text.trimEnd()
  const line = kept.lastIndexOf('\n') + 1
  return /^---(?:[ \t]*|[ \t]*#.*)$/.test(kept.slice(line)) ? text.slice(0, line) : text
}

class YamlBomb extends Error {
  override readonly name = 'YamlBomb'
}

interface YamlMark {
  readonly line: number
  readonly position: number
}

function yamlMark(error: unknown): YamlMark | undefined {
  const mark = error instanceof YAMLException ? error.mark : undefined
  return mark === undefined ? undefined : { line: mark.line, position: mark.position }
}

/** Repeated keys in the reference's words. The library stops at the first one, so each gets another name in turn. */
function repeatedKeys(text: string, first: unknown): readonly string[] {
  const found: string[] = []
  let [changed, error] = [text, first]
  while (error instanceof YAMLException && error.message.includes('duplicated mapping key') && found.length < mostYamlDuplicates) {
    const { line, position } = yamlMark(error) ?? { line: 0, position: 0 }
    const rest = changed.slice(position)
    const quote = changed.charAt(position - 1)
    const key = quote === '"' || quote === "'" ? rest.slice(0, rest.indexOf(quote)) : /^.*?(?=\s*:(\s|$))/m.exec(rest)?.[0] ?? ''
    found.push(`line ${line + 1}: key ${JSON.stringify(key)} already set in map`)
    changed = `${changed.slice(0, position)}${found.length}~${rest}`
    error = yamlError(changed)
  }
  return found
}

function yamlError(text: string): unknown {
  try {
    load(text, { schema, maxDepth })
    return undefined
  } catch (error) {
    return error
  }
}

/** Repeated keys as one error. */
export const yamlErrors = (repeated: readonly string[]): string => `yaml: unmarshal errors:\n  ${repeated.join('\n  ')}`

/** A value made of JSON's types only, with aliases counted each time they are used. */
function boundedJson(value: unknown): Json {
  let [nodes, characters] = [0, 0]
  const walk = (part: unknown): Json => {
    if (typeof part === 'string') characters += part.length
    if (++nodes > maxYamlNodes || characters > maxYamlText) throw new YamlBomb('too much of it')
    if (part === null || typeof part === 'string' || typeof part === 'boolean' || typeof part === 'number') return part
    if (part instanceof Date) return part.toISOString().replace('.000Z', 'Z')
    if (Array.isArray(part)) return part.map(walk)
    if (typeof part !== 'object') return null
    const object: { [key: string]: Json } = {}
    for (const [key, item] of Object.entries(part)) Object.defineProperty(object, key, { value: walk(item), enumerable: true, configurable: true, writable: true })
    return object
  }
  return walk(value)
}

function parseProtobuf(bytes: Uint8Array, kind: string): JsonObject {
  try {
    return decodeProtobuf(bytes)
  } catch (error) {
    if (error instanceof ProtobufError) throw new UnreadableBody(kind, 'protobuf', error.message, hex(Buffer.from(bytes.subarray(0, 30))))
    throw error
  }
}

const jsonKind = (value: Json): string => (Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value)
const hex = (data: string | Uint8Array): string => Buffer.from(data).toString('hex')
