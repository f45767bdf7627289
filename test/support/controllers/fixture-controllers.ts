// The cluster's controllers over an API fixture, as one peer that holds all works would run them.
import type { Startable } from '../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import type { ControllerFactory } from '../../../node/controllers/controller.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import type { ApiFixture } from '../api/api-fixture.ts'
import { HandMembership, HandTakeover, HandWorks } from './control-plane.ts'
import { ManualClock } from '../manual-clock.ts'
import { ordinaryCluster } from '../ordinary.ts'

/** Starts them, with `more` from the composition root, by the time that peers are said to have agreed on. The caller stops them. */
export async function startControllers(fixture: ApiFixture, more: readonly ControllerFactory[] = [], agreedTimeMs = () => Date.now()): Promise<Startable> {
  const controllers = createControllers({
    ...ordinaryCluster,
    features: loopFeatures,
    transport: () => fixture.server.transport({ name: 'system:kube-controller-manager', groups: ['system:masters'] }), clock: systemClock(), logger: silentLogger, metrics: noMetrics, random: seededRandom(1), membership: new HandMembership(new ManualClock()),
    takeover: new HandTakeover(), works: new HandWorks(), freeze: true, agreedTimeMs, rootCa: fixture.authority.certificate, more,
  })
  await controllers.start()
  return controllers
}
