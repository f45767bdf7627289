// A thousand machines that start at once all get their watches and their turn, and none of them can take what the
// others need.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { Room } from '../../../../node/apiserver/flow/room.ts'
import {
  flowWaitMs,
  maxWatches,
  maxWritesInFlight,
  waitingOfEachNode,
  watchesOfEachNode,
} from '../../../../node/apiserver/limits.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const machine = (number: number) => ({ name: `system:node:m${number}`, groups: ['system:nodes'] })
const machines = Array.from({ length: 1_000 }, (_, at) => machine(at + 1))
const tooMany = { code: 429 }

describe('apiserver / flow / room', () => {
  it('has watches for every machine, also beside one that takes all it can', () => {
    const room = new Room(noMetrics, new ManualClock())
    for (let count = 0; count < maxWatches + watchesOfEachNode; count++) room.take('watches', machine(0))
    throws(() => room.take('watches', machine(0)), tooMany)
    for (const one of machines) for (let count = 0; count < 20; count++) room.take('watches', one)
    equal(room.taken('watches'), maxWatches + watchesOfEachNode + 20_000)
  })

  it('serves the writes of all machines in turns, and never more at once than it may', async () => {
    const room = new Room(noMetrics, new ManualClock())
    let most = 0
    await Promise.all(
      [...machines, ...machines].map(async (one) => {
        const release = await room.takeInTurn('writes', one)
        most = Math.max(most, room.taken('writes'))
        await endOfTurn()
        release()
      }),
    )
    deepEqual([most, room.taken('writes')], [maxWritesInFlight * 1.5 - 1, 0])
  })

  it('refuses a machine that has too many waiting, or has waited too long, and serves the others meanwhile', async () => {
    const clock = new ManualClock()
    const room = new Room(noMetrics, clock)
    const ask = async (number: number): Promise<() => void> => room.takeInTurn('writes', machine(number))
    for (let count = 0; count < maxWritesInFlight; count++) await ask(0)
    const waiting = Array.from({ length: waitingOfEachNode }, () => rejects(ask(0), tooMany))
    await rejects(ask(0), tooMany)
    const release = await ask(1)
    release()
    clock.advance(flowWaitMs)
    await Promise.all(waiting)
    equal(room.taken('writes'), maxWritesInFlight)
  })
})
