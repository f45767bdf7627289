// The number of a ReplicaSet's revision. It is text in an annotation and has 64 bits, more than a JavaScript number
// holds.
import type { ObjectMeta } from '../generated/meta-v1.ts'

/** On a Deployment and on each of its ReplicaSets. */
export const revisionAnnotation = 'deployment.kubernetes.io/revision'

/** A bigint only where a number would not be exact. */
export type RevisionNumber = number | bigint

interface Revised {
  readonly metadata: Pick<ObjectMeta, 'annotations'>
}

const narrowed = (revision: bigint): RevisionNumber =>
  Number.isSafeInteger(Number(revision)) ? Number(revision) : revision

/** 0 if it carries none, or something that is no number of 64 bits. */
export function revisionOf({ metadata }: Revised): RevisionNumber {
  const text = metadata.annotations?.[revisionAnnotation] ?? ''
  if (!/^[+-]?\d{1,19}$/.test(text)) return 0
  const revision = BigInt(text)
  return BigInt.asIntN(64, revision) === revision ? narrowed(revision) : 0
}

/** The oldest revision first. */
export const byRevision = (a: Revised, b: Revised): number => Number(BigInt(revisionOf(a)) - BigInt(revisionOf(b)))

/** One more. */
export const revisionAfter = (revision: RevisionNumber): RevisionNumber => narrowed(BigInt(revision) + 1n)
