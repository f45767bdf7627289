// JSON patch, RFC 6902, with the habits of the reference server: replacing a missing key adds it, negative indexes count
// from the end, a test of a missing key against null holds. The package on the shelf is stricter, so this is our own.
import { isEqual } from '../access.ts'
import { isObject } from '../encoding.ts'
import { jsonPatchCopiedBytesMost, jsonPatchMovesMost, jsonPatchOperationsMost, nestingMost } from '../limits.ts'
import { isDeeper } from '../extent.ts'
import { badPatch, unfittingPatch } from './outcome.ts'
import type { Json, JsonObject } from '../json.ts'
import type { PatchOutcome } from './outcome.ts'

type Mutable = { [key: string]: Json }

interface Place {
  readonly parent: Mutable | Json[]
  readonly key: string
}

/** Why an operation does not fit; caught below, never seen outside. */
class Unfitting extends Error {}

/** The place of a `test` is there, and has another value. */
class TestFailed extends Unfitting {}

/** What one patch may still do: a short one can ask for far more than it is long. */
interface Allowance {
  copiedBytes: number
  moves: number
}

const encoder = new TextEncoder()

/** Applies the operations in order, all or none. */
export function applyJsonPatch(object: JsonObject, patch: Json): PatchOutcome {
  if (!Array.isArray(patch)) return badPatch(`error decoding patch: json: cannot unmarshal ${isObject(patch) ? 'object' : typeof patch} into Go value of type []handlers.jsonPatchOp`)
  if (patch.length > jsonPatchOperationsMost) {
    return { ok: false, code: 413, reason: 'RequestEntityTooLarge', message: `The allowed maximum operations in a JSON patch is ${jsonPatchOperationsMost}, got ${patch.length}` }
  }
  let document: Json = structuredClone(object)
  const left: Allowance = { copiedBytes: jsonPatchCopiedBytesMost, moves: jsonPatchMovesMost }
  for (const [at, operation] of patch.entries()) {
    try {
      document = applyOperation(document, operation, left)
    } catch (error) {
      if (error instanceof Unfitting) return { ...unfittingPatch, operation: { at, isFailedTest: error instanceof TestFailed } }
      throw error
    }
  }
  return isObject(document) && !isDeeper(document, nestingMost) ? { ok: true, object: document } : unfittingPatch
}

const refuse = (): never => {
  throw new Unfitting()
}

function applyOperation(document: Json, operation: Json, left: Allowance): Json {
  if (!isObject(operation) || typeof operation.path !== 'string') return refuse()
  const { path, value = null } = operation
  if (path === '' && (operation.op === 'replace' || operation.op === 'add')) return structuredClone(value)
  const place = findPlace(document, path)
  switch (operation.op) {
    case 'add': put(place, structuredClone(value), true, left); break
    case 'replace': put(place, structuredClone(value), false, left); break
    case 'remove': take(place, left); break
    case 'test': if (!isEqual(read(place) ?? null, value)) throw new TestFailed(); break
    case 'copy': put(place, copyOf(present(findPlace(document, textOf(operation.from))), left), true, left); break
    case 'move': {
      const moved = take(findPlace(document, textOf(operation.from)), left)
      put(findPlace(document, path), moved, true, left)
      break
    }
    default: refuse()
  }
  return document
}

const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : refuse())
const unescape = (part: string): string => part.replaceAll('~1', '/').replaceAll('~0', '~')

function findPlace(document: Json, path: string): Place {
  // Whatever stands before the first slash is ignored, as the reference does.
  const parts = path.split('/').slice(1).map(unescape)
  const key = parts.pop()
  if (key === undefined) return refuse()
  let parent: Json | undefined = document
  for (const part of parts) parent = Array.isArray(parent) ? parent[indexIn(parent, part, parent.length - 1)] : isObject(parent) && Object.hasOwn(parent, part) ? parent[part] : undefined
  if (Array.isArray(parent)) return { parent, key }
  return isMutable(parent) ? { parent, key } : refuse()
}

/** The clone that is being patched is ours to change. */
const isMutable = (value: Json | undefined): value is Mutable => isObject(value)

function indexIn(list: readonly Json[], key: string, most: number): number {
  if (!/^-?\d+$/.test(key)) return refuse()
  const index = Number(key) < 0 ? Number(key) + list.length : Number(key)
  return index < 0 || index > most ? refuse() : index
}

function read({ parent, key }: Place): Json | undefined {
  if (Array.isArray(parent)) return parent[indexIn(parent, key, parent.length - 1)]
  return Object.hasOwn(parent, key) ? parent[key] : undefined
}

const present = (place: Place): Json => read(place) ?? refuse()

function copyOf(value: Json, left: Allowance): Json {
  // Moves can lay values into each other without end, and what walks through them must come back.
  if (isDeeper(value, nestingMost)) return refuse()
  left.copiedBytes -= encoder.encode(JSON.stringify(value)).length
  return left.copiedBytes < 0 ? refuse() : structuredClone(value)
}

/** An item that comes or goes moves all behind it. */
function spend(left: Allowance, moves: number): void {
  left.moves -= moves
  if (left.moves < 0) refuse()
}

function put({ parent, key }: Place, value: Json, isNew: boolean, left: Allowance): void {
  if (!Array.isArray(parent)) {
    Object.defineProperty(parent, key, { value, enumerable: true, configurable: true, writable: true })
  } else if (isNew) {
    const at = key === '-' ? parent.length : indexIn(parent, key, parent.length)
    spend(left, parent.length - at)
    parent.splice(at, 0, value)
  } else {
    parent[indexIn(parent, key, parent.length - 1)] = value
  }
}

function take({ parent, key }: Place, left: Allowance): Json {
  if (Array.isArray(parent)) {
    const at = indexIn(parent, key, parent.length - 1)
    spend(left, parent.length - at)
    return parent.splice(at, 1)[0] ?? null
  }
  if (!Object.hasOwn(parent, key)) return refuse()
  const value = parent[key] ?? null
  delete parent[key]
  return value
}
