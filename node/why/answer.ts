// What an explanation is made of: causes, each with its remedy, and behind a cause the answers about the objects that
// it leads to. Pure data, which the command prints and the dashboard draws.
import type { FindingCode } from '../base/findings/codes.ts'
import type { Finding, Named, Severity } from '../base/findings/finding.ts'
import type { Cause as OwnCause } from '../objects/pods/why.ts'
import type { Item, Kind } from './kinds.ts'

/** An object; the namespace is empty for those that are in none. */
export interface Subject {
  readonly kind: Kind
  readonly namespace: string
  readonly name: string
}

/** A finding about the subject of its answer. With a topic, notifications report it even if it is a note. */
export interface Cause extends OwnCause {
  /** The next links of the chain. */
  readonly behind?: readonly Answer[]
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

const worstFirst: readonly Severity[] = ['broken', 'warning', 'waiting', 'note']

/** The severity of the worst cause; `note` if there is none. */
export const severityOf = (causes: readonly Cause[]): Severity =>
  worstFirst.find((severity) => causes.some((cause) => cause.severity === severity)) ?? 'note'

/** Whether nothing is broken or waited for. */
export const isWell = ({ causes }: Pick<Answer, 'causes'>): boolean => severityOf(causes) === 'note'

/** A cause that is as bad as what lies behind it. */
export const leadingTo = (code: FindingCode, cause: string, behind: readonly Answer[]): Cause => ({
  code,
  severity: severityOf(behind.flatMap(({ causes }) => causes)),
  cause,
  remedy: '',
  behind,
})

/** The last link of the worst chain: what to say where there is room for one line. */
export function rootCause(causes: readonly Cause[]): Cause | undefined {
  const severity = severityOf(causes)
  const worst = causes.find((cause) => cause.severity === severity)
  const deeper = (worst?.behind ?? []).flatMap((answer) => answer.causes).filter((cause) => cause.severity !== 'note')
  return deeper.length === 0 ? worst : rootCause(deeper)
}

/** Whether something began more than `patienceMs` ago. What has no time has just begun. */
export const hasLasted = (since: string | null | undefined, patienceMs: number, nowMs: number): boolean =>
  nowMs - Date.parse(since ?? '') > patienceMs

/** A subject as findings name it. */
export const namedOf = ({ kind, namespace, name }: Subject): Named => ({ kind: kind.kind, namespace, name })

const subjectsOf = ({ subject, alike = [] }: Answer): readonly Named[] => [subject, ...alike].map(namedOf)

const faultsOf = (answer: Answer): Finding['dependsOn'] =>
  answer.causes
    .filter(({ severity }) => severity !== 'note')
    .map(({ code }) => ({ code, subjects: subjectsOf(answer) }))

/** The causes as a flat list, each followed by those that it depends on. */
export function findingsAbout(subjects: readonly Named[], causes: readonly Cause[]): readonly Finding[] {
  return causes.flatMap(({ behind = [], ...found }) => [
    { ...found, subjects, dependsOn: behind.flatMap(faultsOf) },
    ...behind.flatMap(findingsOf),
  ])
}

/** The same of an answer, unless they stand further up. */
export const findingsOf = (answer: Answer): readonly Finding[] =>
  answer.isTold === true ? [] : findingsAbout(subjectsOf(answer), answer.causes)
