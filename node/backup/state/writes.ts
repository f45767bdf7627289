// An object that is restored as writes and their conditions. Beside the object itself these are its unique values: a
// Service gets the addresses and ports that it had, unless others have them by now.
import { randomUUID } from 'node:crypto'
import type { Condition, Write } from '../../../protocol/message/transaction.ts'
import { allocationChanges, allocationKey } from '../../apiserver/verbs/committing.ts'
import type { ObjectRanges } from '../../base/cluster-network.ts'
import type { Candidate } from '../restoring/order.ts'
import { placeOf } from '../restoring/staying.ts'
import type { Put } from '../restoring/types.ts'
import { mapField, mapItems, withFields } from '../../objects/access.ts'
import { encodeObject } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { allocationRefused } from '../../resources/errors.ts'
import { resources } from '../../resources/registry.ts'
import type { ResourceDefinition, StoredObjects, StrategyContext } from '../../resources/types.ts'
import type { StateReader } from '../../store/types.ts'

/** What goes into one transaction together. */
export interface Prepared {
  readonly candidate: Candidate
  readonly conditions: readonly Condition[]
  readonly writes: readonly Write[]
  /** Keys of its objects. */
  readonly keys: ReadonlySet<string>
  readonly sizeBytes: number
}

export interface World {
  readonly state: StateReader
  readonly now: (key: string) => JsonObject | undefined
  readonly nowMs: number
  /** The cluster's; `earlierNetwork` when absent. */
  readonly ranges?: ObjectRanges | undefined
  /**
   * Whether the same transaction writes this key for another object: no condition would tell that both have drawn one
   * value.
   */
  readonly isPending?: (key: string) => boolean
  readonly note: (text: string) => void
}

/** Where a namespace lies; none has an empty name. */
export const namespaceKey = (name: string): string => `/registry/core/namespaces/${encodeURIComponent(name)}`

/** Kinds that have unique values, by their resources. */
const unique = new Map(
  resources.flatMap((one) => (one.allocate === undefined ? [] : [[`${one.group || 'core'}/${one.resource}`, one]])),
)

/** Prepares an object with what is written beside it. Throws `allocationExhausted`. */
export function prepare(candidate: Candidate, puts: readonly Put[], world: World): Prepared {
  const conditions: Condition[] = []
  const writes: Write[] = []
  const { namespace } = candidate.place
  if (namespace !== '') conditions.push({ kind: 'present', key: namespaceKey(namespace), live: true })
  for (const { key, object } of puts) {
    const stored = world.state.get(key)
    conditions.push(stored === undefined ? { kind: 'absent', key } : { kind: 'version', key, version: stored.revision })
    const definition = unique.get(placeOf(key).resource)
    const now = definition === undefined ? undefined : world.now(key)
    const complete = definition === undefined ? object : allocated(definition, object, now, world, candidate)
    writes.push({ kind: 'put', key, value: encodeObject(complete), terminating: false })
    if (definition === undefined) continue
    const taken = allocationChanges(definition, key, now, complete, () => 'again')
    conditions.push(...taken.guards.map((guard) => guard.condition))
    writes.push(...taken.writes)
  }
  const sizeBytes = writes.reduce((sum, write) => sum + (write.kind === 'put' ? write.value.length : 0), 0)
  return { candidate, conditions, writes, keys: new Set(puts.map(({ key }) => key)), sizeBytes }
}

/** With the unique values that it had, or others where these are taken. */
function allocated(
  definition: ResourceDefinition,
  object: JsonObject,
  now: JsonObject | undefined,
  world: World,
  { place }: Candidate,
): JsonObject {
  const { state, nowMs, note, ranges, isPending = () => false } = world
  const isTaken = (key: string): boolean => state.get(key) !== undefined || isPending(key)
  const context: StrategyContext = {
    nowMs,
    operation: now === undefined ? 'create' : 'update',
    subresource: '',
    random: { uid: () => randomUUID(), suffix: () => '' },
    ranges,
    stored: storedIn(world),
  }
  const allocate = (wanted: JsonObject): JsonObject =>
    definition.allocate?.(wanted, now, (key) => isTaken(allocationKey(key)), context) ?? wanted
  try {
    return allocate(object)
  } catch (error) {
    if (!allocationRefused.is(error)) throw error
    note(`${place.resource} ${place.namespace}/${place.name} gets another address or port, since others have its own`)
    return allocate(withoutOwn(object))
  }
}

const storedIn = ({ state, now }: World): StoredObjects => ({
  find: (group, resource, name) => now(`/registry/${group}/${resource}/${encodeURIComponent(name)}`),
  all: (group, resource) =>
    state
      .range(`/registry/${group}/${resource}/`)
      .items.map(({ key }) => now(key))
      .filter((object) => object !== undefined),
})

const withoutOwn = (service: JsonObject): JsonObject =>
  mapField(service, 'spec', (spec) =>
    mapItems(
      withFields(spec, { clusterIP: undefined, clusterIPs: undefined, healthCheckNodePort: undefined }),
      'ports',
      (port) => withFields(port, { nodePort: undefined }),
    ),
  )
