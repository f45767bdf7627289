// A watch rests after it has written only if processors are short, and never while it has something to catch up on.
import { deepEqual, equal } from 'node:assert/strict'
import { WatchPace } from '../../../../node/apiserver/flow/watch-pace.ts'
import { watchGatherMs } from '../../../../node/apiserver/limits.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

async function turns() {
  for (let turn = 0; turn < 3; turn++) await endOfTurn()
}

function world(isShort: boolean, taken: () => Promise<boolean> = () => Promise.resolve(true)) {
  const clock = new ManualClock()
  const written: number[] = []
  const sink = new WatchPace(clock, () => isShort).paced({
    write: (bytes) => {
      written.push(...bytes)
      return taken()
    },
    end: () => undefined,
  })
  return {
    clock, written, sink,
    /** Events that are there together, after so long. */
    async happen(afterMs: number, ...events: number[]) {
      clock.advance(afterMs)
      void (async () => {
        for (const event of events) await sink.write(Uint8Array.of(event))
      })()
      await turns()
    },
  }
}

describe('apiserver / watch pace', () => {
  it('keeps no event waiting if there is a processor to spare', async () => {
    const one = world(false)
    for (const event of [1, 2, 3]) await one.happen(1, event)
    deepEqual(one.written, [1, 2, 3])
  })

  it('lets events gather after a write if processors are short, and writes at once after a quiet moment', async () => {
    const one = world(true)
    await one.happen(0, 1, 2)
    await one.happen(5, 3, 4)
    await one.happen(watchGatherMs - 6)
    deepEqual(one.written, [1, 2])
    await one.happen(1)
    deepEqual(one.written, [1, 2, 3, 4])
    await one.happen(watchGatherMs, 5)
    deepEqual(one.written, [1, 2, 3, 4, 5])
  })

  it('sends no second packet for an event that comes later in the same turn', async () => {
    const one = world(true)
    for (const event of [1, 2]) setImmediate(() => void one.sink.write(Uint8Array.of(event)))
    await turns()
    deepEqual(one.written, [1])
    await one.happen(watchGatherMs)
    deepEqual(one.written, [1, 2])
  })

  it('goes on as soon as a slow client has taken the last event', async () => {
    const one = world(true, () => endOfTurn().then(() => true))
    await one.happen(0, 1, 2, 3)
    await turns()
    deepEqual(one.written, [1, 2, 3])
  })

  it('says that the client is gone', async () => {
    equal(await world(true, () => Promise.resolve(false)).sink.write(Uint8Array.of(1)), false)
  })
})
