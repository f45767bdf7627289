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
  remedy: 'Give the option another value, or leave it out to get the default.',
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
  remedy: 'Give both options, with ranges that share no address; an option that is left out has its default.',
  exitStatus: 2,
})

/** A network of the machine lies in a range of the cluster. `overlapError` in cluster-ranges.ts makes it. */
export const rangeOverlaps = defineError<{ readonly words: string }>({
  code: 'SHOAL_RANGE_OVERLAPS',
  message: ({ words }) => words,
  remedy:
    'Keep the networks of the machines and the ranges of the cluster apart; `ip addr` and `ip route` show those of a machine.',
})
