// A fenced Pod stays fenced while anything of it runs here, and no longer.
import { deepEqual, equal } from 'node:assert/strict'
import { fencedPods, fencedPodsAnnotation } from '../../../../node/objects/pods/fence.ts'
import { createClient } from '../../../../node/client/client.ts'
import { liftFence } from '../../../../node/kubelet/unique/fence.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { makeContainer } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / unique / fence', () => {
  it('is lifted by a peer that is back, when the Pod has ended there', async () => {
    const bench = new KubeletBench()
    await bench.start()
    const { metadata } = await bench.create('db-0')
    await bench.ready('db-0')
    const uid = metadata.uid ?? ''
    await bench.api.send({
      method: 'PATCH', path: '/api/v1/nodes/n1', contentType: 'application/merge-patch+json',
      body: { metadata: { annotations: { [fencedPodsAnnotation]: `${uid}=10.244.0.2,elsewhere=10.244.0.9` } } },
    })
    const fenced = async (): Promise<readonly string[]> => fencedPods(await bench.node() ?? { metadata: {} }).map((pod) => pod.uid)
    await bench.until('the one that does not run', 'db-0', () => true)
    for (let look = 0; look < 100 && (await fenced()).length > 1; look++) await bench.until('time', 'db-0', () => true, 50)
    deepEqual(await fenced(), [uid])
    await bench.delete('db-0', 0)
    for (let look = 0; look < 100 && (await fenced()).length > 0; look++) await bench.until('time', 'db-0', () => true, 50)
    equal((await bench.node())?.metadata.annotations?.[fencedPodsAnnotation], undefined)
    await bench.stop()
  })

  it('says whether some are left, and writes only if one has ended', async () => {
    const api = new FakeApi()
    const runtime = new FakeRuntime(api.clock)
    runtime.listContainers = async (uid) =>
      uid === 'runs' ? [makeContainer({ state: 'exited' }), makeContainer({ state: 'running' })] : []
    const outcomes = []
    for (const [at, uids] of [[], ['runs'], ['runs', 'ended'], ['ended']].entries()) {
      const annotations = { [fencedPodsAnnotation]: uids.map((uid) => `${uid}=10.244.0.2`).join() }
      const node = api.put('/api/v1/nodes', { metadata: { name: `n${at}`, annotations } })
      outcomes.push([await liftFence(createClient(api), runtime, node), api.writes.splice(0).length])
    }
    deepEqual(outcomes, [[false, 0], [true, 0], [true, 1], [false, 1]])
  })
})
