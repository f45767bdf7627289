// Requests begin at the end of their turn. They wait for more only if they come in crowds while processors are short.
import { deepEqual, equal } from 'node:assert/strict'
import { Cohorts } from '../../../../node/apiserver/flow/cohorts.ts'
import { shortageOf, shortageSpanMs } from '../../../../node/base/shortage.ts'
import { acceptedFirstMost, cohortWaitMs, shortageShare } from '../../../../node/apiserver/limits.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

async function turns() {
  for (let turn = 0; turn < 3; turn++) await endOfTurn()
}

function world(underWay?: () => number) {
  const clock = new ManualClock()
  let waitedMs = 0
  const cohorts = new Cohorts(
    clock,
    shortageOf(clock, () => waitedMs, shortageShare),
    underWay,
  )
  const begun: string[] = []
  return {
    clock,
    cohorts,
    begun,
    /** Time passes, of which the thread waits for a processor for this share. */
    pass(share: number) {
      clock.advance(shortageSpanMs)
      waitedMs += shortageSpanMs * share
    },
    async arrive(...names: string[]) {
      for (const name of names) void cohorts.join().then(() => begun.push(name))
      await turns()
    },
  }
}

describe('apiserver / cohorts', () => {
  it('lets the requests of one turn take each step together', async () => {
    const { cohorts } = world()
    const steps: string[] = []
    await Promise.all(
      ['a', 'b'].map(async (name) => {
        await cohorts.join()
        steps.push(`${name}1`)
        await Promise.resolve()
        steps.push(`${name}2`)
      }),
    )
    deepEqual(steps, ['a1', 'b1', 'a2', 'b2'])
  })

  it('keeps no crowd waiting if there is a processor to spare', async () => {
    const one = world()
    await one.arrive('a', 'b')
    one.pass(0.05)
    await one.arrive('c', 'd')
    deepEqual(one.begun, ['a', 'b', 'c', 'd'])
  })

  it('keeps no single client waiting, however short processors are', async () => {
    const one = world()
    for (const name of ['a', 'b', 'c']) {
      one.pass(0.9)
      await one.arrive(name)
    }
    deepEqual(one.begun, ['a', 'b', 'c'])
  })

  it('lets new connections go before a crowd, one in each turn, but only so many', async () => {
    const acceptedBefore = async (requests: number, waiting: number) => {
      const { cohorts } = world()
      const begun: unknown[] = []
      for (let at = 0; at < requests; at++) void cohorts.join().then(() => begun.push(at))
      let accepted = 0
      while (begun.length === 0) {
        if (accepted < waiting) {
          accepted++
          cohorts.accepted()
        }
        await endOfTurn()
        await new Promise((resolve) => process.nextTick(resolve))
      }
      return accepted
    }
    deepEqual(
      [await acceptedBefore(2, 5), await acceptedBefore(2, 100), await acceptedBefore(1, 100)],
      [5, acceptedFirstMost + 1, 1],
    )
  })

  it('gathers a crowd for a moment from its first request, as long as processors are short', async () => {
    const one = world()
    await one.arrive('a', 'b')
    one.pass(0.5)
    await one.arrive('c')
    one.clock.advance(cohortWaitMs - 1)
    await one.arrive('d')
    equal(one.begun.length, 2)
    one.clock.advance(1)
    await turns()
    deepEqual(one.begun, ['a', 'b', 'c', 'd'])
    one.pass(0)
    await one.arrive('e')
    equal(one.begun.at(-1), 'e')
  })

  it('ends the wait as soon as the crowd is whole again, with those that were being served', async () => {
    const one = world(() => 1)
    await one.arrive('a', 'b')
    one.pass(0.5)
    await one.arrive('c', 'd')
    equal(one.begun.length, 2)
    await one.arrive('e')
    deepEqual(one.begun, ['a', 'b', 'c', 'd', 'e'])
  })

  it('waits only once for a client that has left', async () => {
    const one = world(() => 0)
    await one.arrive('a', 'b', 'c')
    one.pass(0.5)
    await one.arrive('d', 'e')
    equal(one.begun.length, 3)
    one.clock.advance(cohortWaitMs)
    await turns()
    await one.arrive('f', 'g')
    equal(one.begun.length, 7)
  })
})
