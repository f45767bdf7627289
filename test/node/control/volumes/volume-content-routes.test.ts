// Whose volume can be saved and restored, asked of the control socket; the content itself is the kubelet's
// (contents.test.ts).
import { rejects } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { createClient } from '../../../../node/client/client.ts'
import { volumeContentRoutes } from '../../../../node/control/volumes/volume-content-routes.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { makeClaim, makeUser, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

describe('control / volumes / volume content routes', () => {
  it('refuse claims without a volume of their own, and restore none that is used', async () => {
    const api = new FakeApi()
    const routes = volumeContentRoutes({
      client: createClient(api),
      access: { endpoint: (node) => (node === 'n1' ? ({ host: '127.0.0.1', port: 1 } as never) : undefined) },
    })
    const ask = (route: string, claim: string) =>
      routes[route]?.({
        argument: '',
        query: new URLSearchParams({ claim }),
        body: () => Promise.resolve(undefined),
        stream: Readable.from([]),
      }) ?? Promise.resolve()
    const bound = (name: string, volumeName: string) =>
      makeClaim({ volumeName }, { name, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }, { phase: 'Bound' })
    const own = { annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' } }
    for (const claim of [bound('data', 'v'), bound('far', 'w'), bound('ceph', 'c'), makeClaim({}, { name: 'new' })])
      api.put('/api/v1/namespaces/default/persistentvolumeclaims', claim as never)
    for (const volume of [
      makeVolume('v', { nodeAffinity: onNode('n1') }, own),
      makeVolume('w', { nodeAffinity: onNode('n2') }, own),
      makeVolume('c', {}),
    ])
      api.put('/api/v1/persistentvolumes', volume as never)
    api.put('/api/v1/namespaces/default/pods', makeUser('data', 'n1') as never)
    await rejects(ask('GET /volumes/content', 'default/none'), { code: 'SHOAL_NO_SUCH_CLAIM' })
    await rejects(ask('GET /volumes/content', 'default/new'), /default\/new has no volume yet/)
    await rejects(ask('GET /volumes/content', 'default/ceph'), /was not created by Shoal/)
    await rejects(ask('GET /volumes/content', 'default/far'), /n2.*its address is not known/)
    await rejects(ask('GET /volumes/content', 'default/data'), { code: 'SHOAL_OTHER_PEER_FAILED' })
    await rejects(ask('POST /volumes/content', 'default/data'), /the volume of default\/data is used by web/)
    await rejects(ask('POST /volumes/revert', 'default/data'), /is used by web/)
    const closed = { annotations: { ...own.annotations, 'shoal.dev/replaced-by': 'next' } }
    api.put('/api/v1/namespaces/default/persistentvolumeclaims', bound('moving', 'm'))
    api.put('/api/v1/persistentvolumes', makeVolume('m', { nodeAffinity: onNode('n1') }, closed))
    await rejects(ask('POST /volumes/content', 'default/moving'), { code: 'SHOAL_VOLUME_BUSY' })
  })
})
