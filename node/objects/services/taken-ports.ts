// The events with which a node reports that an object does not get one of its ports. Pure.
import type { Event } from '../generated/core-v1.ts'

/** Another has the port. The node repeats this every five minutes. */
export const portTaken = 'PortTaken'
/** The object has got all its ports on that node after all. */
export const portOpened = 'PortOpened'

const holdsMs = 360_000

const timeOf = ({ lastTimestamp }: Event): number => Date.parse(lastTimestamp ?? '')

/** The messages of the refusals that still hold, among the events of one object. */
export function portRefusals(events: readonly Event[], nowMs: number): readonly string[] {
  const opened = events.filter(({ reason }) => reason === portOpened)
  const isOver = (event: Event): boolean =>
    nowMs - timeOf(event) >= holdsMs ||
    opened.some((later) => later.source?.host === event.source?.host && timeOf(later) >= timeOf(event))
  const holding = events.filter((event) => event.reason === portTaken && !isOver(event))
  return [...new Set(holding.map(({ message = '' }) => message))]
}
