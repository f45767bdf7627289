// The record of earlier test runs in this checkout, for `--resume` and `--status`.
// It is a file of tab-separated lines that is only appended to, so that runs side by side do not overwrite each other.
import { appendFileSync, existsSync, readFileSync } from 'node:fs'

/** The start of a run, or the end of a job. */
export interface Entry {
  readonly time: string
  readonly commit: string
  /** The job, or the parts with which the run was started. */
  readonly name: string
  readonly event: 'started' | 'passed' | 'failed'
}

/** Adds an entry with the current time. */
export function record(file: string, { commit, name, event }: Omit<Entry, 'time'>): void {
  appendFileSync(file, `${[new Date().toISOString(), commit, name, event].join('\t')}\n`)
}

/** All entries, the oldest first. Incomplete lines are ignored. */
export function readHistory(file: string): readonly Entry[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.flatMap((line): readonly Entry[] => {
    const [time = '', commit = '', name = '', event] = line.split('\t')
    return event === 'started' || event === 'passed' || event === 'failed' ? [{ time, commit, name, event }] : []
  })
}

/** The jobs that have passed since this run was last started, and not failed afterwards. Undefined if it never was. */
export function passedSinceStart(history: readonly Entry[], run: string): ReadonlySet<string> | undefined {
  const start = history.findLastIndex(({ name, event }) => event === 'started' && name === run)
  if (start === -1) return undefined
  const passed = new Set<string>()
  for (const { name, event } of history.slice(start)) {
    if (event === 'passed') passed.add(name)
    if (event === 'failed') passed.delete(name)
  }
  return passed
}

/** A line for each job: on which commit it last passed, and whether it has failed since. */
export function statusLines(history: readonly Entry[], jobs: readonly string[]): readonly string[] {
  const width = Math.max(...jobs.map((job) => job.length))
  return jobs.map((job) => {
    const results = history.filter(({ name, event }) => name === job && event !== 'started')
    const pass = results.findLast(({ event }) => event === 'passed')
    const latest = results.at(-1)
    const passed = pass === undefined ? 'never passed' : `last passed on ${pass.commit} (${pass.time.slice(0, 10)})`
    const failed = latest?.event === 'failed' ? `, failed on ${latest.commit}` : ''
    return `${job.padEnd(width)}  ${passed}${failed}`
  })
}
