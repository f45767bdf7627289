// Shoal's side of the stories: its API server, controllers and scheduler in this process, with Nodes whose peers are
// all alive.
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { createScheduler } from '../../../node/scheduler/scheduler.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { HandMembership, HandTakeover, HandWorks } from '../../support/controllers/control-plane.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { nodeNames, Side } from './side.ts'
import { ordinaryCluster } from '../../support/ordinary.ts'

/** The caller stops it. */
export async function startShoalSide(): Promise<Side> {
  const fixture = await ApiFixture.start()
  const membership = new HandMembership(new ManualClock())
  for (const name of nodeNames) membership.set(name, 'alive')
  const as = (name: string) => () => fixture.server.transport({ name, groups: ['system:masters'] })
  const shared = {
    clock: systemClock(),
    logger: silentLogger,
    metrics: noMetrics,
    random: seededRandom(1),
    membership,
    works: new HandWorks(),
  }
  const loops = [
    createControllers({
      ...ordinaryCluster,
      features: loopFeatures,
      ...shared,
      transport: as('system:kube-controller-manager'),
      takeover: new HandTakeover(),
      agreedTimeMs: () => Date.now(),
      rootCa: fixture.authority.certificate,
    }),
    createScheduler({ features: loopFeatures, ...shared, transport: as('system:kube-scheduler') }),
  ]
  for (const loop of loops) await loop.start()
  const side = new Side(fixture.transport(), async () => {
    for (const loop of loops) await loop.stop()
    await fixture.stop()
  })
  await side.start()
  return side
}
