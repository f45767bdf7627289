// To find bindings by their subjects gives what looking at all of them gives, after every change.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { allObjects } from '../../../../node/apiserver/rest.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { grantedRules, type RbacSource } from '../../../../node/identity/rbac.ts'
import { serviceAccountUser } from '../../../../node/identity/users.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

const group = 'rbac.authorization.k8s.io'
const users = [
  { name: 'ann', groups: ['dev', 'ann'] },
  { name: 'dev', groups: [] },
  serviceAccountUser('a', 'ann', undefined),
  serviceAccountUser('b', 'dev', undefined),
]
const subject = fc.record({
  kind: fc.constantFrom('User', 'Group', 'ServiceAccount'),
  name: fc.constantFrom('ann', 'dev', 'system:serviceaccount:a:ann', 'system:serviceaccounts:b'),
  namespace: fc.constantFrom('a', 'b', undefined),
})
const change = fc.record({
  name: fc.constantFrom('x', 'y', 'z'),
  namespace: fc.constantFrom('', 'a', 'b'),
  subjects: fc.option(fc.array(subject, { maxLength: 3 })),
})

describe('apiserver / RBAC source', () => {
  it('grants the same in the same order as all bindings do', () =>
    fc.assert(
      fc.property(fc.array(change, { maxLength: 20 }), async (changes) => {
        const clock = new ManualClock()
        const agreed = new SingleAgreed(clock)
        const rest = restOver(new Storage({ store: agreed.store, agreed, clock }), clock)
        const all: RbacSource = {
          ...rest.rbac,
          clusterRoleBindings: () => allObjects(rest, group, 'clusterrolebindings'),
          roleBindings: (namespace) => allObjects(rest, group, 'rolebindings', namespace),
        }
        for (const { name, namespace, subjects } of changes) {
          const key = `/registry/${group}/${namespace === '' ? 'clusterrolebindings' : `rolebindings/${namespace}`}/${name}`
          const value = Buffer.from(
            JSON.stringify({ metadata: { name }, subjects, roleRef: { kind: 'ClusterRole', name: 'view' } }),
          )
          await agreed.commit({
            conditions: [],
            writes: [subjects === null ? { kind: 'delete', key } : { kind: 'put', key, value, terminating: false }],
          })
          for (const user of users)
            for (const within of ['', 'a', 'b'])
              deepEqual([...grantedRules(user, within, rest.rbac)], [...grantedRules(user, within, all)])
        }
      }),
      { seed: 1, numRuns: 50 },
    ))
})
