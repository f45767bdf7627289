// The objects on which a daemon's loop has recently thrown an unexpected exception, from their events. Pure.
import { exceptionReason, exceptionRemedy, exceptionShownMs, oneLine } from '../base/exceptions.ts'
import { broken } from '../base/findings/finding.ts'
import type { Event } from '../objects/generated/core-v1.ts'
import { type Answer, type Cause, hasLasted, type Subject } from './answer.ts'
import { type Item, type Kind, kinds } from './kinds.ts'
import type { World } from './world.ts'

const isCurrent = ({ reason, source, lastTimestamp }: Event, nowMs: number): boolean =>
  reason === exceptionReason && source?.component === 'shoal' && !hasLasted(lastTimestamp, exceptionShownMs, nowMs)

/** Every machine may hit the same exception; it is told once. */
function causesOf(events: readonly Event[]): readonly Cause[] {
  const machines = new Map(events.map(({ message = '', source }) => [message, source?.host]))
  return [...machines].map(([message, machine]) => ({
    ...broken('internal-error', oneLine(`${message} (on ${machine})`), exceptionRemedy),
    summary: `Internal error on ${machine}`,
  }))
}

/** The answer about an object, with its exceptions first. */
export function withExceptions(answer: Answer, item: Item, world: World): Answer {
  const causes = causesOf(world.eventsOf(item).filter((event) => isCurrent(event, world.nowMs)))
  return { ...answer, causes: [...causes, ...answer.causes] }
}

/** Undefined if the object is known to be gone. */
function subjectOfEvent({ involvedObject }: Event, world: World): Subject | undefined {
  const { apiVersion = 'v1', kind = '', namespace = '', name = '' } = involvedObject
  const known = Object.values<Kind>(kinds).find((one) => one.kind === kind)
  if (known === undefined) {
    const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`
    return { kind: { kind, root, resource: `${kind.toLowerCase()}s` }, namespace, name }
  }
  const found = known === kinds.secrets ? world.secret(namespace, name) : world.get(known, namespace, name)
  return found === 'missing' ? undefined : { kind: known, namespace, name }
}

/** An answer for each object with exceptions in the namespaces that the world surveys. */
export function whyExceptions(world: World): readonly Answer[] {
  const current = world.surveyedWarnings().filter((event) => isCurrent(event, world.nowMs))
  const byObject = Map.groupBy(current, ({ involvedObject: one }) => `${one.kind}/${one.namespace}/${one.name}`)
  return [...byObject.values()].flatMap((events) => {
    const subject = events[0] && subjectOfEvent(events[0], world)
    return subject === undefined ? [] : [{ subject, causes: causesOf(events), well: '' }]
  })
}
