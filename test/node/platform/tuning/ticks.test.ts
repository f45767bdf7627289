// V8 still gives up on the shape of Node's ticks after full collections, and does not if one of them is kept.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

function givesUp(isKept: boolean): boolean {
  const script = `
    import { keepTickShape } from '${join(import.meta.dirname, '../../../../node/platform/tuning/ticks.ts')}'
    if (${isKept}) keepTickShape()
    for (let round = 0; round < 4; round++) {
      for (let tick = 0; tick < 50; tick++) await new Promise((resolve) => process.nextTick(resolve))
      await new Promise((resolve) => setImmediate(resolve))
      gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })
    }
    eval('%DebugPrint(process.nextTick)')`
  const flags = [
    '--expose-gc',
    '--allow-natives-syntax',
    '--input-type=module',
    '--disable-warning=ExperimentalWarning',
  ]
  return /DefineKeyedOwnPropertyInLiteral MEGAMORPHIC/.test(
    execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' }),
  )
}

describe('platform / tuning / ticks', () => {
  it('keeps their shape known', () => {
    deepEqual([givesUp(false), givesUp(true)], [true, false])
  })
})
