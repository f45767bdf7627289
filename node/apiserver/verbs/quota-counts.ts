// What the objects of a kind in a namespace use of its quotas, on this peer's copy as it is now. Where they are many,
// the last count is kept and corrected by the changes since, so a write costs the same beside 100 objects as beside
// 10,000.
import { addCount, countsWithoutAmounts, type Footprint, Footprints, hasAmounts } from '../../objects/footprints.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { quotaFollowsFrom } from '../limits.ts'
import type { Storage } from '../storage.ts'

interface Tally {
  readonly revision: number
  readonly counts: Map<Footprint, number>
}

const footprints = new Footprints<StoredValue>()
/** By the prefix of the objects. */
const talliesByStore = new WeakMap<StateReader, Map<string, Tally>>()

/** How many of the objects have each footprint. The answer holds until the state changes. */
export function quotaCounts(
  storage: Storage,
  definition: ResourceDefinition,
  namespace: string,
): ReadonlyMap<Footprint, number> {
  const { store } = storage
  const { group, resource } = definition
  const prefix = storage.prefix(definition, namespace)
  const size = store.count(prefix)
  if (!hasAmounts(group, resource)) return countsWithoutAmounts(group, resource, size)
  const read = (stored: StoredValue): JsonObject => storage.decodeOnce(definition, stored)
  const countAll = (): Map<Footprint, number> => footprints.count(group, resource, store.range(prefix).items, read)
  if (size < quotaFollowsFrom) return countAll()
  const tallies = talliesOf(store)
  const last = tallies.get(prefix)
  const counts =
    last === undefined
      ? countAll()
      : corrected(last, store, prefix, (stored) => footprints.of(group, resource, stored, read))
  tallies.set(prefix, { revision: store.revision(), counts })
  return counts
}

/** Those to which history still reaches back. */
function talliesOf(store: StateReader): Map<string, Tally> {
  const tallies = talliesByStore.getOrInsertComputed(store, () => new Map<string, Tally>())
  for (const [prefix, { revision }] of tallies) if (revision < store.oldestRevision()) tallies.delete(prefix)
  return tallies
}

/** Of an object that has changed several times, only the first and the last version are looked at. */
function corrected(
  { revision, counts }: Tally,
  store: StateReader,
  prefix: string,
  footprintOf: (stored: StoredValue) => Footprint,
): Map<Footprint, number> {
  const seen = new Set<string>()
  for (const event of store.changes(prefix, revision)) {
    const { key } = event.kind === 'put' ? event.value : event.previous
    if (seen.has(key)) continue
    seen.add(key)
    const now = store.get(key)
    if (now !== undefined) addCount(counts, footprintOf(now), 1)
    if (event.previous !== undefined) addCount(counts, footprintOf(event.previous), -1)
  }
  return counts
}
