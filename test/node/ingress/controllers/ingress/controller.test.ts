// Which Ingresses a change of a Service or Secret concerns: those that name it, and no others of the namespace.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../../../node/base/logger.ts'
import { createClient } from '../../../../../node/client/client.ts'
import { Informers } from '../../../../../node/client/informers.ts'
import { ingresses as ingressType } from '../../../../../node/client/resource-types.ts'
import { ingressController } from '../../../../../node/ingress/controllers/ingress/controller.ts'
import { discoveredCatalog } from '../../../../../node/controllers/resource-catalog.ts'
import { HandMembership, HandTakeover } from '../../../../support/controllers/control-plane.ts'
import { FakeApi, settle } from '../../../../support/api/fake-api.ts'
import { ordinaryCluster } from '../../../../support/ordinary.ts'

function watching() {
  const api = new FakeApi()
  const client = createClient(api)
  const informers = new Informers({ client, clock: api.clock, logger: silentLogger }, { freeze: true })
  const due: string[] = []
  const warnings: string[] = []
  const controller = ingressController({
    ...ordinaryCluster,
    client,
    informers,
    clock: api.clock,
    membership: new HandMembership(api.clock),
    takeover: new HandTakeover(),
    rootCa: '',
    agreedTimeMs: () => api.clock.wallMs(),
    catalog: discoveredCatalog(api, api.clock),
    events: () => ({ event: (_object, _type, reason) => warnings.push(reason) }),
  })
  controller.watch({ add: (key) => due.push(key), addAfter: (key) => due.push(key) })
  return { api, client, informers, controller, due, warnings }
}

describe('ingress / controllers / ingress / controller', () => {
  it('looks again at the Ingresses that name a new Service or Secret', async () => {
    const { api, informers, due } = watching()
    const backend = (name: string): object => ({ service: { name, port: { number: 80 } } })
    const ingresses = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
    api.put(ingresses, { metadata: { name: 'plain' }, spec: { defaultBackend: backend('web') } } as never)
    api.put(ingresses, {
      metadata: { name: 'safe' },
      spec: { tls: [{ secretName: 'web' }], rules: [{ http: { paths: [{ backend: backend('shop') }] } }] },
    } as never)
    informers.start()
    await informers.whenSynced()
    const concerned = async (path: string, name: string): Promise<readonly string[]> => {
      due.length = 0
      api.put(`/api/v1/namespaces/${path}`, { metadata: { name } } as never)
      await settle(12)
      return [...due]
    }
    try {
      deepEqual(await concerned('default/services', 'web'), ['default/plain'])
      deepEqual(await concerned('default/services', 'shop'), ['default/safe'])
      deepEqual(await concerned('default/secrets', 'web'), ['default/safe'])
      deepEqual([await concerned('default/secrets', 'shop'), await concerned('other/services', 'web')], [[], []])
    } finally {
      await informers.stop()
    }
  })

  it('forgets a deleted Ingress, and so warns a new one of its name', async () => {
    const { client, informers, controller, warnings } = watching()
    informers.start()
    await informers.whenSynced()
    try {
      for (const expected of [1, 2]) {
        const spec = { ingressClassName: 'missing' }
        await client.resource(ingressType).create({ metadata: { namespace: 'default', name: 'web' }, spec })
        await settle(12)
        await controller.reconcile('default/web', new AbortController().signal)
        deepEqual(warnings.length, expected)
        await client.resource(ingressType).delete('web', 'default')
        await settle(12)
      }
    } finally {
      await informers.stop()
    }
  })
})
