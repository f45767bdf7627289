// The objects that a restore is going to write, as its report names them. Pure.
import type { Candidate } from './order.ts'
import type { Outcome } from './types.ts'

/**
 * Only what people are told: an object is planned again before it is written, so that not all of them are in memory.
 */
export interface Planned {
  readonly candidate: Candidate
  readonly kind: Exclude<Outcome['kind'], 'keep'>
  readonly fields: readonly string[]
}

/** Such as `apps/deployments shop/web`. */
export const titleOf = ({ place: { resource, namespace, name } }: Candidate): string =>
  `${resource} ${namespace === '' ? name : `${namespace}/${name}`}`

/** Its line in the report. */
export const lineOf = ({ candidate, kind, fields }: Planned): string =>
  kind === 'change' ? `~ ${titleOf(candidate)} (${fields.join(', ')})` : `+ ${titleOf(candidate)}`
