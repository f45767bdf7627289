// Who may write ClusterRoles, and no more, gains nothing by having one gather the rules of others.
import { deepStrictEqual } from 'node:assert/strict'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const group = 'rbac.authorization.k8s.io'
const path = `/apis/${group}/v1/clusterroles`

describe('apiserver / admission / rbac escalation', () => {
  let fixture: ApiFixture

  before(async () => {
    fixture = await ApiFixture.start()
    const api = fixture.transport()
    const rules = [{ apiGroups: [group], resources: ['clusterroles'], verbs: ['create', 'patch'] }]
    await api.send({ method: 'POST', path, body: { metadata: { name: 'writer' }, rules } })
    for (const [name, user] of [['writer', 'ann'], ['cluster-admin', 'root']]) {
      await api.send({
        method: 'POST', path: `/apis/${group}/v1/clusterrolebindings`,
        body: { metadata: { name: `${name}-${user}` }, roleRef: { apiGroup: group, kind: 'ClusterRole', name }, subjects: [{ apiGroup: group, kind: 'User', name: user }] },
      })
    }
  })

  after(() => fixture.stop())

  it('an aggregation rule takes all rights, and so does a label by which rights are gathered', async () => {
    const patch = { method: 'PATCH', contentType: 'application/merge-patch+json' } as const
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } }] }
    const asked: readonly ApiRequest[] = [
      { method: 'POST', path, body: { metadata: { name: 'gathering' }, aggregationRule, rules: [] } },
      { ...patch, path: `${path}/writer`, body: { aggregationRule } },
      { ...patch, path: `${path}/writer`, body: { aggregationRule: null } },
      { ...patch, path: `${path}/cluster-admin`, body: { metadata: { labels: { [`${group}/aggregate-to-view`]: 'true' } } } },
    ]
    const [ann, root] = ['ann', 'root'].map((name) => fixture.server.transport({ name, groups: ['system:authenticated'] }))
    const refusals: string[] = []
    for (const request of asked) {
      await ann?.send(request).catch((error: unknown) => refusals.push(String(error)))
      await root?.send(request)
    }
    deepStrictEqual(refusals.map((refusal) => /must have cluster-admin privileges|not currently held/.exec(refusal)?.[0]), [
      ...Array.from({ length: 3 }, () => 'must have cluster-admin privileges'), 'not currently held',
    ])
  })
})
