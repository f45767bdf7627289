// Which namespaces a user may read: by roles in them, by roles everywhere, or none.
import { deepEqual } from 'node:assert/strict'
import type { RbacSource } from '../../../node/identity/rbac.ts'
import { readableNamespaces } from '../../../node/identity/readable-namespaces.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

const all = ['default', 'team-a', 'team-b', 'team-c']

const binding = (role: string, name: string): JsonObject => ({
  metadata: { name: role },
  roleRef: { kind: 'ClusterRole', name: role },
  subjects: [{ kind: 'User', name }],
})

const roles: { readonly [name: string]: JsonObject } = {
  view: {
    rules: [
      { verbs: ['create'], apiGroups: [''], resources: ['events'] },
      { verbs: ['get', 'list', 'watch'], apiGroups: [''], resources: ['pods'] },
    ],
  },
  writer: { rules: [{ verbs: ['create'], apiGroups: [''], resources: ['configmaps'] }] },
  discovery: { rules: [{ verbs: ['get', 'list'], nonResourceURLs: ['/api'] }] },
}

const source = (
  everywhere: readonly JsonObject[],
  within: { readonly [namespace: string]: readonly JsonObject[] },
): RbacSource => ({
  clusterRole: (name) => roles[name],
  role: () => undefined,
  clusterRoleBindings: () => everywhere,
  roleBindings: (namespace) => within[namespace] ?? [],
})

describe('identity / readable namespaces', () => {
  it('are those in which a role lists something', () => {
    const rbac = source([binding('discovery', 'ann')], {
      'team-a': [binding('view', 'ann')],
      'team-b': [binding('writer', 'ann')],
      'team-c': [binding('view', 'ben')],
    })
    deepEqual(readableNamespaces({ name: 'ann', groups: [] }, all, rbac), { everywhere: false, names: ['team-a'] })
  })

  it('are all of them for who lists Pods everywhere, and for administrators', () => {
    deepEqual(readableNamespaces({ name: 'ann', groups: [] }, all, source([binding('view', 'ann')], {})), {
      everywhere: true,
      names: all,
    })
    deepEqual(readableNamespaces({ name: 'root', groups: ['system:masters'] }, all, source([], {})), {
      everywhere: true,
      names: all,
    })
  })

  it('are none without rights', () => {
    deepEqual(readableNamespaces({ name: 'ann', groups: [] }, all, source([], {})), { everywhere: false, names: [] })
  })
})
