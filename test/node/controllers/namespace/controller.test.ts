// How a namespace is emptied: kinds are searched side by side, but not all at once, and later looks ask only where
// something was left.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { namespaceKindsAtOnce } from '../../../../node/controllers/limits.ts'
import { namespaceController } from '../../../../node/controllers/namespace/controller.ts'
import { discoveredCatalog } from '../../../../node/controllers/resource-catalog.ts'
import type { Namespace } from '../../../../node/objects/generated/core-v1.ts'
import { HandMembership, HandTakeover } from '../../../support/controllers/control-plane.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { ordinaryCluster } from '../../../support/ordinary.ts'

/** Counts what is asked, and how much of it at the same time; every answer takes a turn. */
class CountingApi extends FakeApi {
  asked: string[] = []
  most = 0
  #now = 0

  override async send(request: ApiRequest): Promise<unknown> {
    this.asked.push(`${request.method} ${request.path}`)
    this.most = Math.max(this.most, ++this.#now)
    await new Promise((resolve) => setImmediate(resolve))
    return await super.send(request).finally(() => this.#now--)
  }
}

describe('controllers / namespace / controller', () => {
  const api = new CountingApi()
  const client = createClient(api)
  const informers = new Informers({ client, clock: api.clock, logger: silentLogger }, { freeze: true })
  const controller = namespaceController({
    ...ordinaryCluster,
    client,
    informers,
    clock: api.clock,
    membership: new HandMembership(api.clock),
    takeover: new HandTakeover(),
    rootCa: '',
    agreedTimeMs: () => api.clock.wallMs(),
    catalog: discoveredCatalog(api, api.clock),
    events: () => ({ event: () => undefined }),
  })
  const look = async (name: string): Promise<string[]> => {
    api.asked = []
    await controller.reconcile(name, new AbortController().signal)
    await settle(20)
    return api.asked
      .filter((asked) => asked.startsWith('GET /api') && asked.includes(`/namespaces/${name}/`))
      .map((asked) => asked.split('/').at(-1) ?? '')
  }
  before(async () => {
    for (const name of ['one', 'two']) {
      api.put('/api/v1/namespaces', { metadata: { name }, spec: { finalizers: ['kubernetes'] } } as Namespace)
      api.put(`/api/v1/namespaces/${name}/configmaps`, {
        metadata: { name: 'held', namespace: name, finalizers: ['example.com/hold'] },
      })
      await api.send({ method: 'DELETE', path: `/api/v1/namespaces/${name}` })
    }
    informers.start()
    await informers.whenSynced(new AbortController().signal)
  })
  after(() => informers.stop())

  it('searches all kinds, a bounded number at a time for all namespaces together', async () => {
    const [kinds] = await Promise.all([look('one'), look('two')])
    ok(new Set(kinds).size > namespaceKindsAtOnce / 2, `${kinds.length} kinds`)
    ok(api.most > 2 && api.most <= namespaceKindsAtOnce, `${api.most} at a time`)
  })

  it('asks again only where something is left, and everywhere once nothing is', async () => {
    deepEqual([...new Set(await look('one'))], ['configmaps'])
    api.remove('/api/v1/namespaces/one/configmaps/held')
    ok((await look('one')).length > 5)
    equal(api.get('/api/v1/namespaces/one'), undefined)
  })
})
