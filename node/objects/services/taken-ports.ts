// The events with which a node reports that an object does not get one of its ports. Pure.
import type { Event } from '../generated/core-v1.ts'

/** Another has the port. The node repeats this every five minutes. */
export const portTaken = 'PortTaken'
/** The object has got all its ports on that node after all. */
export const portOpened = 'PortOpened'

/** What one `PortTaken` event says. */
export interface PortRefusal {
  readonly message: string
  /** As in `8080/tcp`. */
  readonly port: string
  /** The `namespace/name` of the Service that has the port; empty if something else has it. */
  readonly service: string
}

const portAnnotation = 'shoal.dev/port'
const serviceAnnotation = 'shoal.dev/taken-by-service'

/** The annotations of its event. */
export const refusalAnnotations = ({ port, service }: PortRefusal): Record<string, string> => ({
  [portAnnotation]: port,
  [serviceAnnotation]: service,
})

/** The message of nodes up to 0.2.0, which write no annotations. */
const unannotated = /^Port (\S+) (?:.*the Service (\S+) has it)?/

function refusalIn({ message = '', metadata: { annotations } }: Event): PortRefusal {
  if (annotations !== undefined)
    return { message, port: annotations[portAnnotation] ?? '', service: annotations[serviceAnnotation] ?? '' }
  const [, port = '', service = ''] = unannotated.exec(message) ?? []
  return { message, port, service }
}

const holdsMs = 360_000

const timeOf = ({ lastTimestamp }: Event): number => Date.parse(lastTimestamp ?? '')

/** The refusals that still hold, among the events of one object. */
export function portRefusals(events: readonly Event[], nowMs: number): readonly PortRefusal[] {
  const opened = events.filter(({ reason }) => reason === portOpened)
  const isOver = (event: Event): boolean =>
    nowMs - timeOf(event) >= holdsMs ||
    opened.some((later) => later.source?.host === event.source?.host && timeOf(later) >= timeOf(event))
  const holding = events.filter((event) => event.reason === portTaken && !isOver(event))
  return [...new Map(holding.map((event) => [event.message, refusalIn(event)])).values()]
}
