// The subresource pods/resize from request to answer: what it changes, and what the Pod, its Node, limit ranges and
// quotas refuse.
import { deepEqual, equal, match } from 'node:assert/strict'
import { numberIn, objectIn, objectsIn, valueIn } from '../../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../../node/objects/json.ts'
import { ApiFixture } from '../../../../support/api/api-fixture.ts'
import { podNamespace, write, type Written } from '../../../../support/api/api-writes.ts'

const cpu = (amount: string): JsonObject => ({ requests: { cpu: amount } })
const running = (resources?: JsonObject): JsonObject => ({
  status: {
    containerStatuses: [
      { name: 'a', image: 'i', imageID: '', ready: true, restartCount: 0, state: { running: {} }, resources },
    ],
  },
})

describe('apiserver / admission / pods / resize', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
    const allocatable = { cpu: '4', memory: '8Gi' }
    await write(api, 'POST', '/api/v1/nodes', { metadata: { name: 'plain' }, status: { allocatable } })
    await write(api, 'POST', '/api/v1/nodes', {
      metadata: { name: 'able' },
      status: { allocatable, declaredFeatures: ['InPlacePodLevelResourcesVerticalScaling'] },
    })
  })
  after(() => api.stop())

  async function podIn(namespace: string, name: string, spec: JsonObject = {}): Promise<string> {
    const made = await write(api, 'POST', `${namespace}/pods`, {
      metadata: { name },
      spec: { nodeName: 'plain', containers: [{ name: 'a', image: 'i', resources: cpu('1') }], ...spec },
    })
    equal(made.message, '')
    return `${namespace}/pods/${name}`
  }
  const resize = (pod: string, resources: JsonObject): Promise<Written> =>
    write(api, 'PATCH', `${pod}/resize`, { spec: { containers: [{ name: 'a', resources }] } })

  it('changes the size and nothing else, and counts a generation', async () => {
    const pod = await podIn(await podNamespace(api, 'sizes'), 'p')
    const { object } = await write(api, 'PATCH', `${pod}/resize`, {
      metadata: { labels: { a: 'b' } },
      spec: { containers: [{ name: 'a', image: 'other', resources: cpu('2') }] },
    })
    const [container] = objectsIn(object, 'spec', 'containers')
    deepEqual(
      [container?.resources, container?.image, valueIn(object, 'metadata', 'labels')],
      [cpu('2'), 'i', undefined],
    )
    equal(numberIn(object, 'metadata', 'generation'), 2)
    match(
      (await write(api, 'PATCH', pod, { spec: { containers: [{ name: 'a', resources: cpu('3') }] } })).message,
      /may not change fields .*\n- +"cpu": "2"\n\+ +"cpu": "3"\n/s,
    )
  })

  it('keeps the class of service, every request, and all but CPU and memory', async () => {
    const pod = await podIn(await podNamespace(api, 'rules'), 'p')
    match((await resize(pod, { limits: { cpu: '1', memory: '1Gi' } })).message, /Pod QOS Class may not change/)
    match(
      (await resize(pod, { requests: { cpu: null, memory: '1Gi' } })).message,
      /resource requests cannot be removed/,
    )
    match(
      (await resize(pod, { requests: { 'ephemeral-storage': '1Gi' } })).message,
      /only cpu and memory resources are mutable/,
    )
  })

  it('is refused for a Pod whose kubelet does not report sizes, and for more than the Node has', async () => {
    const pod = await podIn(await podNamespace(api, 'nodes'), 'p')
    await write(api, 'PATCH', `${pod}/status`, running())
    match((await resize(pod, cpu('2'))).message, /Pod running on node without support for resize/)
    await write(api, 'PATCH', `${pod}/status`, running(cpu('1')))
    equal(
      (await resize(pod, cpu('64'))).message,
      'pods "p" is forbidden: node didn\'t have enough allocatable resources: cpu, requested: 64000, allocatable: 4000',
    )
    equal((await resize(pod, cpu('4'))).code, 200)
  })

  it('of the whole Pod needs a Node that declares it', async () => {
    const namespace = await podNamespace(api, 'whole')
    const grow = async (nodeName: string): Promise<Written> =>
      write(api, 'PATCH', `${await podIn(namespace, nodeName, { nodeName, resources: cpu('2') })}/resize`, {
        spec: { resources: cpu('3') },
      })
    match(
      (await grow('plain')).message,
      /requires features InPlacePodLevelResourcesVerticalScaling which are not available on node "plain"/,
    )
    deepEqual(objectIn((await grow('able')).object, 'spec', 'resources'), cpu('3'))
  })

  it('keeps to limit ranges, which see the resources of the whole Pod too', async () => {
    const namespace = await podNamespace(api, 'ranged')
    await write(api, 'POST', `${namespace}/limitranges`, {
      metadata: { name: 'r' },
      spec: { limits: [{ type: 'Pod', min: { cpu: '500m' } }] },
    })
    match(
      (await resize(await podIn(namespace, 'p'), cpu('100m'))).message,
      /minimum cpu usage per Pod is 500m, but request is 100m/,
    )
    await podIn(namespace, 'whole', { resources: cpu('1'), containers: [{ name: 'a', image: 'i' }] })
  })

  it('keeps to quotas, which count the old size until the kubelet has given it back', async () => {
    const namespace = await podNamespace(api, 'counted')
    await write(api, 'POST', `${namespace}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard: { cpu: '3' } } })
    const first = await podIn(namespace, 'first')
    await podIn(namespace, 'whole', { resources: cpu('1'), containers: [{ name: 'a', image: 'i' }] })
    const second = await podIn(namespace, 'second')
    match(
      (await resize(first, cpu('1500m'))).message,
      /exceeded quota: q, requested: cpu=500m, used: cpu=3, limited: cpu=3/,
    )
    await write(api, 'PATCH', `${second}/status`, running(cpu('1')))
    equal((await resize(second, cpu('500m'))).code, 200)
    equal((await resize(first, cpu('1500m'))).code, 403)
    await write(api, 'PATCH', `${second}/status`, running(cpu('500m')))
    equal((await resize(first, cpu('1500m'))).code, 200)
  })
})
