// When a lane dials: a newcomer, which is expected to dial by itself, and a peer that it has failed to reach for long.
import { equal, ok } from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { seededRandom } from '../../../../protocol/base/random.ts'
import {
  addressDialTimeoutMs,
  redialMostMs,
  redialOverloadedFirstMs,
  redialOverloadedMostMs,
} from '../../../../node/peer/limits.ts'
import { Lane } from '../../../../node/peer/wire/lane.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const stepMs = 50

/** A lane whose dials have failed for three minutes, each after `dialMs`; answers when they began. */
async function failing(
  dialMs: number,
  isOverloaded = false,
): Promise<{ readonly lane: Lane; readonly clock: ManualClock; readonly dialsMs: readonly number[] }> {
  const clock = new ManualClock()
  const dialsMs: number[] = []
  const open = (): Promise<never> =>
    new Promise((_resolve, reject) => {
      dialsMs.push(clock.bootMs())
      clock.after(dialMs, () => reject(new Error('unreachable')))
    })
  const lane = new Lane(
    {
      clock,
      random: seededRandom(1),
      open,
      hello: () => Uint8Array.of(),
      lost: () => undefined,
      isOverloaded: () => isOverloaded,
      drop: () => undefined,
      answered: () => undefined,
    },
    true,
  )
  for (let passedMs = 0; passedMs < 180_000; passedMs += stepMs) {
    clock.advance(stepMs)
    await setImmediate()
  }
  return { lane, clock, dialsMs }
}

const pausesOf = (dialsMs: readonly number[]): number[] => dialsMs.slice(1).map((atMs, at) => atMs - (dialsMs[at] ?? 0))

describe('peer / lane', () => {
  const occasions: Record<string, (lane: Lane, clock: ManualClock) => void> = {
    'the time is over': (_lane, clock) => clock.advance(1),
    'there is something to say': (lane) => lane.send(Uint8Array.of(1)),
    'the newcomer has connected': (lane) => lane.wake(),
  }
  for (const [name, occur] of Object.entries(occasions)) {
    it(`opens its stream to a newcomer once, when ${name}`, () => {
      const clock = new ManualClock()
      let dials = 0
      const open = (): Promise<never> => new Promise(() => dials++)
      const lane = new Lane(
        {
          clock,
          random: seededRandom(1),
          open,
          hello: () => Uint8Array.of(),
          lost: () => undefined,
          drop: () => undefined,
          answered: () => undefined,
        },
        true,
        1_000,
      )
      clock.advance(999)
      equal(dials, 0)
      occur(lane, clock)
      equal(dials, 1)
      clock.advance(10_000)
      equal(dials, 1)
    })
  }

  it('while the line is gone, at most 1.5 s pass between the end of a dial and the next', async () => {
    const { dialsMs } = await failing(addressDialTimeoutMs)
    ok(Math.max(...pausesOf(dialsMs)) <= addressDialTimeoutMs + 1_500, String(pausesOf(dialsMs)))
  })

  it('an overloaded peer is dialled ever more seldom, however long each dial took', async () => {
    const dialMs = 10_000
    const pausesMs = pausesOf((await failing(dialMs, true)).dialsMs).map((pauseMs) => pauseMs - dialMs)
    ok(pausesMs.length > 4)
    for (const [at, pauseMs] of pausesMs.entries()) {
      const leastMs = Math.min(redialOverloadedMostMs, redialOverloadedFirstMs * 2 ** at)
      ok(pauseMs >= leastMs && pauseMs <= 1.5 * leastMs + stepMs, String(pausesMs))
    }
  })

  it('dials that fail at once are far apart in the end, until the lane starts over', async () => {
    const { lane, clock, dialsMs } = await failing(0)
    ok(
      pausesOf(dialsMs)
        .slice(-5)
        .every((pauseMs) => pauseMs >= redialMostMs),
    )
    const before = dialsMs.length
    lane.startOver()
    clock.advance(0)
    await setImmediate()
    clock.advance(150)
    equal(dialsMs.length, before + 2)
  })
})
