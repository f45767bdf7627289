// In which order a namespace is emptied: no Pod outlives what protects it.
import { equal, match } from 'node:assert/strict'
import { namespaceRecheckMs } from '../../../../node/controllers/limits.ts'
import { holdsOthersBack } from '../../../../node/controllers/namespace/plan.ts'
import { createClient } from '../../../../node/client/client.ts'
import { namespaces } from '../../../../node/client/resource-types.ts'
import type { Namespace, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

describe('controllers / namespace / order', () => {
  const plane = new ControlPlane()
  before(() => plane.start())
  after(() => plane.stop())

  it('deletes the rest when the Pods are gone', async () => {
    const place = '/api/v1/namespaces/shop'
    const namespace: Namespace = { metadata: { name: 'shop' }, spec: { finalizers: ['kubernetes'] } }
    plane.api.put('/api/v1/namespaces', namespace)
    const pod: Pod = {
      metadata: { name: 'web', finalizers: ['example.com/held'] },
      spec: { nodeName: 'a', containers: [] },
    }
    plane.addNode('a')
    plane.api.put(`${place}/pods`, pod)
    plane.api.put(`${place}/configmaps`, { metadata: { name: 'rules' } })
    await createClient(plane.api).resource(namespaces).delete('shop')
    await plane.run()
    equal(plane.api.get(`${place}/configmaps/rules`)?.metadata.name, 'rules')
    match(JSON.stringify(plane.api.get<Namespace>(place)?.status), /pods has 1 resource instances/)
    plane.api.remove(`${place}/pods/web`)
    plane.clock.advance(namespaceRecheckMs)
    await plane.run()
    equal(plane.api.get(`${place}/configmaps/rules`), undefined)
  })

  it('does not wait for a Pod that has stopped and that only its Job keeps', () => {
    const kept = (deletionGracePeriodSeconds: number): Pod => ({
      metadata: {
        deletionTimestamp: '2026-01-01T00:00:00Z',
        deletionGracePeriodSeconds,
        finalizers: ['batch.kubernetes.io/job-tracking'],
      },
    })
    equal(holdsOthersBack(kept(30)), true)
    equal(holdsOthersBack(kept(0)), false)
  })
})
