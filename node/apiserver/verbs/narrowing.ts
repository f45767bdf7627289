// Which rows of the store a selector can mean: those of one name, Node or label. Every machine lists and watches its
// own Node and Pods, and none of them is to pay for those of the others. The selector itself still decides, for an
// index may find too much.
import { exactValue, type FieldRequirement } from '../../objects/selector.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { Narrowing, RowIndex } from '../../store/types.ts'
import { watchedLabelsKept } from '../limits.ts'
import { onNode } from '../node-index.ts'
import type { Storage } from '../storage.ts'
import { textsNamed } from '../stored-texts.ts'
import type { Selection } from './list-options.ts'

/** Where to look for what a selector means. */
export interface Place {
  readonly prefix: string
  readonly only: Narrowing | undefined
}

/** For watches only, which build nothing. A read finds a name by its key. */
const names: RowIndex = { prefix: '', valuesOf: ({ key }) => [key.slice(key.lastIndexOf('/') + 1)] }

/** Defaults and conversions may show what is not stored, and a text with escapes is not found in stored bytes. */
function byNode(
  storage: Storage,
  definition: ResourceDefinition,
  fields: readonly FieldRequirement[],
): Narrowing | undefined {
  const node = definition.storedAs === undefined ? exactValue(fields, 'spec.nodeName') : undefined
  return node !== undefined && /^[\w.-]+$/.test(node) ? onNode(storage, definition, node) : undefined
}

/** For watches only, by the label's key. */
const labelIndexes = new Map<string, RowIndex>()

/**
 * Machines watch the Pods that their network policies mean. Other kinds may be stored otherwise than they are shown, as
 * Secrets are.
 */
function byLabel({ group, resource }: ResourceDefinition, { labels }: Selection): Narrowing | undefined {
  const label =
    group === '' && resource === 'pods'
      ? labels.find(({ operator, values }) => operator === 'In' && values.length === 1)
      : undefined
  const value = label?.values[0]
  if (label === undefined || value === undefined) return undefined
  const textsIn = textsNamed(label.key)
  const index = labelIndexes.get(label.key) ?? { prefix: '', valuesOf: (row) => textsIn(row.value) }
  if (labelIndexes.size >= watchedLabelsKept) labelIndexes.clear()
  labelIndexes.set(label.key, index)
  return { index, value }
}

/** The name that is selected, as it stands in keys. */
function nameIn(fields: readonly FieldRequirement[]): string | undefined {
  const name = exactValue(fields, 'metadata.name')
  return name === undefined ? undefined : encodeURIComponent(name.toWellFormed())
}

/** Where a list finds all that is selected. */
export function placeToRead(
  storage: Storage,
  definition: ResourceDefinition,
  namespace: string,
  { fields }: Selection,
): Place {
  const prefix = storage.prefix(definition, namespace)
  const name = namespace !== '' || !definition.namespaced ? nameIn(fields) : undefined
  return name === undefined
    ? { prefix, only: byNode(storage, definition, fields) }
    : { prefix: prefix + name, only: undefined }
}

/** Where a watch hears of all that is selected. */
export function placeToWatch(
  storage: Storage,
  definition: ResourceDefinition,
  namespace: string,
  selection: Selection,
): Place {
  const name = nameIn(selection.fields)
  const only =
    name === undefined
      ? (byNode(storage, definition, selection.fields) ?? byLabel(definition, selection))
      : { index: names, value: name }
  return { prefix: storage.prefix(definition, namespace), only }
}
