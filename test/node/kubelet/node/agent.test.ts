// The Node object and its lease, kept on the fake API in manual time.
import { deepEqual, equal } from 'node:assert/strict'
import { tooManyRequests } from '../../../../node/apiserver/status.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { eventually } from '../../../support/eventually.ts'
import { settle } from '../../../support/api/fake-api.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'

describe('kubelet / node / agent', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())
  const ready = async (): Promise<string | undefined> => (await bench.node())?.status?.conditions?.find((each) => each.type === 'Ready')?.status
  const lease = async (): Promise<string> => JSON.stringify(await bench.api.send({ method: 'GET', path: '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/n1' }).catch(() => ''))

  it('registers the Node, with labels and status', async () => {
    await eventually('the node', async () => await ready() === 'True')
    equal((await bench.node())?.metadata.labels?.['kubernetes.io/os'], 'linux')
  })
  it('takes a label away that a former life of the machine left', async () => {
    await eventually('the node', async () => await ready() === 'True')
    await bench.api.send({ method: 'PATCH', path: '/api/v1/nodes/n1', contentType: 'application/merge-patch+json', body: { metadata: { labels: { 'example.test/former': 'true' } } } })
    await eventually('without it', async () => {
      bench.clock.advance(2_000)
      return (await bench.node())?.metadata.labels?.['example.test/former'] === undefined
    })
  })
  it('waits for the Retry-After of an overloaded server, whatever it has to report', async () => {
    await eventually('ready', async () => await ready() === 'True')
    const askedMs: number[] = []
    const send = bench.api.send.bind(bench.api)
    bench.api.send = (request) => {
      if (!request.path.startsWith('/api/v1/nodes/n1')) return send(request)
      askedMs.push(bench.clock.bootMs())
      return Promise.reject(tooManyRequests('busy', 20))
    }
    bench.api.put('/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', { metadata: { name: 'n1' } })
    bench.networkReady = false
    for (let second = 0; second < 30; second++) {
      bench.kubelet.reportNode()
      await settle()
      bench.clock.advance(1_000)
    }
    deepEqual(askedMs.map((atMs) => atMs - (askedMs[0] ?? 0)), [0, 20_000])
  })
  it('reports a network that goes and comes', async () => {
    await eventually('ready', async () => await ready() === 'True')
    bench.networkReady = false
    await eventually('not ready', async () => {
      bench.clock.advance(1_000)
      return await ready() === 'False'
    })
    bench.networkReady = true
    await eventually('ready again', async () => {
      bench.clock.advance(500)
      return await ready() === 'True'
    })
  })
  it('has a lease as soon as it is there, which goes with it', async () => {
    await eventually('ready', async () => await ready() === 'True')
    bench.clock.advance(2_000)
    await eventually('the lease', async () => (await lease()).includes('"holderIdentity":"n1"'))
    const { metadata } = JSON.parse(await lease())
    deepEqual(metadata.ownerReferences, [{ apiVersion: 'v1', kind: 'Node', name: 'n1', uid: (await bench.node())?.metadata.uid }])
  })
  it('writes nothing while nothing changes, but renews its lease', async () => {
    await eventually('ready', async () => await ready() === 'True')
    bench.clock.advance(2_000)
    await eventually('the lease', async () => (await lease()).includes('"holderIdentity":"n1"'))
    const before = await lease()
    await eventually('a renewal', async () => {
      bench.clock.advance(2_000)
      return await lease() !== before
    })
    deepEqual(bench.api.writes.filter((each) => each.includes('nodes/n1')).length <= 2, true)
  })
  it('does not ask for its Node while the watch shows it as it should be', async () => {
    await eventually('ready', async () => await ready() === 'True')
    const [status, send] = [bench.runtime.status.bind(bench.runtime), bench.api.send.bind(bench.api)]
    let looksSinceRead = 0
    bench.runtime.status = () => (looksSinceRead++, status())
    bench.api.send = (request) => {
      if (request.method === 'GET' && request.path === '/api/v1/nodes/n1') looksSinceRead = 0
      return send(request)
    }
    await eventually('three looks without a read', () => {
      bench.clock.advance(2_000)
      return looksSinceRead > 3
    })
  })
  it('offers fields that an API of an older release drops only now and then, until they stay', async () => {
    await eventually('ready', async () => await ready() === 'True')
    const send = bench.api.send.bind(bench.api)
    const offeredMs: number[] = []
    bench.api.send = (request) => {
      if (request.path !== '/api/v1/nodes/n1/status' || offeredMs.push(bench.clock.wallMs()) > 2) return send(request)
      return send({ method: 'GET', path: '/api/v1/nodes/n1' })
    }
    bench.api.change('/api/v1/nodes/n1', (node: Node) => ({ ...node, status: { ...node.status, declaredFeatures: undefined } }))
    await eventually('its features', async () => {
      bench.clock.advance(2_000)
      return (await bench.node())?.status?.declaredFeatures
    })
    equal((offeredMs[1] ?? 0) - (offeredMs[0] ?? 0) >= 20_000, true)
  })
  it('lists the images for every third status, and reports a new one', async () => {
    await eventually('ready', async () => await ready() === 'True')
    const [status, version] = [bench.runtime.status.bind(bench.runtime), bench.runtime.version.bind(bench.runtime)]
    let [looks, listings] = [0, 0]
    bench.runtime.status = () => (looks++, status())
    bench.runtime.version = () => (listings++, version())
    bench.runtime.listImages = () => Promise.resolve([{ id: 'sha256:1', tags: ['registry.example/new:1'], digests: [], sizeBytes: 7 }] as never)
    await eventually('six looks', () => {
      bench.clock.advance(2_000)
      return looks >= 6
    })
    equal(listings >= 1 && listings <= 3, true)
    await eventually('the image', async () => JSON.stringify((await bench.node())?.status?.images).includes('registry.example/new:1'))
  })
  it('lets Pods take what others advertise, as long as they do', async () => {
    await eventually('ready', async () => await ready() === 'True')
    for (const dongles of ['4', null]) {
      await bench.api.send({ method: 'PATCH', path: '/api/v1/nodes/n1/status', contentType: 'application/merge-patch+json', body: { status: { capacity: { 'example.com/dongle': dongles } } } })
      await eventually('the kubelet sees it', async () => {
        bench.clock.advance(2_000)
        return (await bench.node())?.status?.allocatable?.['example.com/dongle'] === (dongles ?? undefined)
      })
    }
  })
  it('registers again when somebody deleted the Node', async () => {
    await eventually('ready', async () => await ready() === 'True')
    await bench.api.send({ method: 'DELETE', path: '/api/v1/nodes/n1', body: {} })
    await eventually('it is back', async () => {
      bench.clock.advance(2_000)
      return await ready() === 'True'
    })
  })
})
