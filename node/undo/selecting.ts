// Which changes, and which objects of them, somebody means: by the number of a change, by an object's name as kubectl
// has it, by namespace and by time. Without any of these it is the last change of a person. What a wrong clock has
// dated in the future is in no span of time. Pure.
import { pastMs } from '../base/ahead.ts'
import { ambiguousObject, noSuchChange, noSuchKind, nothingChanged } from './errors.ts'
import { isPerson, type Change } from './groups.ts'
import { placeOf, type KindTable } from './kinds.ts'

/** What was asked for. */
export interface Wish {
  /** The number of a change, or `KIND/NAME`; undefined for everything. */
  readonly what: string | undefined
  readonly namespace: string | undefined
  readonly sinceMs: number | undefined
  /**
   * The number of the newest change that may be meant: what comes after somebody was asked is not what he agreed to.
   */
  readonly until?: number
}

/** Changes, and of their objects those that are meant. */
export interface Selection {
  readonly changes: readonly Change[]
  readonly wants: (key: string) => boolean
  /** The one object that was named. */
  readonly object?: string
}

const isNumber = (what: string): boolean => /^\d+$/.test(what)

/** Whether a key is of an object that the wish names. Throws noSuchKind. */
function namedBy({ what, namespace }: Wish, kinds: KindTable): (key: string) => boolean {
  const [word = '', name] = what === undefined || isNumber(what) ? [] : what.split('/')
  const meant = word === '' ? [] : kinds.named(word)
  if (word !== '' && meant.length === 0) throw noSuchKind.make({ word })
  return (key) => {
    const place = placeOf(key)
    const isWithin =
      namespace === undefined ||
      place.namespace === namespace ||
      (place.group === '' && place.resource === 'namespaces' && place.name === namespace)
    if (word === '') return isWithin
    const isKind = meant.some((kind) => kind.group === place.group && kind.resource === place.resource)
    return isKind && (name === undefined || name === place.name) && (isWithin || place.namespace === '')
  }
}

/**
 * The changes to show; `withCluster` also those that follow from nothing that anybody did. Throws noSuchChange,
 * noSuchKind.
 */
export function selectShown(
  all: readonly Change[],
  wish: Wish,
  kinds: KindTable,
  withCluster: boolean,
  nowMs: number,
): Selection {
  const { what, sinceMs = 0 } = wish
  const wants = namedBy(wish, kinds)
  if (what !== undefined && isNumber(what)) return { changes: [changeOf(all, what)], wants }
  return {
    wants,
    changes: all.filter(
      (change) =>
        pastMs(change.lastMs, nowMs) >= sinceMs &&
        (withCluster || change.by !== undefined) &&
        change.objects.some(({ key, verb }) => verb !== 'passing' && wants(key)),
    ),
  }
}

function changeOf(all: readonly Change[], id: string): Change {
  const change = all.find((one) => one.id === id)
  if (change === undefined) throw noSuchChange.make({ id })
  return change
}

/** The changes to take back, newest last. Throws nothingChanged, noSuchChange, noSuchKind, ambiguousObject. */
export function selectUndone(all: readonly Change[], wish: Wish, kinds: KindTable, nowMs: number): Selection {
  const { what, sinceMs, until = Number.POSITIVE_INFINITY } = wish
  const isNamed = namedBy(wish, kinds)
  if (what !== undefined && isNumber(what)) return { changes: [changeOf(all, what)], wants: isNamed }
  const found = all.filter(
    (change) =>
      isPerson(change) &&
      Number(change.id) <= until &&
      pastMs(change.lastMs, nowMs) >= (sinceMs ?? 0) &&
      change.objects.some(({ key, verb }) => verb !== 'passing' && isNamed(key)),
  )
  const changes = sinceMs === undefined ? found.slice(-1) : found
  if (changes.length === 0) throw nothingChanged.make({ what: what ?? '', namespace: wish.namespace ?? '' })
  if (what === undefined) return { changes, wants: isNamed }
  const keys = [
    ...new Set(changes.flatMap(({ objects }) => objects.filter(({ key }) => isNamed(key)).map(({ key }) => key))),
  ]
  const [object = ''] = keys
  if (keys.length > 1)
    throw ambiguousObject.make({ what, places: keys.map((key) => `${placeOf(key).namespace}/${placeOf(key).name}`) })
  return { changes, wants: () => true, object }
}
