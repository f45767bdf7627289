// Keeps the verdicts of earlier runs in .cache, so that `--survivors` repeats only what may have another result.
import { hash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from './sandbox.ts'
import type { Verdict } from './verdict.ts'

/** The last verdict on a mutant. */
export interface Entry {
  readonly id: string
  readonly verdict: Verdict
  /** The digests of the test files that it has survived. */
  readonly survived: readonly string[]
}

const path = join(root, '.cache/mutants/verdicts.jsonl')

/** Changes when the file does. */
export const digestOf = (file: string): string => hash('sha256', readFileSync(join(root, file))).slice(0, 8)

/** By the ids of mutants. */
export function readHistory(): ReadonlyMap<string, Entry> {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
  return new Map(lines.map((line): Entry => JSON.parse(line)).map((entry) => [entry.id, entry]))
}

/** Saves a verdict at once, so that an interrupted run can be continued. */
export function record(entry: Entry): void {
  mkdirSync(dirname(path), { recursive: true })
  appendFileSync(path, `${JSON.stringify(entry)}\n`)
}
