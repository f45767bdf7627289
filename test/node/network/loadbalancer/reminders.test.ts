// How often load balancer addresses are announced again.
import { deepEqual } from 'node:assert/strict'
import { Reminders } from '../../../../node/network/loadbalancer/reminders.ts'

describe('network / load balancer / reminders', () => {
  it('come at each turn for half a minute after every change, and then once a minute', () => {
    const reminders = new Reminders()
    const dueIn = (turns: number): number[] =>
      Array.from({ length: turns }, (_, at) => at + 1).filter(() => reminders.isDue())
    deepEqual(dueIn(31), [1, 2, 3, 4, 5, 6, 18, 30])
    reminders.changed()
    deepEqual(dueIn(8), [1, 2, 3, 4, 5, 6])
  })
})
