// How a clock that is wrong is named, the same in `shoal status`, `shoal doctor` and the log.

const units = [
  ['years', 365.25 * 86_400_000],
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
] as const

/** A span in the largest unit of which it has two. */
export function spanInWords(spanMs: number): string {
  const [unit, unitMs] = units.find(([, ms]) => spanMs >= 2 * ms) ?? ['s', 1_000]
  return `${Math.round(spanMs / unitMs)} ${unit}`
}

/** Such as `100 days ahead of the cluster's time`. */
export const offInWords = (aheadMs: number): string =>
  `${spanInWords(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} the cluster's time`

/** What a person does about it. */
export const clockRemedy = 'Set the clock, for example with `timedatectl set-ntp true`.'
