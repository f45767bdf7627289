// The compiler requires the list of admission plug-ins, but not its entries. Here each must answer through the API.
import { match } from 'node:assert/strict'
import type { JsonObject } from '../../../node/objects/json.ts'
import { ownIngressController } from '../../../node/objects/services/ingress-class.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { write } from '../../support/api/api-writes.ts'

describe('daemon / API features', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  async function answer(method: 'POST' | 'PUT', path: string, object: JsonObject): Promise<string> {
    const { code, message, warnings } = await write(api, method, path, object)
    return [code, message, ...warnings].join(' ')
  }

  const ingressClass = (annotations: JsonObject): Promise<string> =>
    answer('POST', '/apis/networking.k8s.io/v1/ingressclasses', {
      metadata: { generateName: 'web-', annotations },
      spec: { controller: ownIngressController },
    })

  const storageClass = (parameters: JsonObject): Promise<string> =>
    answer('POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { generateName: 'disk-' },
      provisioner: 'shoal.dev/local-path',
      parameters,
    })

  it('refuses trusted proxies on another class than the built-in one', async () => {
    match(await ingressClass({ 'shoal.dev/trusted-proxies': '192.0.2.1' }), /^422 .*trusted-proxies/)
  })

  it('refuses an invalid site option', async () => {
    match(await ingressClass({ 'shoal.dev/hsts': 'perhaps' }), /^422 .*hsts/)
  })

  it('warns of an Ingress annotation that is not honoured', async () => {
    match(await ingressClass({ 'nginx.ingress.kubernetes.io/server-snippet': 'deny all;' }), /^201 .*server-snippet/)
  })

  it('refuses an invalid copy setting, and warns of an unknown parameter', async () => {
    match(await storageClass({ 'shoal.dev/copies': 'many' }), /^422 .*shoal.dev\/copies/)
    match(await storageClass({ type: 'ssd' }), /^201 .*parameters/)
  })

  it('warns of a request to replace a volume that the claim does not have', async () => {
    const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    await answer('POST', claims, { metadata: { name: 'data' }, spec })
    const metadata = { name: 'data', annotations: { 'shoal.dev/replace-volume': 'other' } }
    match(await answer('PUT', `${claims}/data`, { metadata, spec }), /^200 .*replace-volume/)
  })
})
