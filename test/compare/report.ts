// Counts the outcomes of a run and puts them into words: equal differences together, each with one example, and the
// shares that agree with and without the known differences. Pure.
import { protobufMark } from './cases.ts'
import { isOfVerdict } from './differences.ts'
import type { Difference, DifferenceSort } from './differences.ts'
import { explanationOf, knownDifferences } from './known-differences.ts'
import type { KnownDifference } from './known/types.ts'
import type { Outcome } from './run.ts'

/** Of how many requests the answers agree. */
export interface Agreement {
  readonly verdict: number
  readonly whole: number
}

export interface Tally {
  readonly requests: number
  /** With every difference counted. */
  readonly strict: Agreement
  /** With those that are due to newer releases taken as agreement. */
  readonly sameRelease: Agreement
  /** With those that are meant taken as agreement too. */
  readonly explained: Agreement
  /** The requests that each entry of the list covers. */
  readonly covered: ReadonlyMap<KnownDifference, number>
  /** With only the differences that the list does not have. */
  readonly unexplained: readonly Outcome[]
}

const agreementOf = (outcomes: readonly Outcome[]): Agreement => ({
  verdict: outcomes.filter(({ differences }) => !differences.some(isOfVerdict)).length,
  whole: outcomes.filter(({ differences }) => differences.length === 0).length,
})

/** Counts a run. */
export function tally(outcomes: readonly Outcome[], list = knownDifferences): Tally {
  const covered = new Map(
    list.filter((known) => known.inStories !== true && known.inRecordings !== true).map((known) => [known, 0]),
  )
  const judged = outcomes.map(({ id, differences }) => ({
    id,
    differences,
    explanations: differences.map((one) => explanationOf(id.replace(protobufMark, ''), one, list)),
  }))
  for (const known of judged.flatMap(({ explanations }) => [...new Set(explanations)])) {
    if (known !== undefined) covered.set(known, (covered.get(known) ?? 0) + 1)
  }
  const without = (...excused: readonly KnownDifference['because'][]): readonly Outcome[] =>
    judged.map(({ id, differences, explanations }) => ({
      id,
      differences: differences.filter((_, at) => !excused.some((because) => because === explanations[at]?.because)),
    }))
  return {
    requests: outcomes.length,
    strict: agreementOf(outcomes),
    sameRelease: agreementOf(without('newer')),
    explained: agreementOf(without('newer', 'meant')),
    covered,
    unexplained: without('newer', 'meant', 'unmended').filter(({ differences }) => differences.length > 0),
  }
}

const headings: { readonly [sort in DifferenceSort]: string } = {
  accepted: 'ACCEPTED, and refused there',
  refused: 'REFUSED, and accepted there',
  code: 'code',
  cause: 'cause',
  order: 'order of causes',
  repeated: 'number of equal causes',
  message: 'message',
  object: 'object',
  warning: 'warning',
}

/** What equal differences have in common: the end of the field, and the words without the values. */
function groupOf({ sort, where, real, ours }: Difference): string {
  const general = (text: string): string =>
    text
      .replaceAll(/"(?:[^"\\]|\\.)*"/g, '_')
      .replaceAll(/[{[].*[}\]]/gs, '_')
      .replaceAll(/[\w-]+(\.[\w-]+)+/g, '_')
      .replaceAll(/-?\d+/g, '0')
      .slice(0, 90)
  const field = where
    .replaceAll(/\[[^\]]*\]/g, '')
    .split('.')
    .slice(-2)
    .join('.')
  return [sort, field, general(real), general(ours)].join('\n')
}

/** Two texts, short, from a little before the place where they part. */
function excerpts(real: string, ours: string, width: number): readonly string[] {
  const [left = '', right = ''] = [real, ours].map((text) =>
    text.replaceAll(/(.)\1{20,}/g, '$1$1$1…').replaceAll('\n', '\\n'),
  )
  let same = 0
  while (same < left.length && left[same] === right[same]) same += 1
  const from = same < width / 2 ? 0 : same - 40
  return [left, right].map((text) => (text === '' ? '-' : `${from > 0 ? '…' : ''}${text.slice(from, from + width)}`))
}

/**
 * The unexplained differences, the most frequent first: at most `most` groups, with texts of at most `width`
 * characters.
 */
export function differenceLines({ unexplained }: Tally, most: number, width: number): readonly string[] {
  const all = unexplained.flatMap(({ id, differences }) => differences.map((difference) => ({ id, difference })))
  const groups = [...Map.groupBy(all, ({ difference }) => groupOf(difference)).values()]
    .map((members) => ({ members, requests: new Set(members.map(({ id }) => id)).size }))
    .sort((a, b) => b.requests - a.requests)
  const lines = groups.slice(0, most).flatMap(({ members, requests }) =>
    members.slice(0, 1).flatMap(({ id, difference }) => {
      const [real, ours] = excerpts(difference.real, difference.ours, width)
      return [
        `${requests} x ${headings[difference.sort]} ${difference.where.slice(0, width)}  (${id})`,
        `    real: ${real}`,
        `    ours: ${ours}`,
      ]
    }),
  )
  return groups.length > most ? [...lines, `... and ${groups.length - most} more groups`] : lines
}

/** The totals: what the list covers, where the rest lies, and the shares. */
export function totalLines({
  requests,
  strict,
  sameRelease,
  explained,
  covered,
  unexplained,
}: Tally): readonly string[] {
  const share = (count: number): string => `${count} (${(Math.floor((10_000 * count) / requests) / 100).toFixed(2)} %)`
  const shares = ({ verdict, whole }: Agreement): string =>
    `the same verdict ${share(verdict)}, the same whole answer ${share(whole)}`
  const byKind = [...Map.groupBy(unexplained, ({ id }) => id.split('/')[0])].sort(([, a], [, b]) => b.length - a.length)
  const ofVerdict = (some: readonly Outcome[]): number => some.length - agreementOf(some).verdict
  return [
    ...[...covered]
      .filter(([, count]) => count > 0)
      .map(([known, count]) => `${String(count).padStart(6)} known (${known.because}): ${known.reason}`),
    `unexplained (of them verdicts): ${byKind.map(([kind, some]) => `${kind} ${some.length} (${ofVerdict(some)})`).join(', ') || 'none'}`,
    `${requests} requests`,
    `every difference counted:    ${shares(strict)}`,
    `without the newer ones:      ${shares(sameRelease)}`,
    `without newer and meant:     ${shares(explained)}`,
  ]
}

/** The shares that must agree, without the differences that are meant or due to newer releases. */
export const goal: Agreement = { verdict: 0.999, whole: 0.99 }

const reaches = (requests: number, { verdict, whole }: Agreement): boolean =>
  verdict >= goal.verdict * requests && whole >= goal.whole * requests

/** Whether a whole run reaches the goal. */
export const meetsGoal = ({ requests, explained }: Tally): boolean => reaches(requests, explained)

/**
 * The same for a part of a run. Which of the unmended differences fall into it is chance, so only those count that the
 * list lacks.
 */
export function partMeetsGoal({ requests, unexplained }: Tally): boolean {
  const ofVerdict = unexplained.length - agreementOf(unexplained).verdict
  return reaches(requests, { verdict: requests - ofVerdict, whole: requests - unexplained.length })
}
