// Turns the changes of a shape into requests: which verbs each change is sent with, and what their bodies are. All are
// dry runs. Pure.
import { createHash } from 'node:crypto'
import { protobufType } from '../../node/apiserver/bodies/negotiate.ts'
import { ProtobufError } from '../../node/apiserver/bodies/protobuf.ts'
import { encodeProtobuf } from '../../node/apiserver/bodies/protobuf-encoding.ts'
import { isEqual, objectIn, withFields } from '../../node/objects/access.ts'
import { isObject } from '../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import { changed, pathText, valueAt } from './changes.ts'
import type { Change, Path } from './changes.ts'
import type { ServedKind } from './schema.ts'
import type { Request } from './server.ts'
import type { Shape } from './shapes.ts'

const patchVerbs = ['json', 'merge', 'strategic', 'apply'] as const

/** `apply-new` is an apply that creates. */
export type Verb = 'create' | 'apply-new' | 'update' | (typeof patchVerbs)[number]

/** One request to both servers. */
export interface Case {
  readonly shape: Shape
  readonly verb: Verb
  readonly subresource: string
  readonly change: Change
  /** `Pod/plain update/status status.phase = "Failed"`. */
  readonly id: string
}

/** A number that the text decides. */
export const hashOf = (text: string): number => createHash('sha1').update(text).digest().readUInt32BE()

/** Whether the case is sent while the shape is stored. */
export const needsStored = ({ verb, shape }: Case): boolean =>
  shape.subresource === '' && verb !== 'create' && verb !== 'apply-new'

/** The fields that a subresource is for. */
const fieldsOfSubresources = new Map([
  ['status', /^status/],
  ['approval', /^status/],
  ['finalize', /^spec/],
  ['resize', /^spec\.(resources|(initC|c)ontainers\[\d+\]\.res)/],
  ['ephemeralcontainers', /^spec\.ephemeralContainers/],
])

/** One in so many changes is also sent where it should have no effect, or by an apply that creates. */
const strayOneIn = 16

function verbsOf(shape: Shape, kind: ServedKind, change: Change): readonly (readonly [Verb, string])[] {
  const path = pathText(change.path)
  const hash = hashOf(`${shape.kind} ${shape.name} ${path} ${change.label}`)
  const isStray = path === '' || hash % strayOneIn === 0
  const patches = path === '' ? patchVerbs : [patchVerbs[(hash >>> 8) % patchVerbs.length] ?? 'json']
  const changing = (subresource: string): readonly (readonly [Verb, string])[] =>
    ['update' as const, ...(change.isBasic ? patches : [])].map((verb) => [verb, subresource])
  if (shape.subresource !== '')
    return shape.kind === 'Scale' ? changing(shape.subresource) : [['create', shape.subresource]]
  if (!kind.verbs.includes('update')) return [['create', '']]
  const isOfStatus = path.startsWith('status') && kind.subresources.includes('status')
  const throughSubresources = kind.subresources.flatMap((subresource) => {
    const isFor = fieldsOfSubresources.get(subresource)?.test(path) === true
    return isFor || (isStray && change.isBasic) ? changing(subresource) : []
  })
  if (isOfStatus && !isStray) return throughSubresources
  return [
    ['create', ''],
    ...(isStray ? [['apply-new', ''] as const] : []),
    ...(change.isBasic ? changing('') : []),
    ...throughSubresources,
  ]
}

/** The cases of a shape. */
export function casesOf(shape: Shape, kind: ServedKind, changes: readonly Change[]): readonly Case[] {
  return changes.flatMap((change) =>
    verbsOf(shape, kind, change).map(([verb, subresource]) => {
      const door = subresource === '' ? verb : `${verb}/${subresource}`
      const what = change.path.length === 0 ? change.label : `${pathText(change.path)} = ${change.label}`
      return { shape, verb, subresource, change, id: `${shape.kind}/${shape.name} ${door} ${what}` }
    }),
  )
}

/** Ends the id of a case that is sent as protobuf. */
export const protobufMark = ' (protobuf)'

/** One in so many creates and updates is also sent as protobuf, and so is every unchanged shape. */
const protobufOneIn = 4

/** The same case as protobuf, if it is drawn and protobuf can express it: there, no value has a wrong type. */
export function asProtobuf(one: Case): readonly Case[] {
  if (one.verb !== 'create' && one.verb !== 'update') return []
  if (one.change.path.length > 0 && hashOf(one.id) % protobufOneIn !== 0) return []
  try {
    encodeProtobuf(changed(one.shape.object, one.change))
  } catch (error) {
    if (error instanceof ProtobufError) return []
    throw error
  }
  return [{ ...one, id: one.id + protobufMark }]
}

/** What makes `after` of `before` as a merge patch; as a strategic one it merges lists too. */
function mergePatch(before: Json | undefined, after: Json | undefined): Json {
  if (!isObject(before) || !isObject(after)) return after ?? null
  const names = Object.keys({ ...before, ...after }).filter((name) => !isEqual(before[name], after[name]))
  return Object.fromEntries(names.map((name) => [name, mergePatch(before[name], after[name])]))
}

function jsonPatch(before: JsonObject, after: JsonObject, path: Path): Json {
  if (path.length === 0) return []
  const firstLacking = path.findIndex((_, at) => valueAt(before, path.slice(0, at + 1)) === undefined)
  const target = firstLacking < 0 ? path : path.slice(0, firstLacking + 1)
  const pointer = target.map((step) => `/${String(step).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('')
  const value = valueAt(after, target)
  if (value === undefined) return [{ op: 'remove', path: pointer }]
  return [{ op: firstLacking < 0 ? 'replace' : 'add', path: pointer, value }]
}

/** Where a shape lives on one server. */
export interface Target {
  readonly collection: string
  /** The shape in the version that this server has. */
  readonly object: JsonObject
  /** As this server has stored it; the shape itself before that. */
  readonly stored: JsonObject
}

/** The request of a case. Updates and patches start from the stored object, an apply from the shape. */
export function requestOf(
  { shape, verb, subresource, change, id }: Case,
  { collection, object, stored }: Target,
): Request {
  const own = `${collection}/${shape.name}${subresource === '' ? '' : `/${subresource}`}`
  const path = `${verb === 'create' && subresource === '' ? collection : own}?dryRun=All`
  const patch = (type: string, body: Json, query = ''): Request => ({
    method: 'PATCH',
    path: path + query,
    contentType: `application/${type}`,
    body,
  })
  const after = changed(stored, change)
  // Every other apply takes fields from their owners.
  const isForced = hashOf(id) % 2 === 0
  const contentType = id.endsWith(protobufMark) ? protobufType : undefined
  switch (verb) {
    case 'create':
      return { method: 'POST', path, contentType, body: changed(object, change) }
    case 'update': {
      const isUnconditional = change.path.length === 0
      return {
        method: 'PUT',
        path,
        contentType,
        body: isUnconditional
          ? withFields(after, { metadata: { ...objectIn(after, 'metadata'), resourceVersion: undefined } })
          : after,
      }
    }
    case 'json':
      return patch('json-patch+json', jsonPatch(stored, after, change.path))
    case 'merge':
      return patch('merge-patch+json', mergePatch(stored, after))
    case 'strategic':
      return patch('strategic-merge-patch+json', mergePatch(stored, after))
    case 'apply':
    case 'apply-new':
      return patch('apply-patch+yaml', changed(object, change), `&fieldManager=applier&force=${isForced}`)
  }
}
