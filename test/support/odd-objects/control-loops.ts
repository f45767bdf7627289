// All controllers and the scheduler on a real API, in virtual time.
import { reportingLogger } from '../../../node/base/exceptions.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import { createScheduler } from '../../../node/scheduler/scheduler.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import type { ApiFixture } from '../api/api-fixture.ts'
import { HandMembership, HandTakeover, HandWorks } from '../controllers/control-plane.ts'
import { settle } from '../api/fake-api.ts'
import { ManualClock } from '../manual-clock.ts'
import { ordinaryCluster } from '../ordinary.ts'

/** Runs them during `work`, which can let time pass. */
export async function withControlLoops(
  api: ApiFixture,
  work: (pass: (durationMs: number) => Promise<void>) => Promise<void>,
): Promise<void> {
  const clock = new ManualClock(Date.now())
  const membership = new HandMembership(clock)
  for (const name of ['n1', 'n2']) membership.set(name, 'alive')
  const shared = {
    clock,
    membership,
    transport: () => api.controllersTransport(),
    logger: reportingLogger(silentLogger),
    metrics: noMetrics,
    random: seededRandom(1),
    takeover: new HandTakeover(),
    works: new HandWorks(),
    freeze: true,
  }
  const controllers = createControllers({
    ...ordinaryCluster,
    features: loopFeatures,
    ...shared,
    rootCa: 'PEM',
    agreedTimeMs: () => clock.wallMs(),
  })
  const parts = [controllers, createScheduler({ ...shared, features: loopFeatures })]
  const steps = 6
  for (const part of parts) await part.start()
  try {
    await work(async (durationMs) => {
      for (let step = 0; step < steps; step++) {
        clock.advance(durationMs / steps)
        await settle(20)
      }
    })
  } finally {
    for (const part of parts) await part.stop()
  }
}
