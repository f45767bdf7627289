// The state for a list or watch that asks for outlines (outlines.ts). The outline of a stored object is made once for
// all who ask, and a machine sees its own Node whole. Where nobody asks, nothing is made.
import { outlinesParameter } from '../../client/remote/outlines.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import { shownState } from '../../store/shown-state.ts'
import type { StoredValue } from '../../store/types.ts'
import type { Call } from '../call.ts'
import type { Rest } from '../rest.ts'
import { nodesPlace, type Outliner, outlinerAt } from './outlines.ts'

const known = new WeakMap<StoredValue, StoredValue>()

function outlineOf(stored: StoredValue, outliner: Outliner): StoredValue {
  const found = known.get(stored)
  if (found !== undefined) return found
  const made = { ...stored, value: Buffer.from(JSON.stringify(outliner(new TextDecoder().decode(stored.value)))) }
  known.set(stored, made)
  return made
}

/**
 * What the verbs work with for a call of this Node's machine, or of somebody else: `rest` itself, unless it reads
 * outlines.
 */
export function outlinedFor(
  call: Pick<Call, 'method' | 'query'>,
  node: string | undefined,
  definition: ResourceDefinition,
  rest: Rest,
): Rest {
  if (call.method !== 'GET' || call.query.get(outlinesParameter) !== 'true') return rest
  const place = rest.storage.prefix(definition, '')
  const outliner = outlinerAt(place)
  if (outliner === undefined) return rest
  const ownKey = node === undefined ? undefined : `${nodesPlace}${encodeURIComponent(node)}`
  const state = shownState(rest.storage.store, {
    touches: (prefix) => prefix.startsWith(place),
    see: (stored) => (stored.key === ownKey || !stored.key.startsWith(place) ? stored : outlineOf(stored, outliner)),
    hides: true,
  })
  return { ...rest, storage: rest.storage.showing(state) }
}
