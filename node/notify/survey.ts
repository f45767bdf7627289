// Runs the checks of `shoal why` on this peer's own copy of the state. It keeps no objects: it borrows those that the
// controllers hold, and decodes the few others. It works in short steps, and not at all while nothing changes.
import { objectPrefix } from '../../protocol/state/rows.ts'
import type { Clock } from '../base/clock.ts'
import { isolated } from '../base/exceptions.ts'
import type { SharedObjects } from '../client/shared-objects.ts'
import { stringIn } from '../objects/access.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import { isPodReady } from '../objects/pods/lifecycle.ts'
import { controllerOf } from '../objects/pods/owners.ts'
import { afterLongTurn } from '../platform/turn.ts'
import type { StateReader, StoredValue } from '../store/types.ts'
import { groupOf, type Item, type Kind, kinds } from '../why/kinds.ts'
import { type Query, type Source, World } from '../why/world.ts'
import { distinct, type Sighting } from './model/problem.ts'
import { clusterChecks, sightingsOf } from './model/root-causes.ts'

/** What a survey reads. */
export interface SurveyDeps {
  /** With Secrets decrypted. */
  readonly store: StateReader
  readonly objects: Pick<SharedObjects, 'find'>
  readonly clock: Clock
}

/** A healthy cluster in which nothing changes is checked this often, for what becomes overdue or expires. */
const idleSurveyMs = 5 * 60_000
/** The pause after a survey is this many times as long as the survey, up to a limit. */
const pause = { factor: 100, maxMs: 50_000 } as const
/** Looking through more changes than this, counted once for each key that was read, would stall the daemon. */
const maxComparisons = 250_000
/** Each Pod without an owner is a problem of its own. Further ones that are not Ready are left out. */
const maxUnreadyBarePods = 500

const isUnreadyBarePod = (pod: Pod): boolean =>
  controllerOf(pod.metadata) === undefined && pod.status?.phase !== 'Succeeded' && !isPodReady(pod)

const prefixOf = (kind: Kind): string => `${objectPrefix}${groupOf(kind) || 'core'}/${kind.resource}/`
const bytesOf = ({ value }: StoredValue): Buffer => Buffer.from(value.buffer, value.byteOffset, value.byteLength)
const keyOf = ({ kind, namespace, name = '' }: Query): string =>
  `${prefixOf(kind)}${namespace === '' ? '' : `${namespace}/`}${name}`

/** The objects of one survey. Explanations select by one field, or by the presence of one label. */
class StoredObjects implements Source {
  /** The keys and prefixes that were read. */
  readonly keys = new Set<string>()
  readonly #deps: SurveyDeps
  readonly #lists = new Map<string, readonly Item[]>()

  constructor(deps: SurveyDeps) {
    this.#deps = deps
  }

  /** Reads all objects of a kind in steps, ahead of the checks, which cannot pause. */
  async preload(kind: Kind): Promise<void> {
    const items: Item[] = []
    let barePods = 0
    for (const [index, row] of this.#rows({ kind, namespace: '' }).entries()) {
      const item = this.#objectOf(kind, row)
      const isCounted = kind === kinds.pods && isUnreadyBarePod(item)
      if (!isCounted || ++barePods <= maxUnreadyBarePods) items.push(item)
      if (index % 100 === 0) await afterLongTurn()
    }
    this.#lists.set(prefixOf(kind), items)
  }

  read(query: Query): readonly Item[] | undefined {
    const { kind, namespace, fields, labels } = query
    // Listing them would decrypt all. Explanations then ask for the few that they need.
    if (kind === kinds.secrets && namespace === '') return undefined
    const id = [keyOf(query), fields, labels].join(' ').trim()
    if (query.name === '') return []
    return this.#lists.getOrInsertComputed(id, () => this.#select(query))
  }

  kindOf(): undefined {
    return undefined
  }

  #rows(query: Query): readonly StoredValue[] {
    const { store } = this.#deps
    const key = keyOf(query)
    this.keys.add(key)
    return query.name === undefined ? store.range(key).items : [store.get(key) ?? []].flat()
  }

  #select(query: Query): readonly Item[] {
    const { kind, fields, labels } = query
    const rows = this.#rows(query)
    if (fields === undefined && labels === undefined) return rows.map((row) => this.#objectOf(kind, row))
    const [path = '', value = ''] = fields?.split('=') ?? []
    // Most events are ruled out without decoding them.
    const needle = Buffer.from(JSON.stringify(labels ?? value))
    const hasField = (object: JsonObject): boolean => stringIn(object, ...path.split('.')) === value
    return rows
      .filter((row) => bytesOf(row).includes(needle))
      .map((row): Item & JsonObject => JSON.parse(bytesOf(row).toString()))
      .filter((item) => (labels === undefined ? hasField(item) : item.metadata.labels?.[labels] !== undefined))
  }

  #objectOf(kind: Kind, row: StoredValue): Item {
    const type = `${kind.root.replace(/^\/apis?\//, '')}/${kind.resource}`
    const cached = this.#deps.objects.find(type, row.key.slice(prefixOf(kind).length), String(row.revision))
    return cached ?? JSON.parse(bytesOf(row).toString())
  }
}

/** All namespaces, for one look. Each kind is read when it is first needed. */
export const storedWorld = (deps: SurveyDeps): World => new World(new StoredObjects(deps), deps.clock.wallMs(), [''])

/** Whether the cluster has an object that may serve a site. */
export const hasSites = ({ store }: SurveyDeps): boolean =>
  [kinds.ingresses, kinds.httpRoutes].some((kind) => store.range(prefixOf(kind), { limit: 1 }).items.length > 0)

/** What is kept of the last survey. Times are by the boot clock. */
interface Outcome {
  readonly sightings: readonly Sighting[]
  readonly keys: readonly string[]
  readonly revision: number
  readonly endMs: number
  readonly tookMs: number
}

async function runSurvey(deps: SurveyDeps): Promise<Outcome> {
  const { store, clock } = deps
  const startMs = clock.bootMs()
  const revision = store.revision()
  const source = new StoredObjects(deps)
  for (const kind of [kinds.pods, kinds.slices, kinds.services, kinds.deployments]) await source.preload(kind)
  const world = new World(source, clock.wallMs(), [''])
  const found: (readonly Sighting[])[] = []
  for (const check of clusterChecks(world)) {
    found.push(isolated({ loop: 'notifications' }, () => check().flatMap((one) => sightingsOf(one, world)), []))
    await afterLongTurn()
  }
  const endMs = clock.bootMs()
  return { sightings: distinct(found.flat()), keys: [...source.keys], revision, endMs, tookMs: endMs - startMs }
}

function isCurrent({ sightings, keys, revision, endMs, tookMs }: Outcome, { store, clock }: SurveyDeps): boolean {
  const ageMs = clock.bootMs() - endMs
  if (ageMs < Math.min(pause.maxMs, pause.factor * tookMs)) return true
  if (sightings.length > 0 || ageMs >= idleSurveyMs || revision < store.oldestRevision()) return false
  if ((store.revision() - revision) * keys.length > maxComparisons) return false
  return keys.every((key) => store.changes(key, revision).length === 0)
}

/** Makes the function that finds the problems of all objects. Its calls must not overlap. */
export function surveyor(deps: SurveyDeps): () => Promise<readonly Sighting[]> {
  let last: Outcome | undefined
  return async () => {
    if (last === undefined || !isCurrent(last, deps)) last = await runSurvey(deps)
    return last.sightings
  }
}
