// When a lane dials a newcomer, which is expected to dial by itself.
import { equal } from 'node:assert/strict'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { Lane } from '../../../../node/peer/wire/lane.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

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
      const lane = new Lane({ clock, random: seededRandom(1), open, hello: () => Uint8Array.of(), lost: () => undefined, drop: () => undefined, answered: () => undefined }, true, 1_000)
      clock.advance(999)
      equal(dials, 0)
      occur(lane, clock)
      equal(dials, 1)
      clock.advance(10_000)
      equal(dials, 1)
    })
  }
})
