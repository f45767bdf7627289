// Retry-After grows with those who wait and those who were sent away, and shrinks when they have had their turn.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { RetryAfter } from '../../../../node/apiserver/flow/retry-after.ts'
import { Room } from '../../../../node/apiserver/flow/room.ts'
import { maxWritesInFlight, retriesPerSecond, waitingOfEachNode } from '../../../../node/apiserver/limits.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('apiserver / flow / Retry-After', () => {
  it('grows with each crowd that is refused, up to 30 s, and is 1 s again after that time', () => {
    const clock = new ManualClock()
    const retries = new RetryAfter(clock)
    const toldMs = Array.from({ length: 40 * retriesPerSecond }, () => retries.refusal().retryAfterMs)
    deepEqual(
      [0, 1, 9, 39].map((crowd) => toldMs[crowd * retriesPerSecond]),
      [1_000, 2_000, 10_000, 30_000],
    )
    clock.advance(30_000)
    equal(retries.refusal().retryAfterMs, 1_000)
  })

  it('counts the requests of all machines that wait, but not against an administrator', async () => {
    const room = new Room(noMetrics, new ManualClock())
    const ask = async (number: number): Promise<unknown> =>
      room.takeInTurn('writes', { name: `system:node:m${number}`, groups: ['system:nodes'] })
    for (let number = 1; number <= 1.5 * maxWritesInFlight + 10 * retriesPerSecond; number++) void ask(number)
    for (let count = 0; count < waitingOfEachNode; count++) void ask(0)
    await rejects(ask(0), { code: 429, retryAfterMs: 11_000 })
    const administrator = { name: 'admin', groups: ['system:masters'] }
    throws(() => room.take('writes', administrator, maxWritesInFlight + 1), { code: 429, retryAfterMs: 1_000 })
  })
})
