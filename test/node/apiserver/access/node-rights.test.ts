// All verbs that a node has on the keys of volumes, on devices and on what only resembles its own objects.
import { deepEqual, equal } from 'node:assert/strict'
import { attributesOf, decide } from '../../../../node/apiserver/access/authorizing.ts'
import type { NodeView } from '../../../../node/apiserver/access/node-authorizing.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { keySecretName } from '../../../../node/copies/model/names.ts'
import { apiFeatures } from '../../../../node/daemon/api-features.ts'
import type { RbacSource } from '../../../../node/identity/rbac.ts'
import type { User } from '../../../../node/identity/users.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { copiedVolume, makeAssignment, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { machineOf } from '../../../../node/kubelet/server/access.ts'

const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection', 'impersonate']
const node: User = { name: 'system:node:a', groups: ['system:nodes'] }
const noRoles: RbacSource = {
  clusterRole: () => undefined,
  role: () => undefined,
  clusterRoleBindings: () => [],
  roleBindings: () => [],
}
const pod = {
  metadata: { namespace: 'shop' },
  spec: {
    serviceAccountName: 'robot',
    resourceClaims: [{ resourceClaimName: 'gpu' }],
    volumes: [{ persistentVolumeClaim: { claimName: 'data' } }],
  },
}

/** The verbs that the user has on `GROUP/RESOURCE/SUBRESOURCE NAMESPACE/NAME SELECTOR`. */
function allowed(target: string, fields: Partial<NodeView> = {}, user = node): string {
  const [what = '', where = '', selector = ''] = target.split(' ')
  const [group = '', resource = '', subresource = ''] = what.split('/')
  const [namespace = '', name = ''] = where.split('/')
  const view: NodeView = {
    needsSecret: apiFeatures.nodeNeedsSecret,
    podsOn: () => [pod],
    find: (_group, _resource, _namespace, nodeName) => ({ spec: { nodeName } }),
    volumes: () => [],
    isGuest: () => false,
    ...fields,
  }
  const asked = (verb: string) =>
    attributesOf(
      { kind: 'resource', verb, group, version: 'v1', resource, subresource, namespace, name, rest: '' },
      selector,
    )
  return verbs.filter((verb) => decide(user, asked(verb), noRoles, view, selector).allowed).join(' ')
}

describe('apiserver / access / node rights', () => {
  it('has the key of a volume that lies on it, or of a copy that it is filling one from', () => {
    const keyWith = (volume: object, namespace = 'kube-system'): string =>
      allowed(`/secrets ${namespace}/${keySecretName(testKey)}`, {
        volumes: () => [JSON.parse(JSON.stringify(volume))],
      })
    const from = (key: string) => fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository: `${key}-1` }])
    const assignment = makeAssignment({ holders: ['a'] })
    equal(keyWith(copiedVolume({ assignment })), 'get list watch')
    equal(keyWith(copiedVolume({ annotations: from(testKey) })), 'get list watch')
    equal(keyWith(copiedVolume({ assignment }), 'shop'), '')
    equal(keyWith(copiedVolume({ assignment, home: 'b' })), '')
    equal(keyWith(copiedVolume({ annotations: { ...from(testKey), [copiedAt]: 'then' } })), '')
    equal(keyWith(copiedVolume({ annotations: { ...from('00000000000000bb'), note: testKey } })), '')
    const volume = JSON.parse(JSON.stringify(copiedVolume({ annotations: { note: 'undefined' } })))
    equal(allowed('/secrets kube-system/other', { volumes: () => [volume] }), '')
  })

  it('has that key also while a volume on another node names it', () => {
    const assignment = makeAssignment()
    const volumes = () => ['a', 'b'].map((home) => JSON.parse(JSON.stringify(copiedVolume({ assignment, home }))))
    equal(allowed(`/secrets kube-system/${keySecretName(testKey)}`, { volumes }), 'get list watch')
  })

  it('has the Secret of a volume only if that is bound to the claim of its Pod', () => {
    const boundTo = (namespace: string, name: string): string =>
      allowed('/secrets storage/s', {
        find: () => ({
          spec: { claimRef: { namespace, name }, csi: { nodeStageSecretRef: { namespace: 'storage', name: 's' } } },
        }),
      })
    deepEqual([boundTo('shop', 'data'), boundTo('blog', 'data'), boundTo('shop', 'other')], ['get list watch', '', ''])
  })

  for (const [target, expected] of Object.entries({
    '/serviceaccounts/token shop/robot': 'create',
    '/serviceaccounts/token blog/robot': '',
    '/pods/eviction shop/a': 'create',
    '/pods shop/b spec.nodeName=a': 'list watch create delete',
    '/nodes / metadata.name=a': 'list watch create update patch',
    '/nodes /b metadata.name=a': 'create update patch',
    '/nodes / metadata.name': 'create update patch',
    'resource.k8s.io/resourceclaims shop/gpu': 'get',
    'resource.k8s.io/resourceclaims shop/other': '',
    'resource.k8s.io/resourceclaims blog/gpu': '',
    'resource.k8s.io/resourceslices /a': 'get create update patch delete',
    'resource.k8s.io/resourceslices /b': 'create',
    'resource.k8s.io/resourceslices / spec.nodeName=a': 'list watch create deletecollection',
    'resource.k8s.io/resourceslices/status /a': '',
  })) {
    it(`may [${expected}] ${target}`, () => equal(allowed(target), expected))
  }

  it('as a guest writes no slices, and as a follower only reads more', () => {
    equal(allowed('resource.k8s.io/resourceslices /a', { isGuest: () => true }), 'get delete')
    equal(allowed('/secrets blog/s', { isFollower: () => true }), 'get list watch')
    equal(allowed('/pods/exec blog/b', { isFollower: () => true }), '')
  })

  it('gives no user these rights, and keeps those of RBAC', () => {
    equal(allowed('/nodes /a', {}, { ...node, groups: [] }), '')
    equal(allowed('/secrets blog/s', {}, { ...node, groups: ['system:nodes', 'system:masters'] }), verbs.join(' '))
  })

  it('is asked for a path as a path', () => {
    deepEqual(attributesOf({ kind: 'path', verb: 'get', path: '/metrics' }), {
      kind: 'path',
      verb: 'get',
      path: '/metrics',
    })
  })

  it('is known to a holder of copies by its certificate, and never taken for a user', () => {
    deepEqual([machineOf({ CN: node.name, O: 'system:nodes' }), machineOf({ CN: node.name })], ['a', undefined])
  })

  it('deletes a collection of one object under that name', () => {
    const info = {
      kind: 'resource',
      verb: 'deletecollection',
      group: '',
      version: 'v1',
      resource: 'pods',
      subresource: '',
      namespace: '',
      name: '',
      rest: '',
    } as const
    const asked = attributesOf(info, 'metadata.name=web')
    equal(asked.kind === 'resource' && asked.name, 'web')
  })
})
