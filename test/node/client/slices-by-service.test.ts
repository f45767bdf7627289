// The slices of a Service in a copy that is never started: it knows what it is told.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { endpointSlices } from '../../../node/client/resource-types.ts'
import { slicesByService } from '../../../node/client/slices-by-service.ts'
import { FakeApi } from '../../support/api/fake-api.ts'

describe('client / slices by service', () => {
  it('finds them whoever asked first, and none of nobody', () => {
    const api = new FakeApi()
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    const first = slicesByService(informers)
    for (const [name, labels] of [['a', { 'kubernetes.io/service-name': 'web' }], ['b', undefined]] as const) {
      informers.of(endpointSlices).assume({ metadata: { name, namespace: 'default', resourceVersion: '1', ...(labels === undefined ? {} : { labels }) }, addressType: 'IPv4', endpoints: [] })
    }
    for (const slicesOf of [first, slicesByService(informers)]) {
      deepEqual(slicesOf('default/web').map((slice) => slice.metadata.name), ['a'])
      deepEqual(slicesOf('default/'), [])
    }
  })
})
