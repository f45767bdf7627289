// When holes in a heap are worth a pause; and that V8 leaves them while it is told to, and closes them when a daemon
// rests.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { isFragmented } from '../../../../node/platform/tuning/compaction.ts'

const tuning = join(import.meta.dirname, '../../../../node/platform/tuning')

describe('platform / tuning / compaction', () => {
  it('holes count if they are more than half of a heap, and more than 64 MiB', () => {
    const heaps = [
      [70, 10],
      [80, 10],
      [390, 200],
      [410, 200],
    ] as const
    deepEqual(
      heaps.map(([size, used]) => isFragmented(size * 2 ** 20, used * 2 ** 20)),
      [false, true, false, true],
    )
  })

  it('holes stay while it is deferred, and go with the collection at rest', () => {
    const script = `
      import { getHeapSpaceStatistics } from 'node:v8'
      import { deferCompaction } from '${tuning}/compaction.ts'
      import { collectGarbage } from '${tuning}/settling.ts'
      const holes = () => getHeapSpaceStatistics().filter((space) => space.space_name === 'old_space').map((old) => (old.space_size - old.space_used_size) / 2 ** 20)[0]
      const shrink = () => gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })
      const kept = Array.from({ length: 50_000 }, () => Array(64).fill(0))
      shrink()
      deferCompaction()
      for (let at = 0; at < kept.length; at++) if (at % 10 > 0) kept[at] = undefined
      shrink()
      const before = holes()
      collectGarbage()
      console.log(before > 15, holes() < 8, kept.length)`
    equal(
      execFileSync(
        process.execPath,
        ['--expose-gc', '--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script],
        { encoding: 'utf8' },
      ),
      'true true 50000\n',
    )
  })
})
