// A budget over the Pods of an operator's object counts from that object's scale.
import { equal } from 'node:assert/strict'
import type { Startable } from '../../../../node/base/lifecycle.ts'
import { createClient } from '../../../../node/client/client.ts'
import {
  customResourceDefinitions,
  podDisruptionBudgets,
  pods,
  resourceType,
} from '../../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { startControllers } from '../../../support/controllers/fixture-controllers.ts'

const flocks = resourceType<ApiObject & { readonly spec: object }>('example.com', 'v1', 'flocks', 'Flock', true)
const version = {
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  subresources: { scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' } },
}

describe('controllers / disruption / custom owner', () => {
  let api: ApiFixture
  let controllers: Startable

  before(async () => {
    api = await ApiFixture.start()
    const spec = {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'flocks', kind: 'Flock' },
      versions: [version],
    }
    await createClient(api.transport())
      .resource(customResourceDefinitions)
      .create({ metadata: { name: 'flocks.example.com' }, spec })
    controllers = await startControllers(api)
  })

  after(async () => {
    await controllers.stop()
    await api.stop()
  })

  it('expects as many Pods as the owner wants', async () => {
    const client = createClient(api.transport())
    const metadata = { name: 'web', namespace: 'default', labels: { app: 'web' } }
    const isServed = async (): Promise<boolean> =>
      JSON.stringify(await api.transport().send({ method: 'GET', path: '/apis' })).includes('example.com')
    await eventually('the kind is served', isServed)
    const flock = await client.resource(flocks).create({ metadata, spec: { size: 3 } })
    const ownerReferences = [
      { apiVersion: 'example.com/v1', kind: 'Flock', name: 'web', uid: flock.metadata.uid ?? '', controller: true },
    ]
    await client
      .resource(pods)
      .create({ metadata: { ...metadata, ownerReferences }, spec: { containers: [{ name: 'main', image: 'web' }] } })
    const budgets = client.resource(podDisruptionBudgets)
    await budgets.create({ metadata, spec: { maxUnavailable: 1, selector: { matchLabels: metadata.labels } } })
    const status = await eventually('the budget counts', async () => {
      const budget = await budgets.get('web', 'default')
      return budget.status?.expectedPods === 3 ? budget.status : undefined
    })
    equal(status.desiredHealthy, 2)
  })
})
