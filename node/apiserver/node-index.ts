// The store's indexes of objects by the Nodes that they name, for selectors and for the rights of nodes alike.
import type { ResourceDefinition } from '../resources/types.ts'
import type { Narrowing, RowIndex } from '../store/types.ts'
import type { Storage } from './storage.ts'
import { textsNamed } from './stored-texts.ts'

const nodeNamesIn = textsNamed('nodeName')
/** By the prefix of the kind: only Pods and slices of devices can be selected so. */
const nodeIndexes = new Map<string, RowIndex>()

/** The objects of a kind that name this Node anywhere. */
export function onNode(storage: Storage, definition: ResourceDefinition, node: string): Narrowing {
  const prefix = storage.prefix(definition, '')
  const index = nodeIndexes.getOrInsertComputed(prefix, () => ({ prefix, valuesOf: ({ value }) => nodeNamesIn(value) }))
  return { index, value: node }
}
