// What a write through each door of a kind does not own. The rules themselves are held to recorded answers by
// test/golden/patches.test.ts; this holds that the server goes by them.
import { deepStrictEqual, ok } from 'node:assert/strict'
import { writeFacts } from '../../../../node/apiserver/verbs/field-managers.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { pods } from '../../../../node/resources/pod/pod.ts'
import { replicaSets } from '../../../../node/resources/workloads/replica-set.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / field managers', () => {
  const options = { dryRun: false, fieldValidation: 'Warn', fieldManager: 'somebody', force: false } as const

  it('own the status through its own door only', () => {
    deepStrictEqual(writeFacts(pods, options, 'Update', '', 0).resets, { 'f:status': {} })
    deepStrictEqual(writeFacts(replicaSets, options, 'Update', 'status', 0).resets, { 'f:spec': {} })
  })

  it('own no metadata that a write to the status cannot change', () => {
    deepStrictEqual(writeFacts(pods, options, 'Update', 'status', 0).resets, { 'f:spec': {}, 'f:metadata': { 'f:ownerReferences': {} } })
  })

  it('own what a client sent with a new Pod, and nothing that admission adds', async () => {
    const api = await ApiFixture.start()
    try {
      const body = { metadata: { name: 'pod' }, spec: { containers: [{ name: 'web', image: 'web:1' }] } }
      const pod = await api.transport().send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body }) as Pod
      ok((pod.spec?.volumes ?? []).length > 0 && (pod.spec?.tolerations ?? []).length > 0)
      const fields = pod.metadata.managedFields?.[0]?.fieldsV1 as { readonly 'f:spec': object }
      deepStrictEqual(Object.keys(fields['f:spec']), ['f:containers', 'f:dnsPolicy', 'f:enableServiceLinks', 'f:restartPolicy', 'f:schedulerName', 'f:securityContext', 'f:terminationGracePeriodSeconds'])
    } finally {
      await api.stop()
    }
  })
})
