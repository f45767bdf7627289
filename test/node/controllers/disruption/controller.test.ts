// Which budgets a change concerns: those that select the Pod, or that count on the owner's size, and no others of the
// namespace.
import { deepEqual, equal } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import type { Controller } from '../../../../node/controllers/controller.ts'
import { disruptionController } from '../../../../node/controllers/disruption/controller.ts'
import { discoveredCatalog } from '../../../../node/controllers/resource-catalog.ts'
import type { PodDisruptionBudget } from '../../../../node/objects/generated/policy-v1.ts'
import { HandMembership, HandTakeover } from '../../../support/controllers/control-plane.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { ordinaryCluster } from '../../../support/ordinary.ts'

const apps = '/apis/apps/v1/namespaces/default'
const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
const ownedBy = (kind: string, name: string): object => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: `${kind} ${name}`, controller: true }],
})

describe('controllers / disruption / controller', () => {
  const due = new Set<string>()
  let api: FakeApi
  let informers: Informers
  let controller: Controller

  /** Answers the budgets that the changes so far have concerned. */
  const run = async (): Promise<readonly string[]> => {
    await settle(12)
    const keys = [...due].sort()
    for (const key of keys) await controller.reconcile(key, new AbortController().signal)
    await settle(12)
    due.clear()
    return keys
  }
  const expected = (name: string): number | undefined =>
    api.get<PodDisruptionBudget>(`${budgets}/${name}`)?.status?.expectedPods

  beforeEach(async () => {
    api = new FakeApi()
    const client = createClient(api)
    informers = new Informers({ client, clock: api.clock, logger: silentLogger }, { freeze: true })
    controller = disruptionController({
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
    controller.watch({ add: (key) => due.add(key), addAfter: (key) => due.add(key) })
    informers.start()
    await informers.whenSynced()
    for (const [name, kind] of [
      ['web', 'ReplicaSet'],
      ['db', 'StatefulSet'],
    ] as const) {
      api.put('/api/v1/namespaces/default/pods', {
        metadata: { name, labels: { app: name }, ...ownedBy(kind, name) },
        spec: { containers: [] },
      } as never)
    }
    api.put(budgets, {
      metadata: { name: 'web' },
      spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'web' } } },
    } as never)
    api.put(budgets, {
      metadata: { name: 'db' },
      spec: { maxUnavailable: 1, selector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['db'] }] } },
    } as never)
    await run()
  })
  afterEach(() => informers.stop())

  it('follows owners that come after their Pods, and their sizes', async () => {
    api.put(`${apps}/replicasets`, {
      metadata: { name: 'web', ...ownedBy('Deployment', 'shop') },
      spec: { replicas: 2 },
    } as never)
    deepEqual([await run(), expected('web')], [['default/web'], 2])
    api.put(`${apps}/deployments`, { metadata: { name: 'shop' }, spec: { replicas: 3 } } as never)
    deepEqual([await run(), expected('web')], [['default/web'], 3])
    api.change(`${apps}/deployments/shop`, (old: object) => ({ ...old, spec: { replicas: 5 } }))
    deepEqual([await run(), expected('web')], [['default/web'], 5])
    api.put(`${apps}/statefulsets`, { metadata: { name: 'db' }, spec: { replicas: 4 } } as never)
    deepEqual([await run(), expected('db')], [['default/db'], 4])
  })

  it('looks at no budget for an owner of other Pods', async () => {
    api.put(`${apps}/deployments`, { metadata: { name: 'db' }, spec: { replicas: 3 } } as never)
    api.put(`${apps}/replicasets`, { metadata: { name: 'other' }, spec: { replicas: 3 } } as never)
    equal((await run()).length, 0)
  })
})
