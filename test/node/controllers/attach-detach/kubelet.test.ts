// The controller, a driver's attacher and a kubelet's volumes on one API, in real time: they meet in the status of the
// Node, and none gets ahead of another. Needs root, for the mounts.
import { deepEqual, equal } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { createControllers } from '../../../../node/controllers/manager.ts'
import type { CSINode, VolumeAttachment } from '../../../../node/objects/generated/storage-v1.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { loopFeatures } from '../../../../node/works/loop-features.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { CsiBench } from '../../../support/csi/bench.ts'
import { Sidecars } from '../../../support/csi/sidecars.ts'
import { eventually } from '../../../support/eventually.ts'
import { ordinaryCluster } from '../../../support/ordinary.ts'

const never = (): (() => void) => () => undefined

describe('controllers / attach detach / kubelet', function () {
  this.timeout(20_000)
  let bench: CsiBench
  let end: () => Promise<void>

  beforeEach(async () => {
    bench = await CsiBench.start({ needsAttachment: true }, {})
    const { api: transport, driver } = bench
    const clock = systemClock()
    const controllers = createControllers({
      ...ordinaryCluster,
      features: loopFeatures,
      transport: () => transport,
      clock,
      logger: silentLogger,
      metrics: noMetrics,
      random: seededRandom(1),
      rootCa: '',
      agreedTimeMs: () => clock.wallMs(),
      membership: { members: () => [], onChange: never },
      takeover: { nodeIsOver: () => Promise.resolve(false), peerIsOver: () => Promise.resolve(false) },
      works: { epoch: () => 1, onChange: never, progress: () => undefined },
    })
    const sidecars = new Sidecars({ client: createClient(transport), clock, store: driver.store, driver: 'test.csi' })
    await controllers.start()
    await sidecars.start()
    end = async () => {
      await sidecars.stop()
      await controllers.stop()
      await bench.stop()
    }
  })
  afterEach(() => end())

  const attachments = (): readonly VolumeAttachment[] => bench.api.all('/apis/storage.k8s.io/v1/volumeattachments')

  it('a volume is mounted once it is attached, and detached once it is unmounted', async () => {
    const { store } = bench.driver
    await eventually(
      'the Node tells of the driver',
      () => bench.api.get<CSINode>('/apis/storage.k8s.io/v1/csinodes/n1') !== undefined,
    )
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    bench.api.put('/api/v1/namespaces/default/pods', pod)
    const folder = (await bench.setUp(pod)).get('v1') ?? ''
    writeFileSync(join(folder, 'page'), '1')
    deepEqual([store.attached('v1'), bench.calls], [['node-1'], ['NodeStageVolume', 'NodePublishVolume']])

    bench.api.remove(`/api/v1/namespaces/default/pods/${pod.metadata.name}`)
    await new Promise((resolve) => setTimeout(resolve, 200))
    deepEqual(store.attached('v1'), ['node-1'])
    await bench.delete(pod)
    await eventually('the volume to be detached', () => attachments().length === 0)
    deepEqual(
      [store.attached('v1'), bench.node?.status?.volumesInUse ?? [], bench.node?.status?.volumesAttached ?? []],
      [[], [], []],
    )
    equal(bench.calls.at(-1), 'NodeUnstageVolume')
  })
})
