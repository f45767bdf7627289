// Which images the objects of a real API server name.
import { deepEqual } from 'node:assert/strict'
import { imagesIn, namedImages, workloadImages } from '../../../node/images/named.ts'
import { namingObjectsAtOnce } from '../../../node/images/limits.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'

const uploaded = (letter: string): string => `shoal.internal/default/web@sha256:${letter.repeat(64)}`
const template = (image: string): object => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'web', image }] },
})
const workload = (image: string): object => ({
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, template: template(image) },
})

describe('images / named', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
    const create = (path: string, body: object): Promise<unknown> =>
      api.transport().send({ method: 'POST', path, body })
    const apps = '/apis/apps/v1/namespaces/default'
    await create(`${apps}/replicasets`, workload(uploaded('a')))
    await create(`${apps}/deployments`, workload(uploaded('b')))
    await create(`${apps}/controllerrevisions`, {
      metadata: { name: 'db-1' },
      revision: 1,
      data: { spec: { template: template('postgres:17') } },
    })
    await create('/api/v1/namespaces/default/configmaps', {
      metadata: { name: 'jobs' },
      data: { 'job.yaml': `image: ${uploaded('c')}\n` },
    })
    await create('/api/v1/nodes', { metadata: { name: 'ant' }, status: { images: [{ names: [uploaded('d')] }] } })
    await create('/api/v1/namespaces/default/events', {
      metadata: { name: 'pulled' },
      involvedObject: { namespace: 'default' },
      message: uploaded('e'),
    })
  })
  after(() => api.stop())

  it('are also those of volumes', () => {
    const volumes = [
      { image: { reference: 'models:1', pullPolicy: 'Never' } },
      { image: { pullPolicy: 'Never', reference: 'site:2' } },
    ]
    deepEqual(imagesIn(JSON.stringify({ volumes })), ['docker.io/library/models:1', 'docker.io/library/site:2'])
  })

  it('are those of workloads, revisions and any other object, but not of Nodes and Events', async () => {
    const { store } = api.agreed
    const inPages: typeof store.range = (prefix, options) =>
      store.range(prefix, { ...options, limit: namingObjectsAtOnce / 100 })
    deepEqual([...(await namedImages({ range: inPages }))].toSorted(), [
      'docker.io/library/postgres:17',
      uploaded('a'),
      uploaded('b'),
      uploaded('c'),
    ])
  })

  it('of one namespace begin with what runs now', () => {
    deepEqual([...new Set(workloadImages(api.agreed.store, 'default'))], [uploaded('b'), uploaded('a')])
    deepEqual(workloadImages(api.agreed.store, 'def'), [])
  })
})
