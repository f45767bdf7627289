// Estimates how much a volume's copies send in a day, as a moving average over about one day. Pure.
import { numberIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'

const dayMs = 86_400_000

/** What a repository has received in some time, without its first copy. */
export interface Traffic {
  readonly bytes: number
  readonly overMs: number
}

/** The traffic that this JSON describes, if any. */
export function trafficIn(value: Json): Traffic | undefined {
  const bytes = numberIn(value, 'bytes') ?? -1
  const overMs = numberIn(value, 'overMs') ?? 0
  return bytes >= 0 && overMs > 0 ? { bytes, overMs } : undefined
}

/** Adds the traffic of one copy, and drops the share of the earlier traffic that no longer fits into a day. */
export function withTraffic(before: Traffic | undefined, added: Traffic): Traffic | undefined {
  // It is the first copy, or the clock was set back.
  if (added.overMs <= 0) return before
  if (before === undefined || added.overMs >= dayMs) return added
  const keptMs = Math.min(before.overMs, dayMs - added.overMs)
  const keptBytes = Math.round((before.bytes * keptMs) / before.overMs)
  return { bytes: keptBytes + added.bytes, overMs: keptMs + added.overMs }
}

/** The sum of these rates, in bytes a day. */
export const dailyBytes = (all: readonly Traffic[]): number =>
  Math.round(all.reduce((sum, { bytes, overMs }) => sum + (bytes * dayMs) / overMs, 0))
