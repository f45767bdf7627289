// Since when an Ingress has a host that it did not begin with: the API notes it, and nobody can say otherwise.
import { deepEqual } from 'node:assert/strict'
import { objectIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const path = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'

describe('resources / ingress', () => {
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
  })
  after(() => fixture.stop())

  it('an old Ingress has a host since it took it up', async () => {
    const rule = (host: string): JsonObject => ({
      host,
      http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }] },
    })
    const patch = async (body: JsonObject): Promise<readonly string[]> => {
      const answer = await fixture.http('PATCH', `${path}/web`, {
        body: JSON.stringify(body),
        headers: { 'content-type': 'application/merge-patch+json' },
      })
      const ingress: JsonObject = JSON.parse(answer.text)
      return stringIn(objectIn(ingress, 'metadata', 'annotations'), 'shoal.dev/hosts-since')
        .split(',')
        .map((text) => text.replace(/=20\d\d-.*Z$/, '=now'))
    }
    const forged = { 'shoal.dev/hosts-since': 'a.test=2001-01-01T00:00:00Z' }
    await fixture.http('POST', path, {
      body: JSON.stringify({ metadata: { name: 'web', annotations: forged }, spec: { rules: [rule('a.test')] } }),
      headers: { 'content-type': 'application/json' },
    })
    deepEqual(await patch({ metadata: { labels: { a: 'b' } } }), [''])
    deepEqual(await patch({ spec: { rules: [rule('a.test'), rule('b.test')] } }), ['b.test=now'])
    deepEqual(await patch({ metadata: { annotations: { 'shoal.dev/hosts-since': 'b.test=2001-01-01T00:00:00Z' } } }), [
      'b.test=now',
    ])
    deepEqual(await patch({ metadata: { annotations: null } }), ['b.test=now'])
    deepEqual(await patch({ spec: { rules: [rule('b.test')] } }), ['b.test=now'])
    deepEqual(await patch({ spec: { rules: [rule('a.test')] } }), ['a.test=now'])
  })
})
