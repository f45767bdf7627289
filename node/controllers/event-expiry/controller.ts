// Deletes Event objects an hour after they were last seen: the reference lets its store expire them, ours has no such thing.
// One sweep a minute over the informer's copy; the time of an Event is the latest that it carries. What time it is says the
// agreed clock and not this peer's: a holder whose clock is ahead would delete what others have just reported.
import type { WorkResult } from '../../base/work-queue.ts'
import { events as eventType } from '../../client/resource-types.ts'
import type { Event } from '../../objects/generated/core-v1.ts'
import { type Controller, type ControllerDeps } from '../controller.ts'
import { eventLifeMs } from '../limits.ts'
import { deleteObject } from '../writing.ts'

const sweepKey = 'sweep'
const sweepEveryMs = 60_000
/** A client whose clock is some hours ahead keeps its Events; those from before the time was set back by days go. */
const farAheadMs = 86_400_000

/** When the Event was last seen. Times far ahead of `nowMs` say nothing: it would stay until they have come. */
export function lastSeenMs(event: Event, nowMs = Number.POSITIVE_INFINITY): number {
  const times = [event.series?.lastObservedTime, event.lastTimestamp, event.eventTime, event.firstTimestamp, event.metadata.creationTimestamp]
  const known = times.filter((time) => time !== undefined && time !== null).map((time) => Date.parse(time))
  return Math.max(0, ...known.filter((ms) => !Number.isNaN(ms) && ms < nowMs + farAheadMs))
}

/** The controller that lets Events expire. */
export function eventExpiryController(deps: ControllerDeps): Controller {
  const events = deps.informers.of(eventType)
  const reconcile = async (): Promise<WorkResult> => {
    const nowMs = deps.agreedTimeMs()
    for (const event of events.cache.list()) if (lastSeenMs(event, nowMs) < nowMs - eventLifeMs) await deleteObject(deps.client, events, event)
    return { againAfterMs: sweepEveryMs }
  }
  return {
    name: 'eventexpiry',
    watch: (sink) => {
      sink.add(sweepKey)
      return () => undefined
    },
    reconcile,
  }
}
