// Steps of a Pod that failed: how long they wait, and what is forgotten.
import { deepEqual, equal } from 'node:assert/strict'
import { Attempts } from '../../../../node/kubelet/pod/attempts.ts'
import { planPod } from '../../../../node/kubelet/pod/plan.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makePod, makeSandbox, makeView } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / pod / attempts', () => {
  const why = { reason: 'ContainerCreating', message: 'full' }
  it('waits longer with each failure, and forgets them with a success', () => {
    const clock = new ManualClock()
    const attempts = new Attempts(clock)
    const waits = [0, 1, 2].map(() => {
      const beganMs = clock.bootMs()
      attempts.failed('main', why, undefined)
      while (attempts.isHeldBack('main')) clock.advance(100)
      return clock.bootMs() - beganMs
    })
    deepEqual([waits, attempts.waiting.get('main')], [[500, 1_000, 2_000], why])
    attempts.succeeded('main')
    attempts.failed('main', why, undefined)
    clock.advance(500)
    equal(attempts.isHeldBack('main'), false)
  })
  it('does not wait after an attempt that began before something was mended, but after the next one', () => {
    const attempts = new Attempts(new ManualClock())
    attempts.beginPass()
    attempts.retryNow()
    attempts.failed('main', why, undefined)
    deepEqual([attempts.isHeldBack('main'), attempts.waiting.get('main')], [false, why])
    attempts.beginPass()
    attempts.failed('main', why, undefined)
    equal(attempts.isHeldBack('main'), true)
  })
  it('says whether a reason is news', () => {
    const attempts = new Attempts(new ManualClock())
    deepEqual(
      ['full', 'full', 'empty'].map((message) => attempts.postponed('', { ...why, message }, 1)),
      [true, false, true],
    )
  })
  it('waits for no step that is planned no more', () => {
    const attempts = new Attempts(new ManualClock())
    attempts.failed('', why, 7)
    attempts.failed('main', why, 9)
    deepEqual(attempts.retriesOf(planPod(makeView({ pod: makePod(), sandboxes: [makeSandbox()] }))), [9])
    deepEqual(attempts.retriesOf(planPod(makeView({ pod: makePod({}, {}, { phase: 'Failed' }) }))), [])
  })
})
