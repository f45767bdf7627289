// What time it is, by the clocks of the machines and by what was known before. One clock moves nothing while another
// contradicts it, and a step back takes more than a step forward, since it makes valid again what has expired. Pure;
// `timekeeper.ts` gathers the clocks.
import type { WallMs } from '../base/ids.ts'
import { backMostMs, earliestMs, farMs, gatherMs, patienceMs, togetherMs } from './limits.ts'

/** All times are of the same moment. */
export interface Evidence {
  /**
   * The time as it has run on since a majority of the clocks showed it, or else since the newest write on this
   * machine's disk.
   */
  readonly knownMs: WallMs
  /** Whether it is the former. The latter only says that it is no earlier. */
  readonly isSure: boolean
  /** What the clocks show that count and were heard. */
  readonly clocks: readonly WallMs[]
  /** How many that count were not heard. */
  readonly unheard: number
  /** For how long clocks have been gathered. */
  readonly gatheredMs: number
}

/** What follows from it. */
export interface Verdict {
  /** Undefined while more clocks are waited for. */
  readonly timeMs: WallMs | undefined
  readonly isSure: boolean
  /** Another time, shown by most clocks that were heard: it is taken if they go on showing it for `patienceMs`. */
  readonly contenderMs?: WallMs | undefined
}

/** Whether two clocks show the same time. */
export const areTogether = (a: WallMs, b: WallMs): boolean => Math.abs(a - b) <= togetherMs

/** Whether a clock was ever set. */
export const isSet = (clockMs: WallMs): boolean => clockMs >= earliestMs

const nearest = (clocks: readonly WallMs[], toMs: WallMs): WallMs | undefined =>
  clocks.toSorted((a, b) => Math.abs(a - toMs) - Math.abs(b - toMs))[0]

/** The clocks that show the same time as the middle one. If more than half agree, it is these. */
function middleGroup(clocks: readonly WallMs[]): readonly WallMs[] {
  const middleMs = clocks.toSorted((a, b) => a - b)[Math.floor(clocks.length / 2)]
  return middleMs === undefined ? [] : clocks.filter((clockMs) => areTogether(clockMs, middleMs))
}

/** Decides what time it is. */
export function judgeClocks(evidence: Evidence): Verdict {
  const { knownMs, isSure, unheard } = evidence
  const clocks = evidence.clocks.filter(isSet)
  const group = middleGroup(clocks)
  const shownMs = group.length * 2 > clocks.length ? nearest(group, knownMs) : undefined
  const isMajority = group.length * 2 > clocks.length + unheard
  const goesBack = shownMs !== undefined && shownMs < knownMs - togetherMs
  if (shownMs !== undefined && isMajority && (!goesBack || mayGoBack(evidence, clocks, shownMs)))
    return { timeMs: shownMs, isSure: true }
  if (!isSure) return { timeMs: guess(evidence, clocks), isSure, contenderMs: goesBack ? shownMs : undefined }
  const timeMs =
    nearest(
      clocks.filter((clockMs) => areTogether(clockMs, knownMs)),
      knownMs,
    ) ?? knownMs
  return { timeMs, isSure, contenderMs: shownMs === undefined || areTogether(shownMs, timeMs) ? undefined : shownMs }
}

/**
 * Machines that lost their time in a power cut agree with each other too, and NTP soon sets them. A short step can wait
 * for that at no cost.
 */
function mayGoBack({ knownMs, unheard }: Evidence, clocks: readonly WallMs[], shownMs: WallMs): boolean {
  const stepMs = knownMs - shownMs
  const isUnopposed = unheard === 0 && clocks.every((clockMs) => clockMs < knownMs - togetherMs)
  return isUnopposed && stepMs > farMs && stepMs < backMostMs
}

/**
 * After a start, without a majority of the clocks: the earliest time that can be true, by which nothing expires or
 * fires early.
 */
function guess(
  { knownMs, clocks: heard, unheard, gatheredMs }: Evidence,
  clocks: readonly WallMs[],
): WallMs | undefined {
  if (unheard > 0 && gatheredMs < gatherMs) return undefined
  const possible = clocks.filter((clockMs) => clockMs >= knownMs - togetherMs)
  if (possible.length === 0) return Math.max(knownMs, ...heard)
  const firstMs = Math.min(...possible)
  // The other one of two machines may be about to start.
  const isRash = heard.length <= unheard && isSet(knownMs) && firstMs - knownMs > farMs && gatheredMs < patienceMs
  return isRash ? knownMs : firstMs
}
