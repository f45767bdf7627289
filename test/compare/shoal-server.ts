// Shoal's side of the comparison: its API server in this process, with the two controllers that the real server has
// inside.
import { silentLogger } from '../../node/base/logger.ts'
import { noMetrics } from '../../node/base/metrics.ts'
import { createClient } from '../../node/client/client.ts'
import { isConflict } from '../../node/client/errors.ts'
import { createEventRecorder } from '../../node/client/event-recorder.ts'
import { Informers } from '../../node/client/informers.ts'
import type { ControllerFactory } from '../../node/controllers/controller.ts'
import { customResourceController } from '../../node/controllers/custom-resource/controller.ts'
import { flowSchemaController } from '../../node/controllers/flow-schema/controller.ts'
import { discoveredCatalog } from '../../node/controllers/resource-catalog.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { seededRandom } from '../../protocol/base/random.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { HandMembership, HandTakeover } from '../support/controllers/control-plane.ts'
import { ManualClock } from '../support/manual-clock.ts'
import { Server } from './server.ts'
import { ordinaryCluster } from '../support/ordinary.ts'

/** By the names under which the real ones write. */
const innerControllers: ReadonlyMap<string, ControllerFactory> = new Map([
  ['kube-apiserver', customResourceController],
  ['api-priority-and-fairness-config-consumer-v1', flowSchemaController],
])

/** Runs one controller; the answer stops it. */
function run(fixture: ApiFixture, name: string, make: ControllerFactory): () => Promise<void> {
  const transport = fixture.server.transport({ name, groups: ['system:masters'] })
  const shared = { client: createClient(transport), clock: systemClock(), logger: silentLogger }
  const informers = new Informers(shared, { freeze: true })
  const controller = make({
    ...ordinaryCluster,
    ...shared,
    informers,
    membership: new HandMembership(new ManualClock()),
    takeover: new HandTakeover(),
    agreedTimeMs: () => Date.now(),
    rootCa: fixture.authority.certificate,
    catalog: discoveredCatalog(transport, shared.clock),
    events: (component) => createEventRecorder({ ...shared, random: seededRandom(1), metrics: noMetrics }, component),
  })
  const ended = new AbortController()
  let working: Promise<unknown> = Promise.resolve()
  const add = (key: string): void => {
    // The change that made the conflict brings the key again.
    working = working
      .then(() => controller.reconcile(key, ended.signal))
      .catch((error: unknown) => (isConflict(error) ? undefined : Promise.reject(error)))
  }
  const stopWatching = controller.watch({ add, addAfter: add })
  informers.start()
  return async () => {
    ended.abort()
    stopWatching()
    await working
    await informers.stop()
  }
}

/** Starts it, for the same user as the real server has, and without the default IngressClass, which that one lacks. */
export async function startShoal(): Promise<{ readonly server: Server; readonly end: () => Promise<void> }> {
  const fixture = await ApiFixture.start()
  const server = new Server(fixture.kubeconfig(await fixture.user('admin', ['system:masters'])))
  await server.must({ method: 'DELETE', path: '/apis/networking.k8s.io/v1/ingressclasses' })
  const stops = [...innerControllers].map(([name, make]) => run(fixture, name, make))
  const end = async (): Promise<void> => {
    server.close()
    await Promise.all(stops.map((stop) => stop()))
    await fixture.stop()
  }
  return { server, end }
}
