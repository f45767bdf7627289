// What discovery lists, and in which order.
import { deepEqual, ok } from 'node:assert/strict'
import { discover } from '../../../../node/apiserver/documents/discovery.ts'
import type { Kinds } from '../../../../node/apiserver/rest.ts'
import { resources } from '../../../../node/resources/registry.ts'

describe('apiserver / documents / discovery', () => {
  const [role] = resources.filter((kind) => kind.resource === 'roles')
  ok(role !== undefined)
  const all = [...resources, { ...role, group: 'access.example.com' }]
  const kinds: Kinds = { all, byResource: () => undefined, stored: () => undefined, load: () => undefined }
  const remotes = [
    { group: 'early.example.com', version: 'v1', priority: 17_050, entries: [] },
    { group: 'late.example.com', version: 'v1', priority: 10, entries: [] },
  ]

  // As a real server lists its own.
  const expected = [
    'apiregistration.k8s.io',
    'apps',
    'events.k8s.io',
    'authentication.k8s.io',
    'authorization.k8s.io',
    'autoscaling',
    'batch',
    'certificates.k8s.io',
    'networking.k8s.io',
    'policy',
    'early.example.com',
    'rbac.authorization.k8s.io',
    'storage.k8s.io',
    'admissionregistration.k8s.io',
    'apiextensions.k8s.io',
    'scheduling.k8s.io',
    'coordination.k8s.io',
    'node.k8s.io',
    'discovery.k8s.io',
    'resource.k8s.io',
    'flowcontrol.apiserver.k8s.io',
    'access.example.com',
    'shoal.dev',
    'metrics.k8s.io',
    'late.example.com',
  ]

  it("lists groups by priority, those of every cluster before a user's", () => {
    const answer = discover({ kinds, remotes }, '/apis', undefined, '')
    ok(answer?.kind === 'value' && Array.isArray(answer.value.groups))
    deepEqual(
      answer.value.groups.map(({ name }) => name),
      expected,
    )
  })

  it('does so in the aggregated form', () => {
    const answer = discover({ kinds, remotes }, '/apis', 'v2', '')
    ok(answer?.kind === 'value' && Array.isArray(answer.value.items))
    deepEqual(
      answer.value.items.map(({ metadata }) => metadata.name),
      expected,
    )
  })
})
