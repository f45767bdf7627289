// Lists what a state contains that people care about, with a digest of each, and compares such lists between the sides
// of a fork. No value leaves a peer: the digest of a Secret is that of its encrypted form.
import { hash } from 'node:crypto'
import { objectPrefix, removedPrefix } from '../../../protocol/state/rows.ts'
import { type NamedItems, recordKinds } from '../../base/findings/history.ts'
import { assignmentAnnotation, keySecretPrefix, recordAnnotation } from '../../objects/volumes/copy-names.ts'
import { isJournaled } from '../../store/journal/entry.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { invitationsPrefix, isObject, type Json, parseObject, strings } from '../records.ts'
import type { PendingWrites } from './pending-writes.ts'

/** An object or a record. */
export type Item = readonly [kind: string, name: string, digest: string]

type KeyAndValue = Pick<StoredValue, 'key' | 'value'>

/** A part of a list. The next one begins after the key `next`. */
export interface ContentsPage {
  readonly items: readonly Item[]
  readonly next?: string | undefined
}

/** A page ends with either of these, so that it fits into an answer and does not stall the daemon. */
const page = { rows: 1_000, bytes: 4 * 1024 * 1024 } as const
/** Further names of one kind are only counted. */
const namesShown = 10
/** Further kinds are counted together. */
const kindsShown = 20

const recordPrefixes = Object.entries({
  '/shoal/credentials/revoked/': recordKinds.revocations,
  '/shoal/credentials/revoked-issued/': recordKinds.revocations,
  '/shoal/kubeconfigs/': recordKinds.kubeconfigs,
  [invitationsPrefix]: recordKinds.invitations,
  [removedPrefix]: recordKinds.removals,
})

/** Their loss matters most, so no other kind pushes them out. */
const firstKinds = [...Object.values(recordKinds), 'nodes', 'namespaces', 'persistentvolumeclaims', 'persistentvolumes']

const digestOf = (content: string | Uint8Array): string => hash('sha256', content, 'base64url').slice(0, 16)
const partOf = (object: Json, field: string): Json => (isObject(object[field]) ? object[field] : {})

function hasController({ ownerReferences }: Json): boolean {
  return Array.isArray(ownerReferences) && ownerReferences.some((one) => isObject(one) && one['controller'] === true)
}

/** An object without what the cluster writes into it by itself, which differs on every side. */
function writtenByPeople(kind: string, { status: _status, ...object }: Json): Json {
  const { labels, annotations, deletionTimestamp } = partOf(object, 'metadata')
  const metadata = { labels, isDeleted: deletionTimestamp !== undefined }
  if (kind === 'nodes') return { metadata, unschedulable: partOf(object, 'spec')['unschedulable'] }
  return { ...object, metadata: kind === 'persistentvolumes' ? metadata : { ...metadata, annotations } }
}

/** What only a volume's annotations know of its copies. `claim` is its name for people. */
function copyItems(metadata: Json, claim: string): readonly Item[] {
  const stored = (name: string): Json => parseObject(Buffer.from(String(partOf(metadata, 'annotations')[name]))) ?? {}
  const objects = (list: unknown): readonly Json[] => (Array.isArray(list) ? list.filter(isObject) : [])
  const { key } = stored(assignmentAnnotation)
  if (typeof key !== 'string') return []
  const spared = objects(stored(recordAnnotation)['repositories'])
    .flatMap(({ snapshots }) => objects(snapshots))
    .filter(({ setBackAt }) => setBackAt !== undefined)
    .sort((a, b) => Number(a['round']) - Number(b['round']))
  const lastOfEach = [...new Map(spared.map((one) => [one['setBackAt'], one])).values()]
  return [
    [recordKinds.copyKeys, `${claim} (${keySecretPrefix}${key})`, ''],
    ...lastOfEach.map(({ id }): Item => [recordKinds.sparedCopies, `${claim} (${String(id)})`, '']),
  ]
}

function objectItems({ key, value }: KeyAndValue): readonly Item[] {
  const [group = '', resource = '', ...path] = key.slice(objectPrefix.length).split('/')
  const kind = group === 'core' ? resource : `${resource}.${group}`
  const name = path.map(decodeURIComponent).join('/')
  const object = kind === 'secrets' ? undefined : parseObject(value)
  // The key of a volume's copies is immutable, but each side encrypts it anew when it writes an annotation.
  const isCopyKey = name.startsWith(`kube-system/${keySecretPrefix}`)
  if (object === undefined) return [[kind, name, isCopyKey ? '' : digestOf(value)]]
  if (hasController(partOf(object, 'metadata'))) return []
  const digest = digestOf(JSON.stringify(writtenByPeople(kind, object)))
  // The name of a volume says nothing, but it is that of its folder.
  const claim = kind === 'persistentvolumes' ? partOf(partOf(object, 'spec'), 'claimRef') : {}
  const claimName = strings([claim['namespace'], claim['name']]).join('/')
  if (claimName === '') return [[kind, name, digest]]
  return [[kind, `${name} (${claimName})`, digest], ...copyItems(partOf(object, 'metadata'), claimName)]
}

function recordItem(row: KeyAndValue): Item | undefined {
  const [prefix, kind] = recordPrefixes.find(([one]) => row.key.startsWith(one)) ?? []
  if (prefix === undefined || kind === undefined) return undefined
  const { name, user } = parseObject(row.value) ?? {}
  const id = row.key.slice(prefix.length)
  if (kind === recordKinds.removals && typeof name === 'string') return [kind, name, '']
  return [kind, typeof user === 'string' ? `${id} (${user})` : id, '']
}

/** The page after the key `after`; an empty key begins the list. `pending` count as applied. */
export function contentsPage(
  store: Pick<StateReader, 'range'>,
  after: string,
  pending: PendingWrites = new Map(),
): ContentsPage {
  const { items: rows, remaining } = store.range('/', { ...(after === '' ? {} : { after }), limit: page.rows })
  const next = remaining === 0 ? undefined : rows.at(-1)?.key
  const puts = [...pending.values()].flatMap((write) => (write.kind === 'put' ? [write] : []))
  const merged = [
    ...rows.filter(({ key }) => !pending.has(key)),
    ...puts.filter(({ key }) => key > after && (next === undefined || key <= next)),
  ].sort((a, b) => (a.key < b.key ? -1 : 1))
  const items: Item[] = []
  let bytes = 0
  for (const row of merged) {
    const found = isJournaled(row.key) ? objectItems(row) : [recordItem(row)]
    items.push(...found.filter((item) => item !== undefined))
    bytes += row.value.length
    if (bytes >= page.bytes || items.length >= page.rows) return { items, next: row.key }
  }
  return { items, next }
}

/** The page in an answer; undefined if it is none. */
export function readContentsPage(frame: Uint8Array): ContentsPage | undefined {
  const { items, next } = parseObject(frame) ?? {}
  if (!Array.isArray(items)) return undefined
  const read = items.map(strings).map(([kind = '', name = '', digest = '']): Item => [kind, name, digest])
  return { items: read, next: typeof next === 'string' ? next : undefined }
}

function summarized(items: readonly Item[]): readonly NamedItems[] {
  const isFirst = ({ kind }: NamedItems): number => Number(firstKinds.includes(kind))
  const kinds = [...Map.groupBy(items, ([kind]) => kind)]
    .map(([kind, some]) => {
      const names = [...new Set(some.map(([, name]) => name))]
      return { kind, count: names.length, names: names.slice(0, namesShown) }
    })
    .sort((a, b) => isFirst(b) - isFirst(a))
  const count = kinds.slice(kindsShown).reduce((sum, one) => sum + one.count, 0)
  return count === 0 ? kinds : [...kinds.slice(0, kindsShown), { kind: 'other kinds', count, names: [] }]
}

/** What each list has that another lacks, and what all have with different content. Undefined lists are left out. */
export function compareContents(lists: readonly (readonly Item[] | undefined)[]): {
  readonly only: readonly (readonly NamedItems[] | undefined)[]
  readonly changed: readonly NamedItems[]
} {
  const idOf = ([kind, name]: Item): string => `${kind} ${name}`
  const known = lists.filter((list) => list !== undefined)
  const digests = known.map((list) => new Map(list.map((item) => [idOf(item), item[2]])))
  const isEverywhere = (item: Item): boolean => digests.every((side) => side.has(idOf(item)))
  const differs = (item: Item): boolean => digests.some((side) => side.get(idOf(item)) !== item[2])
  return {
    only: lists.map((list) => list && summarized(list.filter((item) => !isEverywhere(item)))),
    changed: summarized((known[0] ?? []).filter((item) => isEverywhere(item) && differs(item))),
  }
}
