// What Pods get and may have in a cluster that speaks Kubernetes 1.36, in one that still speaks 1.32, and across the
// upgrade.
import { deepEqual, equal, match } from 'node:assert/strict'
import { numberIn, objectsIn, valueIn } from '../../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../../node/objects/json.ts'
import { ApiFixture } from '../../../../support/api/api-fixture.ts'
import { podNamespace, write } from '../../../../support/api/api-writes.ts'

const zone = 'topology.kubernetes.io/zone'
const container = { name: 'a', image: 'i' }
const pod = (name: string, spec: JsonObject = {}, labels?: JsonObject): JsonObject => ({
  metadata: { name, labels },
  spec: { containers: [container], ...spec },
})

describe('apiserver / admission / pods / releases', () => {
  let api: ApiFixture
  let pods: string
  before(async () => {
    api = await ApiFixture.start()
    pods = `${await podNamespace(api, 'apps')}/pods`
    await write(api, 'POST', '/api/v1/nodes', { metadata: { name: 'n', labels: { [zone]: 'west', disk: 'ssd' } } })
  })
  afterEach(() => void (api.release = '1.36'))
  after(() => api.stop())

  it('keeps hostUsers and counts generations, but not the binding, by which the Pod gets the zone of its Node', async () => {
    const { object } = await write(api, 'POST', pods, pod('own-users', { hostUsers: false }))
    deepEqual([valueIn(object, 'spec', 'hostUsers'), numberIn(object, 'metadata', 'generation')], [false, 1])
    await write(api, 'POST', `${pods}/own-users/binding`, { metadata: { name: 'own-users' }, target: { name: 'n' } })
    const labelled = (await write(api, 'PATCH', `${pods}/own-users`, { metadata: { labels: { a: 'b' } } })).object
    deepEqual(
      [valueIn(labelled, 'metadata', 'labels'), numberIn(labelled, 'metadata', 'generation')],
      [{ [zone]: 'west', a: 'b' }, 1],
    )
    const changed = await write(api, 'PATCH', `${pods}/own-users`, {
      spec: { containers: [{ name: 'a', image: 'other' }] },
    })
    equal(numberIn(changed.object, 'metadata', 'generation'), 2)
  })

  it('gives a Pod with a Node its zone, and spreads by its own labels, from 1.36 on', async () => {
    const constraint = {
      maxSkew: 1,
      topologyKey: zone,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: {},
      matchLabelKeys: ['track'],
    }
    const made = async (): Promise<readonly unknown[]> => {
      const { object } = await write(
        api,
        'POST',
        `${pods}?dryRun=All`,
        pod('placed', { nodeName: 'n', topologySpreadConstraints: [constraint] }, { track: 'new' }),
      )
      return [
        valueIn(object, 'metadata', 'labels', zone),
        objectsIn(object, 'spec', 'topologySpreadConstraints')[0]?.labelSelector,
      ]
    }
    deepEqual(await made(), ['west', { matchExpressions: [{ key: 'track', operator: 'In', values: ['new'] }] }])
    api.release = '1.32'
    deepEqual(await made(), [undefined, {}])
  })

  it('takes the values that later releases allow only once all machines know them', async () => {
    const later: readonly JsonObject[] = [
      { containers: [{ ...container, restartPolicy: 'Never' }] },
      { containers: [{ ...container, lifecycle: { preStop: { sleep: { seconds: 0 } } } }] },
      { dnsConfig: { searches: ['_sip._tcp.example', '.'] } },
    ]
    const templates = pods.replace(/pods$/, 'podtemplates?dryRun=All')
    for (const spec of later) {
      const template = { metadata: { name: 't' }, template: pod('t', spec) }
      api.release = '1.36'
      deepEqual(
        [
          (await write(api, 'POST', `${pods}?dryRun=All`, pod('p', spec))).message,
          (await write(api, 'POST', templates, template)).message,
        ],
        ['', ''],
      )
      api.release = '1.32'
      match((await write(api, 'POST', `${pods}?dryRun=All`, pod('p', spec))).message, /needs Kubernetes 1.36/)
      match((await write(api, 'POST', templates, template)).message, /template.spec.*needs Kubernetes 1.36/)
    }
    equal(
      (
        await write(
          api,
          'POST',
          `${pods}?dryRun=All`,
          pod('p', { initContainers: [{ name: 'side', image: 'i', restartPolicy: 'Always' }] }),
        )
      ).code,
      201,
    )
  })

  it('lets the file of a Pod from before the upgrade be applied again, and says what the Pod lacks', async () => {
    const file = pod('earlier', {
      resources: { limits: { cpu: '1' } },
      containers: [{ ...container, resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }] }],
    })
    api.release = '1.32'
    await write(api, 'POST', pods, file)
    api.release = '1.36'
    const { code, object, warnings } = await write(api, 'PATCH', `${pods}/earlier`, file)
    deepEqual([code, valueIn(object, 'spec', 'resources')], [200, undefined])
    deepEqual(
      warnings.map((text) => text.split(' is left out')[0]),
      ['spec.resources', 'spec.containers[*].resizePolicy'],
    )
  })
})
