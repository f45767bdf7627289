// Completion indexes of Indexed Jobs: sets of numbers as the text that statuses carry (`1,3-5,7`), and the index of a Pod.
// Source: Kubernetes concepts, Jobs (Indexed completion mode); JobStatus.completedIndexes.
import type { Pod } from '../generated/core-v1.ts'

/** Annotation and label of a Pod that has an index. */
export const indexKey = 'batch.kubernetes.io/job-completion-index'

/** Indexes without a gap, both ends included. */
export interface Interval {
  readonly first: number
  readonly last: number
}

/** The intervals of the text, in order and all below `count`; or what is wrong with it. */
export function parseIntervals(text: string, count: number): readonly Interval[] | string {
  const intervals: Interval[] = []
  for (const part of text === '' ? [] : text.split(',')) {
    const ends = part.split('-')
    if (ends.length > 2) return `the fragment "${part}" violates the requirement that an index interval can have at most two parts separated by '-'`
    for (const end of ends) {
      if (!/^\+?\d+$/.test(end)) return `cannot convert string to integer for index: "${end}"`
      if (Number(end) >= count) return `too large index: "${end}"`
    }
    const [first = 0, last = first] = ends.map(Number)
    const previous = intervals.at(-1)?.last ?? -1
    if (ends.length === 2 && last <= first) return `non-increasing order, previous: ${first}, current: ${last}`
    if (first <= previous) return `non-increasing order, previous: ${previous}, current: ${first}`
    intervals.push({ first, last })
  }
  return intervals
}

/** The indexes of the text, all below `count`; or what is wrong with it. */
export function parseIndexes(text: string, count: number): ReadonlySet<number> | string {
  const intervals = parseIntervals(text, count)
  if (typeof intervals === 'string') return intervals
  const indexes = new Set<number>()
  for (const { first, last } of intervals) for (let index = first; index <= last; index++) indexes.add(index)
  return indexes
}

/** The text of a set: single indexes, pairs by comma, longer runs by hyphen. */
export function formatIndexes(indexes: ReadonlySet<number>): string {
  const parts: string[] = []
  const sorted = [...indexes].sort((a, b) => a - b)
  for (let at = 0; at < sorted.length;) {
    let end = at
    while (sorted[end + 1] === (sorted[end] ?? 0) + 1) end++
    if (end === at) parts.push(`${sorted[at]}`)
    else parts.push(`${sorted[at]}${end === at + 1 ? ',' : '-'}${sorted[end]}`)
    at = end + 1
  }
  return parts.join(',')
}

/** The index of a Pod, or undefined. */
export function indexOf(pod: Pod): number | undefined {
  const text = pod.metadata.annotations?.[indexKey]
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined
}
