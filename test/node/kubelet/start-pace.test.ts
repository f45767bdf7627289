// How many sandboxes and containers are started at the same time, by how long they take.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { nextStarts, StartPace } from '../../../node/kubelet/start-pace.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('kubelet / start pace', () => {
  it('follows the machine: quick ones allow more, slow ones halve them, within its processors', () => {
    const cases = [
      { starts: 8, tookMs: 150, processors: 2, next: 8 },
      { starts: 4, tookMs: 150, processors: 2, next: 5 },
      { starts: 8, tookMs: 1_500, processors: 2, next: 8 },
      { starts: 8, tookMs: 2_000, processors: 2, next: 4 },
      { starts: 3, tookMs: 60_000, processors: 2, next: 2 },
      { starts: 2, tookMs: 60_000, processors: 64, next: 2 },
      { starts: 255, tookMs: 10, processors: 64, next: 256 },
    ]
    deepEqual(
      cases.map(({ starts, tookMs, processors }) => nextStarts(starts, tookMs, processors)),
      cases.map(({ next }) => next),
    )
  })

  it('starts fewer at a time after slow ones', async () => {
    let nowMs = 0
    const pace = new StartPace(
      { wallMs: () => nowMs, bootMs: () => nowMs, after: () => ({ cancel: () => undefined }) },
      2,
    )
    let running = 0
    let most = 0
    const one = (): Promise<void> =>
      pace.sandbox(async () => {
        most = Math.max(most, ++running)
        await new Promise(setImmediate)
        nowMs += 5_000
        running--
      })
    await Promise.all(Array.from({ length: 8 }, one))
    equal(most, 8)
    most = 0
    await Promise.all(Array.from({ length: 8 }, one))
    equal(most, 2)
  })

  it('is crowded only while somebody waits for a turn', async () => {
    const pace = new StartPace(new ManualClock(), 1)
    const { promise, resolve } = Promise.withResolvers<void>()
    const starts = Array.from({ length: 4 }, () => pace.sandbox(() => promise))
    equal(pace.isCrowded, false)
    starts.push(pace.sandbox(() => promise))
    equal(pace.isCrowded, true)
    resolve()
    await Promise.all(starts)
    equal(pace.isCrowded, false)
  })

  it('starts containers before further sandboxes, and does not wait for one that hangs', async () => {
    const clock = new ManualClock()
    const pace = new StartPace(clock, 1)
    const began: string[] = []
    const hangs = (name: string) => (): Promise<void> => {
      began.push(name)
      return new Promise(() => undefined)
    }
    const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
    const quick = (name: string) => (): Promise<string> => {
      began.push(name)
      return Promise.resolve(name)
    }
    for (const number of [1, 2, 3, 4]) void pace.container(hangs(`hanging ${number}`))
    const sandbox = pace.sandbox(quick('sandbox'))
    const container = pace.container(quick('container'))
    await settle()
    equal(began.length, 4)
    clock.advance(5_000)
    deepEqual([await container, await sandbox], ['container', 'sandbox'])
    deepEqual(began.slice(4), ['container', 'sandbox'])
    await rejects(
      pace.container(() => Promise.reject(new Error('no'))),
      /no/,
    )
  })
})
