// Decides whether the tests kill a mutant. A failure counts only if the mutant is its cause, and not a busy machine or
// what an earlier mutant has left in the process.
import type { Result, TestName, TrialRunner } from './types.ts'

/** A test that passes without a mutant: how long that takes, and which mutants it covers. */
export interface Coverage {
  readonly test: TestName
  readonly ms: number
  readonly covered: ReadonlySet<string>
}

/** `timeout`: a test never ends with the mutant. `uncovered`: it changes nothing in any test. */
export type Verdict = 'killed' | 'timeout' | 'survived' | 'uncovered'

/** For a test without a mutant. */
export const controlTimeoutMs = 120_000

/** A test that fails later than this may have run into a deadline of its own. */
const promptFailureMs = 1000

/** Runs a test without a mutant, in a new process if need be. Throws if it fails there, too. */
async function runControl(runner: TrialRunner, test: TestName): Promise<Result & { readonly wasRestarted: boolean }> {
  const first = await runner.run({ test, timeoutMs: controlTimeoutMs })
  if (first.outcome === 'passed') return { ...first, wasRestarted: false }
  await runner.stop()
  const second = await runner.run({ test, timeoutMs: controlTimeoutMs })
  if (second.outcome === 'passed') return { ...second, wasRestarted: true }
  throw new Error(`${test.title ?? test.file} fails without a mutant: ${second.message}`)
}

async function tryTest(runner: TrialRunner, mutant: string, { test, ms }: Coverage): Promise<Result['outcome']> {
  const first = await runner.run({ test, mutant, timeoutMs: 1500 + 3 * ms })
  if (first.outcome === 'passed') return 'passed'
  const control = await runControl(runner, test)
  if (first.outcome === 'failed' && first.ms < promptFailureMs && !control.wasRestarted) return 'failed'
  // The control run has just shown how slow the machine is now.
  const second = await runner.run({ test, mutant, timeoutMs: 3000 + 5 * control.ms })
  return second.outcome
}

/** Runs the tests that cover the mutant, the fastest first, until one fails. */
export async function judge(runner: TrialRunner, mutant: string, tests: readonly Coverage[]): Promise<Verdict> {
  const covering = tests.filter(({ covered }) => covered.has(mutant)).sort((a, b) => a.ms - b.ms)
  for (const test of covering) {
    const outcome = await tryTest(runner, mutant, test)
    if (outcome !== 'passed') return outcome === 'timeout' ? 'timeout' : 'killed'
  }
  return covering.length === 0 ? 'uncovered' : 'survived'
}
