// Noticing changes by events and by listing: at several paces, naming the Pods, over failures.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { relistEmptyMs, relistWatchedMs } from '../../../node/kubelet/limits.ts'
import { Relist } from '../../../node/kubelet/relist.ts'
import type { Runtime } from '../../../node/kubelet/runtime/types.ts'
import { FakeRuntime } from '../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { makeContainer, makeSandbox } from '../../support/kubelet/pod-fixtures.ts'

describe('kubelet / relist', () => {
  const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
  let clock: ManualClock
  let runtime: FakeRuntime
  let relist: Relist
  let isBusy: boolean
  let hasPods: boolean
  let seen: string[]
  beforeEach(() => {
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    isBusy = false
    hasPods = true
    seen = []
    relist = new Relist({
      runtime, clock, logger: silentLogger, metrics: noMetrics, isBusy: () => isBusy, hasPods: () => hasPods,
      isAwaited: () => false, onChange: (changed, all) => seen.push(`${[...changed].join()}/${[...all].join()}`),
    })
  })
  afterEach(() => relist.stop())
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms)
    await settle()
    await settle()
  }

  it('names the Pods in which something changed', async () => {
    runtime.sandboxes.set('s', { ...makeSandbox({ id: 's' }), address: '' })
    runtime.containers.set('a', makeContainer({ id: 'a' }))
    relist.start()
    await pass(0)
    await pass(1_000)
    runtime.endContainer('main', 0)
    await pass(1_000)
    runtime.containers.clear()
    runtime.sandboxes.clear()
    await pass(1_000)
    deepEqual(seen, ['uid-1/uid-1', '/uid-1', 'uid-1/uid-1', 'uid-1/'])
  })
  it('asks once where no Pods are', async () => {
    runtime.listContainers = () => Promise.reject(new Error('asked for nothing'))
    relist.start()
    await pass(0)
    deepEqual([relist.healthy, seen], [true, ['/']])
  })
  it('looks seldom where nothing runs and no Pod is wanted, and at once when one is', async () => {
    hasPods = false
    relist.start()
    await pass(0)
    await pass(relistEmptyMs - 1)
    deepEqual([relist.isEmpty, seen.length], [true, 1])
    await pass(1)
    equal(seen.length, 2)
    relist.hurry()
    await pass(150)
    equal(seen.length, 3)
    runtime.sandboxes.set('s', { ...makeSandbox({ id: 's' }), address: '' })
    await pass(relistEmptyMs)
    await pass(1_000)
    deepEqual([relist.isEmpty, seen.length], [false, 5])
  })
  it('looks more often while something is going on, and hurries when told', async () => {
    isBusy = true
    relist.start()
    await pass(0)
    await pass(150)
    equal(seen.length, 2)
    isBusy = false
    await pass(150)
    await pass(150)
    equal(seen.length, 3)
    relist.hurry()
    await pass(0)
    equal(seen.length, 4)
  })
  it('looks about each second where a listing takes long, however much is going on', async () => {
    const list = runtime.listSandboxes.bind(runtime)
    runtime.listSandboxes = () => {
      clock.advance(40)
      return list()
    }
    isBusy = true
    relist.start()
    for (let looks = 0; looks < 50; looks++) {
      await pass(100)
      relist.hurry()
    }
    equal(seen.length, 6)
  })
  it('goes on after the runtime was away', async () => {
    const list = runtime.listSandboxes.bind(runtime)
    runtime.listSandboxes = () => Promise.reject(new Error('away'))
    relist.start()
    await pass(0)
    equal(relist.healthy, false)
    runtime.listSandboxes = list
    await pass(1_000)
    deepEqual([relist.healthy, seen.length], [true, 1])
  })

  describe('of a runtime with events', () => {
    let send: (exitedId: string | undefined) => void
    let endEvents: (reason: string) => void
    const seconds = async (count: number): Promise<void> => {
      for (let second = 0; second < count; second++) await pass(1_000)
    }
    const hasNoticed = (): boolean => seen.includes('uid-1/uid-1')
    beforeEach(async () => {
      const watch: Runtime['watch'] = (onEvent) => new Promise((resolve) => ([send, endEvents] = [onEvent, resolve]))
      Object.assign(runtime, { watch })
      runtime.sandboxes.set('s', { ...makeSandbox({ id: 's' }), address: '' })
      runtime.containers.set('a', makeContainer({ id: 'a' }))
      relist.start()
      await pass(0)
      await seconds(4)
      seen = []
    })

    it('lists seldom, and so finds what no event has told', async () => {
      await seconds(60)
      equal(seen.length, 6)
      runtime.endContainer('main', 1)
      await seconds(relistWatchedMs / 1000)
      ok(hasNoticed())
    })
    it('notices an exit at once, and comes to rest again', async () => {
      runtime.endContainer('main', 1)
      send('a')
      await pass(0)
      ok(hasNoticed())
      await seconds(4)
      seen = []
      await seconds(5)
      deepEqual(seen, [])
    })
    for (const [lateSeconds, withinMs] of [[0, 150], [5, 1_500]] as const) {
      it(`notices within ${withinMs} ms an exit that lists show ${lateSeconds} s after its event`, async () => {
        send('a')
        await pass(0)
        await seconds(lateSeconds)
        runtime.endContainer('main', 1)
        await pass(withinMs)
        ok(hasNoticed())
      })
    }
    it('lists only every second while Pods start', async () => {
      isBusy = true
      for (let step = 0; step < 50; step++) await pass(100)
      equal(seen.length, 5)
    })
    it('notices a new container within a second', async () => {
      runtime.containers.set('b', makeContainer({ id: 'b' }))
      send(undefined)
      await seconds(1)
      ok(hasNoticed())
    })
    it('lists every second while there are none, as with other runtimes, and subscribes again', async () => {
      endEvents('unknown service')
      await pass(0)
      await seconds(5)
      equal(seen.length, 5)
      await seconds(10)
      seen = []
      await seconds(20)
      equal(seen.length, 2)
    })
    it('still calls it every second, so that a hung or failing runtime is noticed', async () => {
      runtime.listContainers = () => Promise.reject(new Error('no answer'))
      await seconds(1)
      equal(relist.healthy, false)
    })
  })
})
