// A thread stops to give memory back only while the whole daemon has little to do.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Calm, isAtWork } from '../../../../node/platform/tuning/settling.ts'

describe('platform / tuning / settling', () => {
  it('waits while this thread works, or the others do', () => {
    deepEqual([isAtWork(0.01, 0.02), isAtWork(0.1, 0.1), isAtWork(0.02, 0.4)], [false, true, true])
  })

  /** The second at which it collects, for spans of so many seconds in which the process takes so much. */
  function collectsAt(...spans: (readonly [number, number])[]) {
    const calm = new Calm()
    const shares = spans.flatMap(([seconds, share]) => Array.from({ length: seconds / 5 }, () => share))
    return 5 + 5 * shares.findIndex((share) => calm.look(share / 3, share))
  }

  it('takes no pause between two bursts for a rest', () => {
    equal(collectsAt([10, 0.7], [15, 0.01], [10, 0.7], [60, 0.01]), 55)
  })

  it('lets a few clients finish, but waits no longer than five minutes for them', () => {
    deepEqual([collectsAt([60, 0.1], [60, 0.01]), collectsAt([600, 0.1])], [65, 300])
  })

  it('drops the code that only the start has run, and leaves the flags of V8 as they were', () => {
    const script = `
      import { cachedDataVersionTag, getHeapCodeStatistics } from 'node:v8'
      import { collectGarbage, collectStart } from '${import.meta.resolve('../../../../node/platform/tuning/settling.ts')}'
      const bytes = () => getHeapCodeStatistics().bytecode_and_metadata_size
      collectGarbage()
      const [flags, empty] = [cachedDataVersionTag(), bytes()]
      const steps = Array.from({ length: 500 }, (_, at) => new Function('list', 'list.push(' + at + ');' + 'list.push(0);'.repeat(100)))
      const run = () => steps.reduce((list, step) => (step(list), list), []).length
      run()
      const grown = bytes() - empty
      collectStart()
      console.log(grown > 500_000, bytes() - empty < grown / 2, run(), cachedDataVersionTag() === flags)`
    const said = execFileSync(
      process.execPath,
      ['--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script],
      { encoding: 'utf8' },
    )
    equal(said, 'true true 50500 true\n')
  })

  it('postpones a collection when no file descriptor is left', () => {
    const script = `
      import { throws } from 'node:assert'
      import { openSync, writeSync } from 'node:fs'
      import { isMachineBusy } from '${import.meta.resolve('../../../../node/platform/tuning/settling.ts')}'
      throws(() => { for (;;) openSync('/dev/null') }, { code: 'EMFILE' })
      writeSync(1, String(isMachineBusy()))`
    const node = [process.execPath, '--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script]
    equal(execFileSync('sh', ['-c', 'ulimit -n 128 && exec "$@"', 'sh', ...node], { encoding: 'utf8' }), 'true')
  })

  it('drops baseline code too, and the functions still run', () => {
    const script = `
      import { getHeapCodeStatistics } from 'node:v8'
      import { collectStart } from '${import.meta.resolve('../../../../node/platform/tuning/settling.ts')}'
      const bytes = () => getHeapCodeStatistics().code_and_metadata_size
      const empty = bytes()
      const steps = Array.from({ length: 100 }, (_, at) => new Function('list', ('list.push(' + at + ');').repeat(100)))
      const run = () => steps.reduce((list, step) => (step(list), list), []).length
      for (let round = 0; round < 50; round++) run()
      const grown = bytes() - empty
      collectStart()
      console.log(grown > 500_000, bytes() - empty < grown / 2, run())`
    // The baseline compiler must have finished when the code is measured.
    const flags = ['--no-concurrent-sparkplug', '--input-type=module', '--disable-warning=ExperimentalWarning']
    equal(execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' }), 'true true 10000\n')
  })
})
