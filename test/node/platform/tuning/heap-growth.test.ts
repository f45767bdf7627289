// How far a heap may grow, by its size; and that V8 still has the rule that is set.
import { deepEqual, equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { Bursts, heapGrowth } from '../../../../node/platform/tuning/heap-growth.ts'

describe('platform / tuning / heap growth', () => {
  it('leaves small heaps to V8 while there is little to do, and gives room to others', () => {
    equal(heapGrowth(60 * 1024 * 1024, false), 0)
    deepEqual(
      [30, 90, 180, 900].map((mebibytes) => heapGrowth(mebibytes * 1024 * 1024, true)),
      [150, 100, 50, 30],
    )
    equal(heapGrowth(200 * 1024 * 1024, false), 30)
  })

  /** The seconds in which the answer changes, for spans of so many seconds with so much work. */
  function changes(...spans: (readonly [number, number])[]): readonly string[] {
    const bursts = new Bursts(100)
    const answers = spans.flatMap(([seconds, utilization]) =>
      Array.from({ length: seconds }, () => bursts.look(utilization)),
    )
    return answers.flatMap((answer, at) => (answer === (answers[at - 1] ?? 'none') ? [] : [`${at + 1} ${answer}`]))
  }

  it('a burst begins within seconds, outlasts a pause, and is over once, after about half a minute of rest', () => {
    deepEqual(changes([15, 0], [10, 0.9], [20, 0], [5, 0.9], [60, 0]), ['18 on', '77 over', '78 none'])
  })

  it('is forgotten once, so long after the last of several bursts', () => {
    deepEqual(changes([10, 0.9], [60, 0], [10, 0.9], [400, 0]), [
      '3 on',
      '37 over',
      '38 none',
      '73 on',
      '107 over',
      '108 none',
      '207 forgotten',
      '208 none',
    ])
  })

  it('a collection or a long list now and then is no burst', () => {
    deepEqual(changes([1, 1], [9, 0.01], [1, 1], [30, 0.01]), [])
  })

  it('collecting gives back the room for young objects', () => {
    const script = `
      import { getHeapSpaceStatistics } from 'node:v8'
      import { collectGarbage } from '${join(import.meta.dirname, '../../../../node/platform/tuning/settling.ts')}'
      const young = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size / 2 ** 20
      let kept = []
      for (let i = 0; i < 1e6; i++) kept = i % 1e5 === 0 ? [] : [{ i }, kept]
      kept = []
      const before = young()
      collectGarbage()
      console.log(before >= 4, young() <= 2)`
    equal(
      execFileSync(process.execPath, ['--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script], {
        encoding: 'utf8',
      }),
      'true true\n',
    )
  })

  it('sets a rule that V8 has, whose default is its own', () => {
    match(
      execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }),
      /--heap-growing-percent .*\n +type: int +default: (--heap-growing-percent=)?0\n/,
    )
  })
})
