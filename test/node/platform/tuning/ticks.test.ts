// V8 still knows the shape of Node's ticks after full collections, whether a literal or a class makes them.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

/** The states of the inline caches that set the computed keys of a tick. */
function cacheStates(): ReadonlySet<string> {
  const script = `
    import { executionAsyncResource } from 'node:async_hooks'
    import { keepTickShape } from '${join(import.meta.dirname, '../../../../node/platform/tuning/ticks.ts')}'
    keepTickShape()
    for (let round = 0; round < 4; round++) {
      for (let tick = 0; tick < 50; tick++) await new Promise((resolve) => process.nextTick(resolve))
      await new Promise((resolve) => setImmediate(resolve))
      gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })
    }
    process.nextTick(() => {
      const { constructor } = executionAsyncResource()
      eval('%DebugPrint(constructor === Object ? process.nextTick : constructor)')
    })`
  const flags = [
    '--expose-gc',
    '--allow-natives-syntax',
    '--input-type=module',
    '--disable-warning=ExperimentalWarning',
  ]
  const printed = execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' })
  return new Set(printed.match(/(?<=(DefineKeyedOwnPropertyInLiteral|StoreKeyedStrict) )\w+MORPHIC/g))
}

describe('platform / tuning / ticks', () => {
  it('keeps their shape known', () => {
    deepEqual(cacheStates(), new Set(['MONOMORPHIC']))
  })
})
