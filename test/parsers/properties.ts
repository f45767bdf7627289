// Runs the properties of a parser: one batch of cases from a fixed seed, or batches from random seeds for
// SHOAL_FUZZ_SECONDS. docs/development.md describes fuzzing.
import { ok } from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'

const fuzzMs = 1_000 * Number(process.env['SHOAL_FUZZ_SECONDS'] ?? 0)
const fixedSeed = Number(process.env['SHOAL_FUZZ_SEED'] ?? 1)
const casesPerBatch = 200

/** CPU time for one input. Long inputs take far less in linear time and far more in quadratic time, on any machine. */
const maxCaseCpuMs = 5_000

/** Checks one batch of cases. */
export type Property = (seed: number) => Promise<void>

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

/** Fails if `check` throws or takes too much CPU time. */
export async function endsQuickly(check: () => unknown): Promise<void> {
  const startMs = cpuMs()
  await check()
  const usedMs = cpuMs() - startMs
  ok(usedMs < maxCaseCpuMs, `one input took ${Math.round(usedMs)} ms of CPU time`)
}

/** The property that `check` passes quickly for all inputs. */
export function forAll<Input>(inputs: fc.Arbitrary<Input>, check: (input: Input) => unknown): Property {
  const property = fc.property(inputs, (input) => endsQuickly(() => check(input)))
  // Shrinking would run a slow case hundreds of times.
  return (seed) => fc.assert(property, { seed, numRuns: casesPerBatch, endOnFailure: true })
}

async function fuzz(property: Property, durationMs: number): Promise<void> {
  const endMs = performance.now() + durationMs
  const startCpuMs = cpuMs()
  let cases = 0
  while (performance.now() < endMs) {
    await property(randomInt(2 ** 31))
    cases += casesPerBatch
    // Lets the streams of this batch close.
    await setImmediate()
  }
  console.log(`    ${cases} cases in ${Math.round(cpuMs() - startCpuMs)} ms of CPU time:`)
}

/** Declares a test for each property of one parser. They share the time for fuzzing equally. */
export function itHolds(properties: Readonly<Record<string, Property>>): void {
  const entries = Object.entries(properties)
  for (const [title, property] of entries) {
    if (fuzzMs > 0) it(title, () => fuzz(property, fuzzMs / entries.length)).timeout(0)
    else it(title, () => property(fixedSeed))
  }
}
