// What a machine without the state gets of Nodes, Services and endpoints when it asks for outlines, and which changes
// it is spared.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { withOutlines } from '../../../../node/client/remote/outlines.ts'
import { endpointSlices, nodes, services } from '../../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { followerLabel } from '../../../../node/objects/guest-nodes.ts'
import { folderReportAnnotation, folderReportOf, folderReportText } from '../../../../node/objects/volumes/deleted.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const report = (bytes: number): string =>
  folderReportText({ sizes: new Map([['data', bytes]]), deleted: [], journalSinceMs: 7 }) ?? ''

const statusAt = (minute: number, ready = 'True'): Node['status'] => ({
  addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
  capacity: { cpu: '2' },
  conditions: [
    { type: 'Ready', status: ready, message: 'all is well', lastHeartbeatTime: `2026-01-01T00:0${minute}:00Z` },
  ],
  images: [{ names: [`image-${minute}`], sizeBytes: 1 }],
})

describe('apiserver / outlines', () => {
  let api: ApiFixture
  let admin: Client
  let machine: Client

  before(async () => {
    api = await ApiFixture.start()
    api.guests.add('self')
    admin = createClient(api.transport())
    machine = createClient(
      withOutlines(
        api.server.transport({ name: 'system:node:self', groups: ['system:nodes', 'system:authenticated'] }),
      ),
    )
    for (const name of ['self', 'follower', 'holder']) {
      const labels = name === 'holder' ? {} : { [followerLabel]: 'true' }
      await admin.resource(nodes).create({
        metadata: { name, labels, annotations: { [folderReportAnnotation]: report(1) } },
        spec: { providerID: name },
        status: statusAt(0),
      })
    }
  })

  after(() => api.stop())

  it('a machine sees its own Node whole, of others where they are and whether they are well, and the images of holders', async () => {
    const [follower, holder, self] = (await machine.resource(nodes).list({ limit: 3 })).items
    deepEqual(self, (await admin.resource(nodes).list()).items[2])
    deepEqual(
      [follower?.status?.addresses, follower?.status?.conditions],
      [statusAt(0)?.addresses, [{ type: 'Ready', status: 'True' }]],
    )
    deepEqual(
      [follower?.status?.capacity, follower?.status?.images, follower?.metadata.managedFields],
      [undefined, undefined, undefined],
    )
    deepEqual(folderReportOf(follower), { sizes: new Map(), deleted: [], journalSinceMs: 7 })
    deepEqual(holder?.status?.images, [{ names: ['image-0'] }])
  })

  it('hears nothing of signs of life, images and growing volumes, and hears of a Node that fails', async () => {
    const { resourceVersion } = await machine.resource(nodes).list()
    const ending = new AbortController()
    const events = machine.resource(nodes).watch({ resourceVersion }, ending.signal)[Symbol.asyncIterator]()
    const first = events.next()
    await admin.resource(nodes).patch('follower', undefined, { status: statusAt(1) }, { subresource: 'status' })
    await admin
      .resource(nodes)
      .patch('follower', undefined, { metadata: { annotations: { [folderReportAnnotation]: report(2) } } })
    const failed = await admin
      .resource(nodes)
      .patch('follower', undefined, { status: statusAt(2, 'False') }, { subresource: 'status' })
    const { value } = await first
    ending.abort()
    deepEqual([value?.type, value?.object.metadata.resourceVersion], ['MODIFIED', failed.metadata.resourceVersion])
  })

  it('Services and endpoints keep what rules and names are made of', async () => {
    const annotations = { 'shoal.dev/other-names': 'www', 'kubectl.kubernetes.io/last-applied-configuration': '{}' }
    const service = await admin
      .resource(services)
      .create({ metadata: { name: 'web', namespace: 'default', annotations }, spec: { ports: [{ port: 80 }] } })
    const endpoint = {
      addresses: ['10.244.0.5'],
      conditions: { ready: true },
      hints: { forZones: [{ name: 'a' }] },
      hostname: 'web-0',
      nodeName: 'self',
    }
    const slice = await admin.resource(endpointSlices).create({
      metadata: { name: 'web', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
      addressType: 'IPv4',
      ports: [{ port: 80 }],
      endpoints: [
        { ...endpoint, zone: 'a', targetRef: { kind: 'Pod', namespace: 'default', name: 'web-0', uid: 'u' } },
      ],
    })
    const seenService = (await machine.resource(services).list()).items.find(({ metadata }) => metadata.name === 'web')
    const seenSlice = (await machine.resource(endpointSlices).list()).items.find(
      ({ metadata }) => metadata.name === 'web',
    )
    deepEqual(
      [seenService?.spec, seenService?.metadata.annotations],
      [service.spec, { 'shoal.dev/other-names': 'www' }],
    )
    deepEqual([seenSlice?.ports, seenSlice?.metadata.labels], [slice.ports, slice.metadata.labels])
    deepEqual(seenSlice?.endpoints, [{ ...endpoint, targetRef: { uid: 'u' } }])
    equal(seenSlice?.metadata.resourceVersion, slice.metadata.resourceVersion)
  })

  it('each kind is listed over HTTP, where answers are made of the bytes', async () => {
    for (const path of ['/api/v1/nodes', '/api/v1/services', '/apis/discovery.k8s.io/v1/endpointslices']) {
      const { status, text } = await api.http('GET', `${path}?shoalOutlines=true`)
      equal(status, 200, text)
      const { items }: { readonly items: readonly ApiObject[] } = JSON.parse(text)
      ok(
        items.length > 0 &&
          items.every(({ metadata }) => metadata.resourceVersion !== undefined && metadata.managedFields === undefined),
      )
    }
  })

  it('a write that names the parameter loses nothing of its object', async () => {
    const path = '/api/v1/nodes/holder?shoalOutlines=true'
    const { status } = await api.http('PATCH', path, {
      body: '{"metadata":{"labels":{"a":"b"}}}',
      headers: { 'content-type': 'application/merge-patch+json' },
    })
    equal(status, 200)
    ok((await admin.resource(nodes).get('holder')).status?.capacity)
  })
})
