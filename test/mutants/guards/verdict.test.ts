// A mutant counts as killed only if it is the cause of a failure.
import { equal, rejects } from 'node:assert/strict'
import type { Result, TrialRunner } from './types.ts'
import { judge } from './verdict.ts'

type Outcome = Result['outcome']

/** The verdict if the trials end so, and what they were. All trials after these pass. */
async function verdictAfter(outcomes: Outcome[], ms = 1): Promise<string> {
  const trials: string[] = []
  const runner: TrialRunner = {
    run: async ({ test, mutant }) => {
      trials.push(mutant === undefined ? 'control' : test.file)
      return { outcome: outcomes.shift() ?? 'passed', ms, message: '', covered: [], titles: [] }
    },
    stop: async () => void trials.push('restart'),
  }
  const testOf = (file: string, tookMs: number, ...covered: string[]) => ({
    test: { file },
    ms: tookMs,
    covered: new Set(covered),
  })
  const verdict = await judge(runner, 'm', [testOf('slow', 9, 'm'), testOf('other', 1), testOf('fast', 2, 'm')])
  return `${verdict}: ${trials.join(' ')}`
}

describe('mutants / guards / verdict', () => {
  it('runs the covering tests, the fastest first, until one fails', async () => {
    equal(await verdictAfter([]), 'survived: fast slow')
    equal(await verdictAfter(['failed']), 'killed: fast control')
  })

  it('believes a timeout, a crash or a late failure only the second time', async () => {
    for (const outcome of ['timeout', 'crashed', 'failed'] as const)
      equal(await verdictAfter([outcome], 5000), 'survived: fast control fast slow')
    equal(await verdictAfter(['timeout', 'passed', 'timeout']), 'timeout: fast control fast')
  })

  it('does not blame the mutant if the test fails without it', async () => {
    equal(await verdictAfter(['failed', 'failed']), 'survived: fast control restart control fast slow')
    await rejects(verdictAfter(['failed', 'failed', 'failed']), /fast fails without a mutant/)
  })
})
