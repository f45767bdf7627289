// What a cluster follows of Gateway API, and from when on.
import { deepEqual, equal } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { GatewayObjects } from '../../../../node/ingress/client/gateway-objects.ts'
import { Informers } from '../../../../node/client/informers.ts'
import type { Transport } from '../../../../node/client/types.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'

const root = '/apis/gateway.networking.k8s.io/v1'

describe('ingress / client / gateway objects', () => {
  it('further kinds are asked for with the first own Gateway, which waits for them, and ConfigMaps with the first policy', async () => {
    const api = new FakeApi()
    const listed = new Set<string | undefined>()
    const policiesCome = Promise.withResolvers<void>()
    const transport: Transport = {
      watch: (...asked) => api.watch(...asked),
      send: async (request) => {
        listed.add(request.path.split('/').at(-1))
        if (request.path.endsWith('backendtlspolicies')) await policiesCome.promise
        return api.send(request)
      },
    }
    const informers = new Informers({ client: createClient(transport), clock: api.clock, logger: silentLogger })
    const objects = new GatewayObjects(informers)
    let seen = 0
    const end = objects.follow({ changed: () => (seen = objects.snapshot().gateways.length) })
    const put = async (path: string, name: string, spec: object): Promise<void> => {
      const object = { metadata: { name }, spec }
      api.put(`${root}/${path}`, object)
      await settle(20)
    }
    informers.start()
    await put('gatewayclasses', 'shoal', { controllerName: 'shoal.dev/gateway' })
    await put('namespaces/default/gateways', 'theirs', { gatewayClassName: 'other', listeners: [] })
    deepEqual([...listed], ['gatewayclasses', 'gateways', 'httproutes', 'referencegrants', 'namespaces'])

    await put('namespaces/default/gateways', 'own', { gatewayClassName: 'shoal', listeners: [] })
    deepEqual([listed.has('grpcroutes'), seen, objects.hasSynced], [true, 0, false])
    policiesCome.resolve()
    await settle(20)
    deepEqual([seen, objects.hasSynced, listed.has('configmaps')], [2, true, false])

    await put('namespaces/default/backendtlspolicies', 'one', { targetRefs: [], validation: {} })
    equal(listed.has('configmaps'), true)
    end()

    const endAgain = objects.follow({ changed: () => (seen = objects.snapshot().otherRoutes.length) })
    await put('namespaces/default/tcproutes', 'one', {})
    equal(seen, 1, 'whoever follows anew hears of the further kinds')
    endAgain()
    await informers.stop()
  })
})
