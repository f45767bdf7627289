// When a volume's next round is due, and which holders get a copy in it. Pure.
import { backOffMs } from '../../base/back-off.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { type CopyAssignment, receiversOf } from '../model/assignment.ts'
import { answersTo, failureAt, repositoriesOf } from '../model/copies.ts'
import { placeSecretOf } from '../model/names.ts'
import { tagOf } from '../model/requests.ts'
import { retryFirstMs, retryFullMostMs, retryMostMs } from '../limits.ts'
import { currentAt, wasTried } from './records.ts'

/** A holder that gets a copy, and the requests that this answers. */
export interface Delivery {
  readonly holder: string
  readonly tags: readonly string[]
}

/** A round, or the time until the next; no time if none will be due before the volume changes. */
export type RoundPlan = { readonly deliveries: readonly Delivery[] } | { readonly waitMs: number | undefined }

/** When the last round for a holder began and ended, on the boot clock. */
export interface Attempt {
  readonly begunMs: number
  readonly endedMs: number
}

export interface RoundView {
  readonly volume: PersistentVolume
  readonly assignment: CopyAssignment
  /** By holder; those of this run of the daemon. */
  readonly attempts: ReadonlyMap<string, Attempt>
  readonly bootMs: number
  readonly wallMs: number
  /** Enough first copies of other volumes are under way: a further one waits, unless Pods were ended for it. */
  readonly defersFirst?: boolean
}

/** After a round that was longer than the interval the machine rests for this share of it. */
const restShare = 1 / 4

function deliveryTo(holder: string, { volume, assignment }: Pick<RoundView, 'volume' | 'assignment'>): Delivery {
  const waiting = assignment.requests.filter((request) => answersTo(volume, request).length === 0)
  const own = waiting.filter(({ to }) => (to === undefined ? assignment.holders.includes(holder) : to === holder))
  return { holder, tags: own.map(tagOf) }
}

/** Whether the holder gets all of the volume, and not only what has changed. */
export const isFirst = ({ holder }: Delivery, volume: PersistentVolume): boolean =>
  (currentAt(repositoriesOf(volume), holder)?.snapshots.length ?? 0) === 0

/** What each holder would get now, whether it is due or not. */
export const waitingDeliveries = (view: Pick<RoundView, 'volume' | 'assignment'>): readonly Delivery[] =>
  receiversOf(view.assignment).map((holder) => deliveryTo(holder, view))

/** A copy that is requested for a peer is a move's, whose Pod may be stopped. */
export const isForMove = ({ holder, tags }: Delivery): boolean => tags.length > 0 && placeSecretOf(holder) === undefined

/** Whether it is a regular copy for a holder that has got the one before. */
export const isRoutine = (delivery: Delivery, volume: PersistentVolume): boolean =>
  delivery.tags.length === 0 && !isFirst(delivery, volume) && failureAt(volume, delivery.holder) === undefined

function isDeferred(delivery: Delivery, { volume, assignment, defersFirst }: RoundView): boolean {
  const isAwaited = assignment.requests.some(
    (request) => request.isLast === true && delivery.tags.includes(tagOf(request)),
  )
  return defersFirst === true && isFirst(delivery, volume) && !isAwaited
}

function dueInMs({ holder, tags }: Delivery, { volume, assignment, attempts, bootMs, wallMs }: RoundView): number {
  const never = Number.POSITIVE_INFINITY
  const everyMs = assignment.holders.includes(holder) ? (assignment.everyMs ?? never) : never
  if (everyMs === never && tags.length === 0) return never
  const attempt = attempts.get(holder)
  const failure = failureAt(volume, holder)
  if (failure !== undefined) {
    if (attempt === undefined || !wasTried(failure, tags)) return 0
    const mostMs = failure.kind === 'full' ? retryFullMostMs : Math.min(everyMs, retryMostMs)
    return attempt.endedMs + backOffMs(failure.tries, retryFirstMs, mostMs) - bootMs
  }
  const newest = currentAt(repositoriesOf(volume), holder)?.snapshots.at(-1)
  if (tags.length > 0 || newest === undefined) return 0
  if (attempt !== undefined) return Math.max(attempt.begunMs + everyMs, attempt.endedMs + everyMs * restShare) - bootMs
  const ageMs = wallMs - (timeMs(newest.at) ?? 0)
  // A copy from the future was taken by a wrong clock, and may be of any age.
  return ageMs < 0 ? 0 : everyMs - ageMs
}

/** What to do now. */
export function planRound(view: RoundView): RoundPlan {
  const all = waitingDeliveries(view).filter((delivery) => !isDeferred(delivery, view))
  const due = all.filter((delivery) => dueInMs(delivery, view) <= 0)
  if (due.length === 0) {
    const waitMs = Math.min(...all.map((delivery) => dueInMs(delivery, view)))
    return { waitMs: Number.isFinite(waitMs) ? waitMs : undefined }
  }
  // Somebody waits for these, perhaps with a Pod that is stopped.
  const requested = due.filter(({ tags }) => tags.length > 0)
  if (requested.length > 0) return { deliveries: requested }
  // Holders that are due soon share the instant, so that the Pods stand still once for all.
  const soonMs = (view.assignment.everyMs ?? 0) / 2
  const isSoon = (delivery: Delivery): boolean =>
    failureAt(view.volume, delivery.holder) === undefined && dueInMs(delivery, view) <= soonMs
  const sharing = all.filter((delivery) => due.includes(delivery) || isSoon(delivery))
  // The instant follows the read, which for a first copy may take hours. So the regular copies go before it.
  const isRoutineDue = due.some((delivery) => isRoutine(delivery, view.volume))
  return { deliveries: sharing.filter((delivery) => !isRoutineDue || !isFirst(delivery, view.volume)) }
}
