// V8 still has the rule that is set, and follows it in a process that runs already.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

function getsTurbofan(isDeferred: boolean, calls: number) {
  const script = `
    import { deferTurbofan } from '${join(import.meta.dirname, '../../../../node/platform/tuning/tiering.ts')}'
    if (${isDeferred}) deferTurbofan({ after: (_, run) => run() })
    Array.from({ length: ${calls} }, function measured(_, at) { return (at * 31 + 7) % 13 })`
  const flags = [
    '--trace-opt',
    '--no-concurrent-recompilation',
    '--input-type=module',
    '--disable-warning=ExperimentalWarning',
  ]
  return /JSFunction measured .*TURBOFAN/.test(
    execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' }),
  )
}

describe('platform / tuning / tiering', () => {
  it('leaves to Turbofan only what is called very often', () => {
    deepEqual(
      [getsTurbofan(false, 20_000), getsTurbofan(true, 20_000), getsTurbofan(true, 400_000)],
      [true, false, true],
    )
  })
})
