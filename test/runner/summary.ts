// The last lines of a test run: the slowest jobs and tests, what failed, what was not run, and the sum. Pure.
import type { NotRun, Outcome } from './job.ts'

const slowestShown = 10
/** Of each failed job. Logs of CI are often cut to their end, so the cause stands there. */
const causeLines = 7
const causeColumns = 160
/** Of the jobs that were left out for one reason. */
const namesShown = 5

interface Timed {
  readonly name: string
  readonly seconds: number
}

/** The tests whose time mocha has printed. */
function timedTests({ job, output }: Outcome): readonly Timed[] {
  const lines = [...output.matchAll(/✔ (.*) \((\d+)ms\)$/gm)]
  return lines.map(([, title, ms]) => ({ name: `${job.name}: ${title}`, seconds: Number(ms) / 1000 }))
}

function slowest(what: string, all: readonly Timed[]): readonly string[] {
  const shown = all.toSorted((a, b) => b.seconds - a.seconds).slice(0, slowestShown)
  const lines = shown.map(({ name, seconds }) => `${seconds.toFixed(0).padStart(6)} s  ${name}`)
  return lines.length === 0 ? [] : [`The slowest ${what}:`, ...lines]
}

/** The sum of mocha's lines such as `12 passing`. */
function counted(output: string, word: 'passing' | 'failing' | 'pending'): number {
  const lines = [...output.matchAll(new RegExp(`^  (\\d+) ${word}`, 'gm'))]
  return lines.reduce((sum, [, count]) => sum + Number(count), 0)
}

/** The first failure that mocha has listed, without its stack; else the last lines of the output. */
function causeOf(output: string): readonly string[] {
  const listed = output.split(/^  \d+ failing$/m)[1]
  const lines = (listed ?? output).split('\n').map((line) => line.trim())
  const telling = lines.filter((line) => line !== '' && !line.startsWith('at '))
  const shown = listed === undefined ? telling.slice(-causeLines) : telling.slice(0, causeLines)
  return shown.map((line) => `    ${line.slice(0, causeColumns)}`)
}

const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

/** For each skipped test its job, and the reason that skip.ts has added to its title. */
function skippedTests({ job, output }: Outcome): readonly NotRun[] {
  const reasons = [...output.matchAll(/^ +- .* \(skipped: (.*)\)$/gm)].map(([, reason]) => reason)
  const length = Math.max(reasons.length, counted(output, 'pending'))
  return Array.from({ length }, (_, index) => ({ name: job.name, reason: reasons[index] ?? 'no reason given' }))
}

/** A line for each reason, with the count and the first names. */
function byReason(label: string, noun: string, all: readonly NotRun[]): readonly string[] {
  return [...Map.groupBy(all, ({ reason }) => reason)].map(([reason, group]) => {
    const names = [...new Set(group.map(({ name }) => name))]
    const shown = names.length > namesShown ? [...names.slice(0, namesShown), '…'] : names
    return `${label}: ${plural(group.length, noun)} (${shown.join(', ')}): ${reason}`
  })
}

/** A job that fails outside of a test counts as one failed test. */
export function summary(outcomes: readonly Outcome[], notRun: readonly NotRun[], seconds: number): readonly string[] {
  const failures = outcomes.filter(({ passed }) => !passed)
  const passedTests = outcomes.reduce((sum, { output }) => sum + counted(output, 'passing'), 0)
  const failedTests = failures.reduce((sum, { output }) => sum + Math.max(1, counted(output, 'failing')), 0)
  const skipped = outcomes.flatMap(skippedTests)
  return [
    ...slowest(
      'jobs',
      outcomes.map(({ job, seconds: took }) => ({ name: job.name, seconds: took })),
    ),
    ...slowest('tests', outcomes.flatMap(timedTests)),
    ...failures.flatMap(({ job, output }) => [`FAILED: ${job.name}`, ...causeOf(output)]),
    ...byReason('NOT RUN', 'job', notRun),
    ...byReason('SKIPPED', 'test', skipped),
    `${plural(outcomes.length, 'job')} in ${seconds.toFixed(0)} s, ${notRun.length} not run`,
    `${passedTests} passed, ${failedTests} failed, ${skipped.length} skipped`,
  ]
}
