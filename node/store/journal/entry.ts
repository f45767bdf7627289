// What the journal keeps of an applied transaction: everything that somebody wrote, and of what the cluster does by
// itself only what it deletes, because that may follow from what somebody did. What changes all the time, and nobody
// takes back, is left out. Pure.
import { objectPrefix } from '../../../protocol/state/rows.ts'
import type { AppliedEntry } from '../../../protocol/state/machine.ts'
import type { RowEvent } from '../../../protocol/state/rows.ts'
import { keyOf } from '../history.ts'
import { authorKey, decodeAuthor, type Author } from './author.ts'

/** One transaction of the past. */
export interface JournalEntry {
  readonly index: number
  /** The leader's clock. */
  readonly timeMs: number
  /** The state's revision after it. */
  readonly revision: number
  /** Undefined for what the cluster did by itself. */
  readonly by: Author | undefined
  readonly events: readonly RowEvent[]
  /** Set where this peer fetched a state: what had happened since then is not in its journal. */
  readonly missedSinceMs?: number
}

/** Kinds whose objects the cluster makes and renews by itself. */
const routine = [
  'core/events',
  'events.k8s.io/events',
  'core/endpoints',
  'discovery.k8s.io/endpointslices',
  'coordination.k8s.io/leases',
  'storage.k8s.io/volumeattachments',
  'storage.k8s.io/csinodes',
  'certificates.k8s.io/certificatesigningrequests',
  'resource.k8s.io/resourceslices',
  'networking.k8s.io/ipaddresses',
].map((kind) => `${objectPrefix}${kind}/`)

/** Whether a key is of an object whose changes people may want back. */
export const isJournaled = (key: string): boolean =>
  key.startsWith(objectPrefix) && !routine.some((prefix) => key.startsWith(prefix))

/** Pods, their claims of devices and Jobs go with the times; whoever manages them makes others. */
const managed = [
  `${objectPrefix}core/pods/`,
  `${objectPrefix}resource.k8s.io/resourceclaims/`,
  `${objectPrefix}batch/jobs/`,
]
const controlled = Buffer.from('"controller":true')

/** Whether an object begins to go, or goes. */
function goes(event: RowEvent): boolean {
  const goesNow = event.kind === 'delete' || (event.value.terminating && event.previous?.terminating === false)
  if (!goesNow || event.previous === undefined) return false
  const { key, value } = event.previous
  return (
    !managed.some((prefix) => key.startsWith(prefix)) ||
    !Buffer.from(value.buffer, value.byteOffset, value.byteLength).includes(controlled)
  )
}

/** What the journal keeps of an entry, if anything. */
export function journalEntry({ index, timeMs, revision, events }: AppliedEntry): JournalEntry | undefined {
  if (events.length === 0) return undefined
  const author = events.find((event) => event.kind === 'put' && event.value.key === authorKey)
  const kept = events.filter((event) => isJournaled(keyOf(event)) && (author !== undefined || goes(event)))
  if (kept.length === 0) return undefined
  return {
    index,
    timeMs,
    revision,
    by: author?.kind === 'put' ? decodeAuthor(author.value.value) : undefined,
    events: kept,
  }
}
