// The unified diff of two lists of lines. Lines are paired by the method of Ratcliff and Obershelp, as in Kubernetes'
// messages: the longest run that both have, then the same before it and after it. Libraries that look for the shortest
// diff cut other hunks.
import { diffStepsMost } from '../limits.ts'

/** The lines from `start` up to, and without, `end`. */
interface Range {
  readonly start: number
  readonly end: number
}

/** Lines of the old text, and those that stand in their place in the new one. */
interface Stretch {
  readonly old: Range
  readonly now: Range
}

/** Equal lines, and where they begin in each text. */
interface Run {
  readonly old: number
  readonly now: number
  readonly length: number
}

const contextLines = 3
const longText = 200

const lengthOf = ({ start, end }: Range): number => end - start

/** Where each line stands. In a long text, a line that makes up more than a hundredth starts no run. */
function placesOf(lines: readonly string[]): ReadonlyMap<string | undefined, readonly number[]> {
  const most = lines.length < longText ? Infinity : Math.floor(lines.length / 100) + 1
  return new Map([...Map.groupBy(lines.keys(), (at) => lines[at])].filter(([, places]) => places.length <= most))
}

/** The stretches that differ, in their order; undefined if finding them takes too many steps. */
function changesOf(oldLines: readonly string[], newLines: readonly string[]): readonly Stretch[] | undefined {
  const places = placesOf(newLines)
  let steps = 0

  function longestRun({ old, now }: Stretch): Run {
    let best: Run = { old: old.start, now: now.start, length: 0 }
    let endingAbove = new Map<number, number>()
    for (let line = old.start; line < old.end; line++) {
      const candidates = places.get(oldLines[line]) ?? []
      const endingHere = new Map<number, number>()
      for (const place of candidates.filter((at) => at >= now.start && at < now.end)) {
        const length = (endingAbove.get(place - 1) ?? 0) + 1
        endingHere.set(place, length)
        if (length > best.length) best = { old: line - length + 1, now: place - length + 1, length }
      }
      endingAbove = endingHere
      steps += candidates.length + 1
    }
    return best
  }

  /** With the frequent lines around it. */
  function widened(run: Run, { old, now }: Stretch): Run {
    const isEqualAt = (offset: number): boolean => oldLines[run.old + offset] === newLines[run.now + offset]
    const [first, last] = [
      Math.max(old.start - run.old, now.start - run.now),
      Math.min(old.end - run.old, now.end - run.now),
    ]
    let [from, to] = [0, run.length]
    while (from > first && isEqualAt(from - 1)) from -= 1
    while (to < last && isEqualAt(to)) to += 1
    return { old: run.old + from, now: run.now + from, length: to - from }
  }

  const changes: Stretch[] = []
  const open: Stretch[] = [{ old: { start: 0, end: oldLines.length }, now: { start: 0, end: newLines.length } }]
  for (let stretch = open.pop(); stretch !== undefined; stretch = open.pop()) {
    if (steps > diffStepsMost) return undefined
    const { old, now } = stretch
    const run = widened(longestRun(stretch), stretch)
    if (run.length > 0) {
      open.push({ old: { ...old, start: run.old + run.length }, now: { ...now, start: run.now + run.length } })
      open.push({ old: { ...old, end: run.old }, now: { ...now, end: run.now } })
    } else if (lengthOf(old) + lengthOf(now) > 0) changes.push(stretch)
  }
  return changes
}

/** Changes whose contexts would touch are one hunk. */
function hunksOf(changes: readonly Stretch[]): readonly (readonly Stretch[])[] {
  const hunks: Stretch[][] = []
  let end = -Infinity
  for (const change of changes) {
    if (change.old.start - end > 2 * contextLines) hunks.push([])
    hunks.at(-1)?.push(change)
    end = change.old.end
  }
  return hunks
}

function rangeText(start: number, length: number): string {
  if (length === 1) return String(start + 1)
  return `${length === 0 ? start : start + 1},${length}`
}

function hunkLines(
  hunk: readonly Stretch[],
  oldLines: readonly string[],
  newLines: readonly string[],
): readonly string[] {
  const [oldStart = 0, newStart = 0] = [hunk[0]?.old.start, hunk[0]?.now.start]
  const above = Math.min(contextLines, oldStart)
  const marked = (mark: string, lines: readonly string[], start: number, end: number): readonly string[] =>
    lines.slice(start, end).map((line) => mark + line)
  const body = [
    ...marked(' ', oldLines, oldStart - above, oldStart),
    ...hunk.flatMap(({ old, now }, at) => [
      ...marked('-', oldLines, old.start, old.end),
      ...marked('+', newLines, now.start, now.end),
      ...marked(' ', oldLines, old.end, hunk[at + 1]?.old.start ?? old.end + contextLines),
    ]),
  ]
  const without = (mark: string): number => body.filter((line) => !line.startsWith(mark)).length
  return [`@@ -${rangeText(oldStart - above, without('+'))} +${rangeText(newStart - above, without('-'))} @@`, ...body]
}

/**
 * The hunks, without names of files; empty if the lines are the same, and undefined if they differ in too many ways.
 */
export function unifiedDiff(oldLines: readonly string[], newLines: readonly string[]): string | undefined {
  const changes = changesOf(oldLines, newLines)
  if (changes === undefined) return undefined
  return hunksOf(changes)
    .flatMap((hunk) => hunkLines(hunk, oldLines, newLines))
    .map((line) => `${line}\n`)
    .join('')
}
