// The work `controllers` reports progress only while its loops end what they begin.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import type { ApiRequest, Transport } from '../../../node/client/types.ts'
import type { Controller, ControllerDeps } from '../../../node/controllers/controller.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { FakeApi, settle } from '../../support/api/fake-api.ts'
import { HandMembership, HandTakeover, HandWorks } from '../../support/controllers/control-plane.ts'
import { HandHealth } from '../../support/hand-health.ts'
import { ordinaryCluster } from '../../support/ordinary.ts'

const slowRequest: ApiRequest = { method: 'GET', path: '/slow' }

/** Runs a controller that waits in its only reconcile. Returns the progress and the symptoms from 20 s to 25 s. */
async function whileWaiting(
  name: string,
  waitsFor: 'api' | 'other',
): Promise<{ reports: number; causes: readonly string[] }> {
  const api = new FakeApi()
  const { clock } = api
  const [works, health, end] = [new HandWorks(), new HandHealth(clock), Promise.withResolvers<void>()]
  const transport: Transport = {
    send: (request) => (request === slowRequest ? end.promise : api.send(request)),
    watch: (request, signal) => api.watch(request, signal),
  }
  const waiting = ({ client }: ControllerDeps): Controller => ({
    name,
    watch: (sink) => (sink.add('key'), () => undefined),
    reconcile: () => (waitsFor === 'api' ? client.transport.send(slowRequest) : end.promise).then(() => ({})),
  })
  const controllers = createControllers({
    ...ordinaryCluster,
    features: loopFeatures,
    transport: () => transport,
    clock,
    works,
    health,
    logger: silentLogger,
    metrics: noMetrics,
    random: seededRandom(1),
    membership: new HandMembership(clock),
    takeover: new HandTakeover(),
    rootCa: 'PEM',
    agreedTimeMs: () => clock.wallMs(),
    more: [waiting],
  })
  async function pass(seconds: number): Promise<number> {
    const before = works.reports
    for (let second = 0; second < seconds; second++) {
      await settle(20)
      clock.advance(1_000)
    }
    return works.reports - before
  }
  await controllers.start()
  await pass(20)
  const seen = { reports: await pass(5), causes: health.causes }
  end.resolve()
  ok((await pass(2)) > 0)
  equal(health.causes.length, 0)
  await controllers.stop()
  return seen
}

describe('controllers / progress', () => {
  it('ends while a controller that Pods need stands still', async () => {
    deepEqual(await whileWaiting('replicaset', 'other'), { reports: 0, causes: ['stalled'] })
  })

  it('goes on while it waits for the API, as for a webhook', async () => {
    deepEqual(await whileWaiting('replicaset', 'api'), { reports: 5, causes: [] })
  })

  it('goes on during a long backup', async () => {
    deepEqual(await whileWaiting('backup', 'other'), { reports: 5, causes: [] })
  })
})
