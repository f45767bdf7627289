// The peer thread's alarm: rings when a tick is due, and moves no timer for one that is due later.
import { strict as assert } from 'node:assert'
import { TickAlarm } from '../../../../node/peer/thread/tick-alarm.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('peer / tick alarm', () => {
  const made = () => {
    const clock = new ManualClock()
    const startMs = clock.bootMs()
    const rings: number[] = []
    let timers = 0
    const counting = {
      ...clock,
      bootMs: () => clock.bootMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs: number, run: () => void) => {
        timers++
        return clock.after(delayMs, run)
      },
    }
    const alarm = new TickAlarm(counting, () => rings.push(clock.bootMs() - startMs))
    return { clock, alarm, rings, timers: () => timers }
  }

  it('rings at the time that was said last, once', () => {
    const { clock, alarm, rings } = made()
    alarm.setTo(500)
    alarm.setTo(100)
    alarm.setTo(300)
    clock.advance(1_000)
    assert.deepEqual(rings, [300])
  })

  it('a tick that came otherwise puts it off, without a timer for each', () => {
    const { clock, alarm, rings, timers } = made()
    for (let tick = 0; tick < 10; tick++) {
      alarm.setTo(450)
      clock.advance(200)
    }
    assert.deepEqual(rings, [])
    assert.ok(timers() <= 6, `${timers()} timers`)
    clock.advance(250)
    assert.deepEqual(rings, [2_250])
  })

  it('is silent when it was stopped, and when nothing is due any more', () => {
    const { clock, alarm, rings } = made()
    alarm.setTo(100)
    clock.advance(200)
    assert.deepEqual([rings, clock.pending], [[100], 0])
    alarm.setTo(100)
    alarm.stop()
    clock.advance(200)
    assert.deepEqual([rings, clock.pending], [[100], 0])
  })
})
