// The cluster as an explanation sees it. Explanations ask for objects as they go and never wait: a source answers what
// it has, notes what it lacks, fetches that, and has the explanation made again. So which objects matter is decided
// once, for the command and the dashboard. What the user may not read is `hidden`, and every explanation does without
// it. Pure.
import { compareTexts } from '../../protocol/base/text-order.ts'
import { trialNamespace } from '../backup/model/report.ts'
import type { Event, Pod, Secret } from '../objects/generated/core-v1.ts'
import { kinds } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'

/** Some objects of a kind. */
export interface Query {
  readonly kind: Kind
  /** Empty for all namespaces, and for kinds that are in none. */
  readonly namespace: string
  /** Only the one of this name. */
  readonly name?: string
  /** A field selector. */
  readonly fields?: string
  /** A label selector. */
  readonly labels?: string
}

export interface Source {
  /** The objects; undefined if the user may not read them, or they have not arrived. */
  readonly read: (query: Query) => readonly Item[] | undefined
  /** The kind of a resource such as `deployments.apps`; undefined if there is none, or that is not known yet. */
  readonly kindOf: (resource: string) => Kind | undefined
}

/** An object, or why there is none. */
export type Found<T> = T | 'missing' | 'hidden'

/** The object of a search that found one. */
export const ifThere = <T extends Item>(found: Found<T>): T | undefined =>
  typeof found === 'string' ? undefined : found

/** The objects by a key of theirs; of several keys, by the rarest. Lists do not change, so each is sorted once. */
function grouping<T extends Item>(
  keysOf: (item: T) => readonly string[],
): <Own extends T>(items: readonly Own[], ...keys: readonly string[]) => readonly Own[] {
  const known = new WeakMap<readonly T[], ReadonlyMap<string, readonly number[]>>()
  const positionsIn = (items: readonly T[]): ReadonlyMap<string, readonly number[]> => {
    const groups = new Map<string, number[]>()
    for (const [at, item] of items.entries()) {
      for (const key of keysOf(item)) {
        const group = groups.get(key)
        if (group === undefined) groups.set(key, [at])
        else group.push(at)
      }
    }
    known.set(items, groups)
    return groups
  }
  return (items, ...keys) => {
    const groups = known.get(items) ?? positionsIn(items)
    const [smallest = []] = keys.map((key) => groups.get(key) ?? []).sort((a, b) => a.length - b.length)
    return smallest.map((at) => items[at]).filter((item) => item !== undefined)
  }
}

const byNamespace = grouping<Item>(({ metadata }) => [metadata.namespace ?? ''])
const byName = grouping<Item>(({ metadata }) => [`${metadata.namespace ?? ''}/${metadata.name ?? ''}`])
const byLabel = grouping<Item>(({ metadata }) =>
  Object.entries(metadata.labels ?? {}).map(([key, value]) => `${metadata.namespace ?? ''}/${key}=${value}`),
)
const bySubject = grouping<Event>(({ involvedObject }) => [involvedObject.uid ?? ''])

const timeOf = ({ lastTimestamp, eventTime, metadata }: Event): string =>
  lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? ''

/** Has `make` run once for each world, for what many explanations need. */
export function oncePerWorld<T>(make: (world: World) => T): (world: World) => T {
  const known = new WeakMap<World, { readonly value: T }>()
  return (world) => {
    const made = known.get(world) ?? { value: make(world) }
    known.set(world, made)
    return made.value
  }
}

/** Reads objects for explanations. */
export class World {
  readonly nowMs: number
  readonly #source: Source
  readonly #survey: readonly string[] | undefined

  /**
   * `survey`: the namespaces of which many objects will be explained, with an empty name for all. Then whole lists are
   * read once, instead of some objects for each explanation.
   */
  constructor(source: Source, nowMs: number, survey?: readonly string[]) {
    this.#source = source
    this.nowMs = nowMs
    this.#survey = survey
  }

  /** The same cluster, for a survey of these namespaces. */
  surveying(namespaces: readonly string[]): World {
    return new World(this.#source, this.nowMs, namespaces)
  }

  /** Whether the survey includes the namespace. */
  surveys(namespace: string): boolean {
    return this.#survey?.includes(this.#widest(namespace)) === true
  }

  /** The objects of a namespace, or of all; undefined if they are hidden. */
  list<T extends Item>(kind: Kind<T>, namespace = ''): readonly T[] | undefined {
    const all = this.#read(kind, { namespace: this.#widest(namespace) })
    return all === undefined || namespace === '' ? all : byNamespace(all, namespace)
  }

  /** The objects of all namespaces of the survey, as far as they may be read. */
  surveyed<T extends Item>(kind: Kind<T>): readonly T[] {
    // A trial restore reports its own result, and its Pods may restart on the way.
    const counts = ({ metadata }: T, asked: string): boolean => asked !== '' || metadata.namespace !== trialNamespace
    return (this.#survey ?? []).flatMap((asked) => this.list(kind, asked)?.filter((item) => counts(item, asked)) ?? [])
  }

  /** The objects of a namespace that have all the labels. */
  labelled<T extends Item>(
    kind: Kind<T>,
    namespace: string,
    labels: { readonly [key: string]: string },
  ): readonly T[] | undefined {
    const all = this.#read(kind, { namespace: this.#widest(namespace) })
    if (all === undefined) return undefined
    const wanted = Object.entries(labels)
    const keys = wanted.map(([key, value]) => `${namespace}/${key}=${value}`)
    const candidates = keys.length === 0 ? byNamespace(all, namespace) : byLabel(all, ...keys)
    return candidates.filter(({ metadata }) => wanted.every(([key, value]) => metadata.labels?.[key] === value))
  }

  /** One object. */
  get<T extends Item>(kind: Kind<T>, namespace: string, name: string): Found<T> {
    if (this.#survey === undefined) return this.#one(kind, namespace, name)
    const all = this.#read(kind, { namespace: this.#widest(namespace) })
    return all === undefined ? 'hidden' : (byName(all, `${namespace}/${name}`)[0] ?? 'missing')
  }

  /** A Secret. These are read one by one, so that no more of them travel than are needed. */
  secret(namespace: string, name: string): Found<Secret> {
    return this.#one(kinds.secrets, namespace, name)
  }

  /**
   * A Secret of the type for certificates; of these a survey needs most. One of another type may be taken for missing.
   */
  tlsSecret(namespace: string, name: string): Found<Secret> {
    const all =
      this.#survey === undefined
        ? undefined
        : this.#read(kinds.secrets, { namespace: this.#widest(namespace), fields: 'type=kubernetes.io/tls' })
    return all === undefined ? this.secret(namespace, name) : (byName(all, `${namespace}/${name}`)[0] ?? 'missing')
  }

  /** The objects of a namespace that have a label, whatever its value. The others are not read. */
  marked<T extends Item>(kind: Kind<T>, namespace: string, label: string): readonly T[] | undefined {
    return this.#read(kind, { namespace, labels: label })
  }

  /** The Pods on a Node, of all namespaces. */
  podsOn(node: string): readonly Pod[] | undefined {
    return this.#read(kinds.pods, { namespace: '', fields: `spec.nodeName=${node}` })
  }

  /**
   * The events about an object of a namespace, the oldest first. In a survey only warnings, and the routine events of
   * `reasons`.
   */
  eventsOf({ metadata: { namespace = '', uid = '' } }: Item, ...reasons: readonly string[]): readonly Event[] {
    const selectors =
      this.#survey === undefined
        ? [`involvedObject.uid=${uid}`]
        : ['type=Warning', ...reasons.map((reason) => `reason=${reason}`)]
    const lists = selectors.map(
      (fields) => this.#read(kinds.events, { namespace: this.#widest(namespace), fields }) ?? [],
    )
    return lists.flatMap((events) => bySubject(events, uid)).sort((a, b) => compareTexts(timeOf(a), timeOf(b)))
  }

  /** The warnings in all namespaces of the survey. */
  surveyedWarnings(): readonly Event[] {
    const fields = 'type=Warning'
    return (this.#survey ?? []).flatMap((namespace) => this.#read(kinds.events, { namespace, fields }) ?? [])
  }

  /** The newest warning about an object. */
  warningOf(item: Item): Event | undefined {
    return this.eventsOf(item).findLast(({ type }) => type === 'Warning')
  }

  /** The kind of a resource such as `deployments.apps`, custom ones too. */
  kindOf(resource: string): Kind | undefined {
    return this.#source.kindOf(resource)
  }

  #widest(namespace: string): string {
    return this.#survey?.includes('') === true ? '' : namespace
  }

  #one<T extends Item>(kind: Kind<T>, namespace: string, name: string): Found<T> {
    const found = this.#read(kind, { namespace, name })
    return found === undefined ? 'hidden' : (found[0] ?? 'missing')
  }

  /** The server answers the kind that was asked for: the one place where this trust is spent. */
  #read<T extends Item>(kind: Kind<T>, which: Omit<Query, 'kind'>): readonly T[] | undefined {
    return this.#source.read({ kind, ...which }) as readonly T[] | undefined
  }
}
