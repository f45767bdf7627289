// What can be wrong with the settings of a cluster's network. Faults of single objects are not here: the API answers
// them as a Status.
import { defineError } from '../base/errors.ts'

/** The text of an option of `init` cannot be the setting; `why` says what would do. */
export const networkSettingInvalid = defineError<{
  readonly option: string
  readonly value: string
  readonly why: string
}>({
  code: 'SHOAL_NETWORK_SETTING_INVALID',
  message: ({ option, value, why }) => `${option} cannot be "${value}": ${why}`,
  remedy: 'Use another value, or omit the option to use the default.',
  exitStatus: 2,
})

/** Two ranges of one cluster share addresses; either may be a default. */
export const rangesCollide = defineError<{
  readonly option: string
  readonly range: string
  readonly otherOption: string
  readonly otherRange: string
}>({
  code: 'SHOAL_RANGES_COLLIDE',
  message: ({ option, range, otherOption, otherRange }) => `${option} ${range} overlaps ${otherOption} ${otherRange}`,
  remedy: 'Set both options to ranges that do not overlap. An omitted option uses its default.',
  exitStatus: 2,
})

/** A network of the machine lies in a range of the cluster. `overlapError` in cluster-ranges.ts makes it. */
export const rangeOverlaps = defineError<{ readonly words: string }>({
  code: 'SHOAL_RANGE_OVERLAPS',
  message: ({ words }) => words,
  remedy:
    "Choose cluster ranges that do not overlap the nodes' networks. `ip addr` and `ip route` show a node's networks.",
})
