// The daemon's own watches wait only in a long stream while processors are short, all together, and never beyond one of
// its requests.
import { deepEqual, equal } from 'node:assert/strict'
import { InformerPace } from '../../../../node/apiserver/flow/informer-pace.ts'
import { streamBatches, watchGatherMs } from '../../../../node/apiserver/limits.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** A pace that has seen the longest run of changes that is no stream yet. */
async function world(isShort = true) {
  const clock = new ManualClock()
  const pace = new InformerPace(clock, () => isShort)
  const heard: string[] = []
  const watch = async (changes: string[]) => {
    for (const change of changes) {
      await pace.beforeChange()
      heard.push(change)
    }
  }
  /** Changes that one watch has together, after so long. */
  const happen = async (afterMs: number, ...changes: string[]) => {
    clock.advance(afterMs)
    await endOfTurn()
    void watch(changes)
    await endOfTurn()
  }
  for (let batch = 0; batch < streamBatches; batch++) await happen(1, 'early', 'early')
  equal(heard.splice(0).length, 2 * streamBatches)
  return { pace, heard, happen }
}

describe('apiserver / informer pace', () => {
  it('keeps no change waiting if there is a processor to spare', async () => {
    const { heard, happen } = await world(false)
    await happen(1, 'a')
    deepEqual(heard, ['a'])
  })

  it('holds all watches of a stream until the same moment, and then lets them catch up', async () => {
    const { heard, happen } = await world()
    for (let round = 0; round < 2; round++) {
      await happen(1, 'pod 1', 'pod 2', 'pod 3')
      await happen(watchGatherMs - 1, 'claim')
      deepEqual(heard, [])
      await happen(1)
      deepEqual(heard.splice(0), ['pod 1', 'claim', 'pod 2', 'pod 3'])
    }
  })

  it('a pause ends the stream', async () => {
    const { heard, happen } = await world()
    await happen(watchGatherMs, 'a')
    await happen(1, 'b')
    deepEqual(heard, ['a', 'b'])
  })

  it('a request of the daemon is answered after all that had gathered, and no time passes for it', async () => {
    const { pace, heard, happen } = await world()
    equal(pace.beforeAnswer(), undefined)
    await happen(1, 'a', 'b', 'c')
    await pace.beforeAnswer()
    deepEqual(heard, ['a', 'b', 'c'])
  })
})
