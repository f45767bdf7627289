// How soon an idle node notices a hung runtime and a full disk. The bounds are numbers, so that no limit that is raised
// to save CPU time raises them too.
import { deepEqual, equal } from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { DiskCheck } from '../../../node/health/disk.ts'
import { watchMachine } from '../../../node/health/machine-checks.ts'
import { HealthMonitor } from '../../../node/health/monitor.ts'
import { Relist } from '../../../node/kubelet/relist.ts'
import type { RuntimeContainerStatus } from '../../../node/kubelet/runtime/types.ts'
import { DiskWatch } from '../../../node/peer/disk-watch.ts'
import { Agreement } from '../../../node/peer/writes/agreement.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'
import { HandHealth } from '../../support/hand-health.ts'
import { FakeRuntime } from '../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('health / detection times of an idle node', () => {
  let clock: ManualClock
  beforeEach(() => {
    clock = new ManualClock()
  })
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000)
      await setImmediate()
    }
  }

  it('a runtime that hangs with its events subscribed is a symptom within 8 s', async () => {
    const health = new HandHealth(clock)
    const deps = { clock, health, metrics: noMetrics, logger: silentLogger }
    const monitor = new HealthMonitor({ ...deps, waitedMs: () => 0 })
    const probes = { probe: () => Promise.resolve(true), probeApart: () => Promise.resolve() }
    const disk = new DiskCheck(probes, silentLogger, true)
    const hang = Promise.withResolvers<readonly RuntimeContainerStatus[]>()
    const fake = Object.assign(new FakeRuntime(clock), { watch: () => new Promise<string>(() => undefined) })
    const relist = new Relist({
      ...deps,
      runtime: watchMachine({ monitor, disk }, fake),
      isBusy: () => false,
      hasPods: () => true,
      isAwaited: () => false,
      onChange: () => undefined,
    })
    await monitor.start()
    relist.start()
    await pass(6)
    const before = health.causes.includes('runtime')
    fake.listContainers = () => hang.promise
    await pass(8)
    const after = health.causes.includes('runtime')
    hang.resolve([])
    await Promise.all([relist.stop(), monitor.stop()])
    deepEqual([before, after], [false, true])
  })

  for (const lack of ['bytes', 'inodes'] as const) {
    it(`a disk without free ${lack} is noticed within 5 s, although nothing is written`, async () => {
      const { store } = new SingleAgreed(clock)
      const counter = { next: () => 1, skipPast: () => false }
      const agreed = new Agreement({ store, clock, metrics: noMetrics, counter, send: () => undefined }, 'a')
      const room = { bytes: Infinity, inodes: Infinity }
      let releases = 0
      const reserve = { room: () => room, release: () => void releases++, replenish: () => Promise.resolve() }
      const peer = { agreed, peerId: 'a', peers: () => [], ask: () => Promise.resolve({ why: 'no peers' }) }
      const watch = new DiskWatch({ clock, logger: silentLogger, store, peer, reserve }, '/data', undefined)
      await watch.start()
      room[lack] = 0
      await pass(5)
      await watch.stop()
      equal(releases, 1)
    })
  }
})
