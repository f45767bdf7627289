// Tries mutants against test files: measures what each test covers, and then gets a verdict on each mutant.
import { digestOf, type Entry, record } from './history.ts'
import type { Mutant } from './operators.ts'
import { Sandbox } from './sandbox.ts'
import type { Machine, TestName } from './types.ts'
import { controlTimeoutMs, type Coverage, judge, type Verdict } from './verdict.ts'

/** Whether no test notices the mutant. */
export const isAlive = (verdict: Verdict | undefined): boolean => verdict !== 'killed' && verdict !== 'timeout'

/** Each test of a file on its own; or the whole file as one, if a test needs those before it. */
async function coverageOf(sandbox: Sandbox, file: string): Promise<readonly Coverage[]> {
  async function measure(test: TestName): Promise<Coverage | string> {
    const { outcome, message, ms, covered } = await sandbox.run({ test, timeoutMs: controlTimeoutMs })
    return outcome === 'passed' ? { test, ms, covered: new Set(covered) } : message
  }
  const singles: (Coverage | string)[] = []
  for (const title of await sandbox.load(file)) singles.push(await measure({ file, title }))
  if (singles.every((single) => typeof single !== 'string')) return singles
  const whole = await measure({ file })
  if (typeof whole === 'string') throw new Error(`${file} fails without a mutant: ${whole}`)
  return [...singles.filter((single) => typeof single !== 'string'), whole]
}

/** The verdicts by the ids of the mutants. What `history` has settled is not run again. */
export async function runCampaign(
  mutants: readonly Mutant[],
  testFiles: readonly string[],
  history: ReadonlyMap<string, Entry>,
  machine: Machine | undefined,
): Promise<ReadonlyMap<string, Verdict | undefined>> {
  const verdicts = new Map(mutants.map(({ id }) => [id, history.get(id)?.verdict]))
  const digests = new Map(testFiles.map((file) => [file, digestOf(file)]))
  const isUntried = (id: string, file: string): boolean =>
    history.get(id)?.survived.includes(digests.get(file) ?? '') !== true
  const open = mutants.filter(({ id }) => isAlive(verdicts.get(id)))
  const sources = [...new Set(open.map(({ file }) => file))]
  const measuring = new Sandbox(sources, 'coverage', machine)
  const mutating = new Sandbox(sources, 'mutants', machine)
  try {
    const coverage: Coverage[] = []
    for (const file of testFiles) {
      if (open.some(({ id }) => isUntried(id, file))) coverage.push(...(await coverageOf(measuring, file)))
    }
    await measuring.stop()
    for (const { id } of open) {
      const found = await judge(
        mutating,
        id,
        coverage.filter(({ test }) => isUntried(id, test.file)),
      )
      const verdict = found === 'uncovered' ? (verdicts.get(id) ?? found) : found
      verdicts.set(id, verdict)
      record({ id, verdict, survived: isAlive(verdict) ? [...digests.values()] : [] })
    }
    return verdicts
  } finally {
    await Promise.all([measuring.stop(), mutating.stop()])
  }
}
