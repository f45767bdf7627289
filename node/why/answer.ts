// What an explanation is made of: causes, each with its remedy, and behind a cause the answers about the objects that
// it leads to. Pure data, which the command prints and the dashboard draws.
import type { Cause as OwnCause, Level } from '../objects/pods/why.ts'
import type { Item, Kind } from './kinds.ts'

/** An object; the namespace is empty for those that are in none. */
export interface Subject {
  readonly kind: Kind
  readonly namespace: string
  readonly name: string
}

export interface Cause extends OwnCause {
  /** The next links of the chain. */
  readonly behind?: readonly Answer[]
  /** Makes the cause a problem of its own in notifications, apart from others of its object, even if it is a note. */
  readonly topic?: string
}

export interface Answer {
  readonly subject: Subject
  /** In the order of the chain. */
  readonly causes: readonly Cause[]
  /** What to say if no cause is more than a note. */
  readonly well: string
  /** Others of which the same would be said. */
  readonly alike?: readonly Subject[]
  /** Its causes stand further up in the same report. */
  readonly isTold?: boolean
}

/** The subject that an object is. */
export const subjectOf = (kind: Kind, { metadata: { namespace = '', name = '' } }: Item): Subject => ({
  kind,
  namespace,
  name,
})

/** A cause that does not pass by itself. */
export const broken = (what: string, remedy = ''): Cause => ({ level: 'broken', what, remedy })
/** A cause that may pass by itself. */
export const waiting = (what: string, remedy = ''): Cause => ({ level: 'waiting', what, remedy })
/** Something worth knowing that breaks nothing. */
export const note = (what: string, remedy = ''): Cause => ({ level: 'note', what, remedy })

/** The same cause with a topic. */
export const about = (topic: string, cause: Cause): Cause => ({ ...cause, topic })

const worstFirst: readonly Level[] = ['broken', 'waiting', 'note']

/** The level of the worst cause; `note` if there is none. */
export const levelOf = (causes: readonly Cause[]): Level =>
  worstFirst.find((level) => causes.some((cause) => cause.level === level)) ?? 'note'

/** Whether nothing is broken or waited for. */
export const isWell = ({ causes }: Pick<Answer, 'causes'>): boolean => levelOf(causes) === 'note'

/** A cause that is as bad as what lies behind it. */
export const leadingTo = (what: string, behind: readonly Answer[]): Cause => ({
  level: levelOf(behind.flatMap(({ causes }) => causes)),
  what,
  remedy: '',
  behind,
})

/** The last link of the worst chain: what to say where there is room for one line. */
export function rootCause(causes: readonly Cause[]): Cause | undefined {
  const level = levelOf(causes)
  const worst = causes.find((cause) => cause.level === level)
  const deeper = (worst?.behind ?? []).flatMap((answer) => answer.causes).filter((cause) => cause.level !== 'note')
  return deeper.length === 0 ? worst : rootCause(deeper)
}

/** Whether something began more than `patienceMs` ago. What has no time has just begun. */
export const hasLasted = (since: string | null | undefined, patienceMs: number, nowMs: number): boolean =>
  nowMs - Date.parse(since ?? '') > patienceMs
