// One copy in memory of what many objects say of the owners of their fields. Objects that the same program made alike
// name the same fields, and in a Pod these names take more memory than all the rest. Objects that are read are shared
// and frozen anyway. Who owns what is the business of managed-fields.ts.
import { objectsIn, setField, withFields } from './access.ts'
import { isObject, metadataOf, parseStored } from './encoding.ts'
import type { JsonObject } from './json.ts'
import { sharedFieldSets, sharedFieldSetLength } from './limits.ts'

/** By their text. Weak, since many sets name the uid of an owner or the address of a Pod, and never come again. */
const known = new Map<string, WeakRef<JsonObject>>()
const collected = new FinalizationRegistry<string>((text) => {
  if (known.get(text)?.deref() === undefined) known.delete(text)
})
/** The same sets, by themselves. */
const sets = new WeakSet<JsonObject>()

const decoder = new TextDecoder()
/** Quotes within texts are escaped, so this is always the end of a field's name. */
const setBegins = '"fieldsV1":'
/**
 * What follows a set in an entry: its subresource, the next entry, or the end of the list. A wrong guess finds no known
 * set.
 */
const setEnds = /\}(?:,"subresource"|\},\{|\}\])/g

/** What stored bytes say. Field sets that are known by their text are not parsed again. */
export function parseWithKnownOwners(bytes: Uint8Array): JsonObject {
  const text = decoder.decode(bytes)
  const found: JsonObject[] = []
  let rest = ''
  let from = 0
  for (let at = text.indexOf(setBegins); at !== -1; at = text.indexOf(setBegins, from)) {
    const begin = (setEnds.lastIndex = at + setBegins.length)
    const end = (setEnds.exec(text)?.index ?? begin) + 1
    const set = end - begin > sharedFieldSetLength ? undefined : known.get(text.slice(begin, end))?.deref()
    if (set === undefined) return parseStored(text)
    found.push(set)
    rest += `${text.slice(from, begin)}0`
    from = end
  }
  const object = parseStored(rest + text.slice(from))
  if (found.length === 0) return object
  const entries = objectsIn(object, 'metadata', 'managedFields').filter((entry) => entry.fieldsV1 === 0)
  // Some were elsewhere, as in a template.
  if (entries.length !== found.length) return parseStored(text)
  for (const [at, entry] of entries.entries()) setField(entry, 'fieldsV1', found[at])
  return object
}

/** The object with field sets that others have as well; they must not be changed. `seal` is given each that is new. */
export function withSharedOwners(object: JsonObject, seal: (fields: JsonObject) => JsonObject): JsonObject {
  const metadata = metadataOf(object)
  const { managedFields } = metadata
  if (
    !Array.isArray(managedFields) ||
    managedFields.every((entry) => isObject(entry) && isObject(entry.fieldsV1) && sets.has(entry.fieldsV1))
  )
    return object
  const entries = managedFields.map((entry) =>
    isObject(entry) && isObject(entry.fieldsV1) ? withFields(entry, { fieldsV1: shared(entry.fieldsV1, seal) }) : entry,
  )
  return withFields(object, { metadata: withFields(metadata, { managedFields: entries }) })
}

function forgetAll(): void {
  for (const reference of known.values()) collected.unregister(reference)
  known.clear()
}

function shared(fields: JsonObject, seal: (fields: JsonObject) => JsonObject): JsonObject {
  const text = JSON.stringify(fields)
  const found = known.get(text)?.deref()
  if (found !== undefined) return found
  const sealed = seal(fields)
  if (text.length > sharedFieldSetLength) return sealed
  if (known.size >= sharedFieldSets) forgetAll()
  const reference = new WeakRef(sealed)
  known.set(text, reference)
  collected.register(sealed, text, reference)
  sets.add(sealed)
  return sealed
}
