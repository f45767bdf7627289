// What `shoal why`, `shoal doctor`, `shoal status`, notifications and the dashboard report. Programs go by a finding's
// code and subjects; its sentences are for people, and may change in any release. Pure.
import type { FindingCode } from './codes.ts'

/** `broken` needs a fix, `warning` works but is degraded, `waiting` may pass by itself, and a `note` breaks nothing. */
export type Severity = 'broken' | 'warning' | 'waiting' | 'note'

/** An object or a node. The namespace is empty for those that are in none. */
export interface Named {
  readonly kind: string
  readonly namespace: string
  readonly name: string
}

/** One thing that is wrong, or worth knowing. */
export interface Finding {
  readonly code: FindingCode
  /** Empty if it is about the whole cluster. */
  readonly subjects: readonly Named[]
  /** Tells apart several problems of the same subjects, such as two hosts. Unlike a figure, it does not change. */
  readonly topic?: string
  readonly severity: Severity
  readonly cause: string
  /** Set if `cause` quotes a program or an object: the part that may leave the cluster. */
  readonly summary?: string
  /** Numbers and output, a line each. They do not leave the cluster. */
  readonly figures?: readonly string[]
  /** Empty if there is nothing to do. */
  readonly remedy: string
  /** While one of these is present, this finding is only its effect. */
  readonly dependsOn: readonly Pick<Finding, 'code' | 'subjects'>[]
}

/** A finding as a check makes it. Its caller knows what was checked, and adds the rest. */
export type Observation = Omit<Finding, 'subjects' | 'dependsOn'>

const withSeverity =
  (severity: Severity) =>
  (code: FindingCode, cause: string, remedy = ''): Observation => ({ code, severity, cause, remedy })

/** Something that does not pass by itself. */
export const broken = withSeverity('broken')
/** Something that works, but is slow or at risk. */
export const warning = withSeverity('warning')
/** Something that may pass by itself. */
export const waiting = withSeverity('waiting')
/** Something worth knowing that breaks nothing. */
export const note = withSeverity('note')

/** The same with a topic. */
export const about = <T extends Observation>(topic: string, found: T): T => ({ ...found, topic })

/** Appends text that may contain secrets to the cause: the output of a program, a command line, a refusal. */
export const quoting = (found: Observation, quote = ''): Observation =>
  quote === '' ? found : { ...found, cause: `${found.cause}: ${quote}`, summary: found.cause }

/** The subject that a node is. */
export const nodeNamed = (name: string): Named => ({ kind: 'Node', namespace: '', name })

/** All that daemons up to 0.2.0 send of a finding, and all that their commands read. */
export interface FindingLine {
  readonly level: 'broken' | 'warning'
  /** The cause and the remedy. */
  readonly text: string
}

/** A finding in a report of `shoal doctor` or `shoal status`. */
export type ReportedFinding = Finding & FindingLine

/** Completes an observation for a report. What is found of a node says nothing new while that node is unreachable. */
export function reported(subjects: readonly Named[], found: Observation): ReportedFinding {
  const { severity, cause, remedy } = found
  const nodes = subjects.filter(({ kind }) => kind === 'Node')
  return {
    ...found,
    subjects,
    dependsOn: nodes.map((node) => ({ code: 'node-unreachable', subjects: [node] })),
    level: severity === 'broken' ? 'broken' : 'warning',
    text: remedy === '' ? cause : `${cause}. ${remedy}`,
  }
}

/** The same for the nodes with these names. */
export const onNodes = (names: readonly string[], found: Observation): ReportedFinding =>
  reported(names.map(nodeNamed), found)
