// What a node may write: the cases of the reference's own tests that concern kinds which are served here, as tables.
// Source: kubernetes/kubernetes, plugin/pkg/admission/noderestriction/admission_test.go.
import { equal, rejects } from 'node:assert/strict'
import { nodeRestriction } from '../../../../node/apiserver/admission/node-restriction.ts'
import { createPrivateKeyPem, loadX509, signatureAlgorithm, webKeys } from '../../../../node/identity/ca.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ask, type Asked, definitionOf, expect, mirror, mirrorOf, owner, podOf, stored } from './node-requests.ts'

describe('apiserver / admission / node restriction', () => {
  it('Pods: makes up its own, deletes its own, changes none', async () => {
    const changes = 'unexpected operation "UPDATE", node "mynode" can only create and delete mirror pods'
    const [bound, gone] = [
      'node "mynode" can only create pods with spec.nodeName set to itself',
      'node "mynode" can only delete pods with spec.nodeName set to itself',
    ]
    const real = 'pod does not have "kubernetes.io/config.mirror" annotation, node "mynode" can only create mirror pods'
    const existing = (name: string): Asked => ({
      name,
      object: stored[`pods ns/${name}`] ?? {},
      old: stored[`pods ns/${name}`] ?? {},
    })
    await expect([
      ['one that it made up', { object: mirrorOf() }, 'yes'],
      [
        'one made up for another',
        { object: podOf('p', 'othernode', { annotations: mirror, ownerReferences: [owner] }) },
        bound,
      ],
      ['one made up for nobody', { object: podOf('p', '', { annotations: mirror, ownerReferences: [owner] }) }, bound],
      ...['mynode', 'othernode', ''].map(
        (node) => [`a real one on '${node}'`, { object: podOf('p', node) }, real] as const,
      ),
      ...['mine', 'other', 'unbound'].map(
        (name) => [`change ${name}`, { ...existing(name), operation: 'update' }, changes] as const,
      ),
      ['delete its own', { ...existing('mine'), operation: 'delete' }, 'yes'],
      ['delete one of another', { ...existing('other'), operation: 'delete' }, gone],
      ['delete an unbound one', { ...existing('unbound'), operation: 'delete' }, gone],
      [
        'bind one',
        { ...existing('unbound'), subresource: 'binding' },
        "unexpected pod subresource \"binding\", only 'status' and 'eviction' are allowed",
      ],
      [
        'add a container',
        { ...existing('mine'), operation: 'update', subresource: 'ephemeralcontainers' },
        "unexpected pod subresource \"ephemeralcontainers\", only 'status' and 'eviction' are allowed",
      ],
    ])
  })

  it('what it makes up belongs to its Node alone', async () => {
    const itself = 'node "mynode" can only create pods with an owner reference set to itself'
    const controller = 'node "mynode" can only create pods with a controller owner reference set to itself'
    const owned = (...ownerReferences: readonly JsonObject[]): Asked => ({ object: mirrorOf({}, { ownerReferences }) })
    await expect([
      ['nobody', owned(), itself],
      ['twice', owned(owner, owner), 'node "mynode" can only create pods with a single owner reference set to itself'],
      ['another name', owned({ ...owner, name: 'other' }), itself],
      ['another kind', owned({ ...owner, kind: 'Pod' }), itself],
      ['another version', owned({ ...owner, apiVersion: 'v2' }), itself],
      ['no controller', owned({ ...owner, controller: undefined }), controller],
      ['not the controller', owned({ ...owner, controller: false }), controller],
      [
        'blocks the deletion',
        owned({ ...owner, blockOwnerDeletion: true }),
        'node "mynode" must not set blockOwnerDeletion on an owner reference',
      ],
      [
        'another Node of that name',
        owned({ ...owner, uid: 'older' }),
        'node mynode UID mismatch: expected older got mynode-uid',
      ],
      ['no such Node', { ...owned(owner), objects: {} }, 'nodes "mynode" not found'],
    ])
  })

  it('what it makes up refers to nothing', async () => {
    const refused = (what: string): string => `node "mynode" can not create pods that reference ${what}`
    const mounting = (source: JsonObject): Asked => ({ object: mirrorOf({ volumes: [{ name: 'v', ...source }] }) })
    await expect([
      ['an account', { object: mirrorOf({ serviceAccountName: 'a' }) }, refused('serviceaccounts')],
      ['a Secret', mounting({ secret: { secretName: 's' } }), refused('secrets')],
      [
        'a Secret in a variable',
        {
          object: mirrorOf({
            containers: [{ name: 'c', env: [{ name: 'E', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } }] }],
          }),
        },
        refused('secrets'),
      ],
      ['a config map', mounting({ configMap: { name: 'm' } }), refused('configmaps')],
      ['a claim', mounting({ persistentVolumeClaim: { claimName: 'c' } }), refused('persistentvolumeclaims')],
      [
        'a trust bundle',
        mounting({ projected: { sources: [{ clusterTrustBundle: { name: 'b', path: 'p' } }] } }),
        refused('clustertrustbundles'),
      ],
      [
        'a device',
        { object: mirrorOf({ resourceClaims: [{ name: 'd', resourceClaimName: 'r' }] }) },
        refused('resourceclaims'),
      ],
      ['a driver', mounting({ csi: { driver: 'd' } }), refused('csidrivers (via CSI volumes)')],
      [
        'a token',
        mounting({ projected: { sources: [{ serviceAccountToken: { path: 'p' } }] } }),
        refused('serviceaccounts (via projected volumes)'),
      ],
      ['a folder', mounting({ hostPath: { path: '/x' } }), 'yes'],
    ])
  })

  it('status and evictions: of its own Pods', async () => {
    const mine = stored['pods ns/mine'] ?? {}
    const status = (old: JsonObject, object: JsonObject): Asked => ({
      operation: 'update',
      subresource: 'status',
      name: 'mine',
      old,
      object,
    })
    const labelled = (labels: JsonObject): JsonObject => podOf('mine', 'mynode', { labels })
    const [other, labels] = [
      'node "mynode" can only update pod status for pods with spec.nodeName set to itself',
      'node "mynode" cannot update labels through pod status',
    ]
    const evict = (name: string, operation = 'create', object: JsonObject = {}): Asked => ({
      subresource: 'eviction',
      operation,
      name,
      object,
    })
    const notMine = 'node mynode can only evict pods with spec.nodeName set to itself'
    await expect([
      ['its own', status(mine, { ...mine, status: { phase: 'Running' } }), 'yes'],
      ['of another', status(stored['pods ns/other'] ?? {}, mine), other],
      ['of an unbound one', status(stored['pods ns/unbound'] ?? {}, mine), other],
      ['made', { subresource: 'status' }, 'unexpected operation "CREATE"'],
      ['deleted', { subresource: 'status', operation: 'delete' }, 'unexpected operation "DELETE"'],
      ['another label', status(labelled({ a: '1' }), labelled({ a: '1', b: '2' })), labels],
      ['a label less', status(labelled({ a: '1', b: '2' }), labelled({ a: '1' })), labels],
      ['all labels gone', status(labelled({ a: '1' }), mine), labels],
      ['the first label', status(mine, labelled({ a: '1' })), labels],
      ['the same labels', status(labelled({ a: '1' }), labelled({ a: '1' })), 'yes'],
      [
        'a device',
        status(mine, { ...mine, status: { resourceClaimStatuses: [{ name: 'd', resourceClaimName: 'r' }] } }),
        'node "mynode" cannot update resource claim statues',
      ],
      ['evicts its own', evict('mine'), 'yes'],
      ['evicts one of another', evict('other'), notMine],
      ['evicts an unbound one', evict('unbound'), notMine],
      ['evicts none', evict('none'), 'pods "none" not found'],
      ['evicts by the name in the body', evict('', 'create', { metadata: { name: 'mine' } }), 'yes'],
      ['changes an eviction', evict('mine', 'update'), 'unexpected operation "UPDATE"'],
    ])
  })

  it('its own Node, without what steers Pods to it', async () => {
    const nodeOf = (spec: JsonObject = {}, metadata: JsonObject = {}): JsonObject => ({
      metadata: { name: 'mynode', ...metadata },
      spec,
    })
    const create = (object: JsonObject, name = 'mynode'): Asked => ({ what: '/nodes', name, object })
    const update = (old: JsonObject, object: JsonObject, name = 'mynode', subresource = ''): Asked => ({
      what: '/nodes',
      operation: 'update',
      subresource,
      name,
      object,
      old,
    })
    const source = (name: string): JsonObject =>
      nodeOf({ configSource: { configMap: { name, namespace: 'n', kubeletConfigKey: 'k' } } })
    const taint = (value: string): JsonObject => nodeOf({ taints: [{ key: 'k', value, effect: 'NoSchedule' }] })
    const own = nodeOf(
      {},
      {
        labels: {
          free: 'a',
          'example.com/x': 'a',
          'kubernetes.io/hostname': 'a',
          'topology.kubernetes.io/zone': 'a',
          'node.kubernetes.io/x': 'a',
          'x.kubelet.kubernetes.io/y': 'a',
        },
      },
    )
    const strange = (value: string): JsonObject =>
      nodeOf(
        {},
        {
          labels: {
            'node-restriction.kubernetes.io/x': value,
            'a.node-restriction.kubernetes.io/x': value,
            'other.kubernetes.io/x': value,
            'other.k8s.io/x': value,
          },
        },
      )
    const names =
      'a.node-restriction.kubernetes.io/x, node-restriction.kubernetes.io/x, other.k8s.io/x, other.kubernetes.io/x'
    const [another, newSource, taints, labels] = [
      'node "mynode" is not allowed to modify node "othernode"',
      'node "mynode" is not allowed to update configSource to a new non-nil configSource',
      'node "mynode" is not allowed to modify taints',
      `is not allowed to modify labels: ${names}`,
    ]
    await expect([
      ['made', create(nodeOf()), 'yes'],
      ['made with taints', create(taint('a')), 'yes'],
      ['made with its labels', create(own), 'yes'],
      ['made with others', create(strange('a')), `node "mynode" is not allowed to set the following labels: ${names}`],
      [
        'made with a source',
        create(source('a')),
        'node "mynode" is not allowed to create pods with a non-nil configSource',
      ],
      ['deleted', { what: '/nodes', operation: 'delete', name: 'mynode' }, 'yes'],
      ['changed', update(nodeOf(), nodeOf({ podCIDR: '10.0.0.0/24' })), 'yes'],
      ['status', update(nodeOf(), nodeOf(), 'mynode', 'status'), 'yes'],
      ['source added', update(nodeOf(), source('a')), newSource],
      ['source changed', update(source('a'), source('b')), newSource],
      ['source kept', update(source('a'), source('a')), 'yes'],
      ['source removed', update(source('a'), nodeOf()), 'yes'],
      ['taints kept', update(taint('a'), taint('a')), 'yes'],
      ['taint added', update(nodeOf(), taint('a')), taints],
      ['taint removed', update(taint('a'), nodeOf()), taints],
      ['taint changed', update(taint('a'), taint('b')), taints],
      ['taint changed with the status', update(taint('a'), nodeOf(), 'mynode', 'status'), taints],
      ['no taints, said otherwise', update(nodeOf(), nodeOf({ taints: [] })), 'yes'],
      [
        'owner added',
        update(nodeOf(), nodeOf({}, { ownerReferences: [owner] })),
        'node "mynode" is not allowed to modify ownerReferences',
      ],
      ['own labels added', update(nodeOf(), own), 'yes'],
      ['own labels removed', update(own, nodeOf()), 'yes'],
      ['other labels kept', update(strange('a'), strange('a')), 'yes'],
      ['other labels added', update(nodeOf(), strange('a')), labels],
      ['other labels removed', update(strange('a'), nodeOf()), labels],
      ['other labels changed', update(strange('a'), strange('b')), labels],
      ['another made', create(nodeOf(), 'othernode'), another],
      ['another changed', update(nodeOf(), nodeOf(), 'othernode'), another],
      ["another's status", update(nodeOf(), nodeOf(), 'othernode', 'status'), another],
      ['another deleted', { what: '/nodes', operation: 'delete', name: 'othernode' }, another],
    ])
  })

  it('claims: says that a volume has grown, and no more', async () => {
    const claim = (
      status: JsonObject,
      metadata: JsonObject = {},
      spec: JsonObject = { volumeName: 'v' },
    ): JsonObject => ({ metadata: { name: 'c', resourceVersion: '1', ...metadata }, spec, status })
    const old = claim({ phase: 'Bound', capacity: { storage: '1Gi' } })
    const write = (object: JsonObject, operation = 'update', subresource = 'status'): Asked => ({
      what: '/persistentvolumeclaims',
      operation,
      subresource,
      name: 'c',
      old,
      object,
    })
    const wrong = 'node "mynode" is not allowed to update fields other than status.capacity and status.conditions'
    await expect([
      [
        'grown',
        write(
          claim(
            {
              phase: 'Bound',
              capacity: { storage: '2Gi' },
              conditions: [{ type: 'Resizing' }],
              allocatedResources: { storage: '2Gi' },
              allocatedResourceStatuses: { storage: 'NodeResizePending' },
            },
            { resourceVersion: '2' },
          ),
        ),
        'yes',
      ],
      ['lost', write(claim({ phase: 'Lost', capacity: { storage: '1Gi' } })), wrong],
      ['labelled', write(claim({ phase: 'Bound' }, { labels: { a: 'b' } })), wrong],
      ['moved', write(claim({ phase: 'Bound' }, {}, { volumeName: 'w' })), wrong],
      ['the claim itself', write(old, 'update', ''), 'may only update PVC status'],
      ['a new one', write(old, 'create', ''), 'may only update PVC status'],
      ['a new status', write(old, 'create'), 'unexpected operation "CREATE"'],
    ])
  })

  it('tokens: for Pods that run on it', async () => {
    const token = (boundObjectRef?: JsonObject, more: Asked = {}): Asked => ({
      what: '/serviceaccounts',
      subresource: 'token',
      name: 'account',
      object: { spec: { audiences: [], boundObjectRef } },
      ...more,
    })
    const bound = (name: string, uid = `${name}-uid`, more: JsonObject = {}): JsonObject => ({
      apiVersion: 'v1',
      kind: 'Pod',
      name,
      uid,
      ...more,
    })
    const unbound = 'node requested token not bound to a pod'
    await expect([
      ['its own', token(bound('asking')), 'yes'],
      ['to nothing', token(), unbound],
      ['to a Secret', token(bound('mine', 'x', { kind: 'Secret' })), unbound],
      ['to a Node', token(bound('mynode', 'x', { kind: 'Node' })), unbound],
      ['to any of that name', token(bound('mine', '')), 'node requested token with a pod binding without a uid'],
      ['to none', token(bound('none')), 'pods "none" not found'],
      [
        'to an older one',
        token(bound('mine', 'older')),
        'the UID in the bound object reference (older) does not match the UID in record. The object might have been deleted and then recreated',
      ],
      ['of another', token(bound('other')), 'node requested token bound to a pod scheduled on a different node'],
    ])
  })

  it('its lease and its CSINode', async () => {
    const lease = (namespace: string, name: string, operation: string): Asked => ({
      what: 'coordination.k8s.io/leases',
      operation,
      namespace,
      name,
    })
    const csi = (name: string, operation: string): Asked => ({
      what: 'storage.k8s.io/csinodes',
      operation,
      namespace: '',
      name,
    })
    await expect(
      ['create', 'update', 'delete'].flatMap(
        (operation) =>
          [
            [`${operation} its lease`, lease('kube-node-lease', 'mynode', operation), 'yes'],
            [
              `${operation} another's`,
              lease('kube-node-lease', 'othernode', operation),
              'can only access node lease with the same name as the requesting node',
            ],
            [
              `${operation} one elsewhere`,
              lease('foo', 'mynode', operation),
              'can only access leases in the "kube-node-lease" system namespace',
            ],
            [`${operation} its CSINode`, csi('mynode', operation), 'yes'],
            [
              `${operation} another's CSINode`,
              csi('othernode', operation),
              'can only access CSINode with the same name as the requesting node',
            ],
          ] as const,
      ),
    )
  })

  it('certificates of kubelets: for itself', async () => {
    const { Pkcs10CertificateRequestGenerator } = await loadX509()
    const keys = await webKeys(createPrivateKeyPem())
    const request = async (subject: string, signer = 'kubelet-serving'): Promise<Asked> => {
      const csr = (
        await Pkcs10CertificateRequestGenerator.create({ name: subject, keys, signingAlgorithm: signatureAlgorithm })
      ).toString('pem')
      return {
        what: 'certificates.k8s.io/certificatesigningrequests',
        name: 'r',
        object: { spec: { signerName: `kubernetes.io/${signer}`, request: btoa(csr) } },
      }
    }
    const wrong = 'can only create a node CSR with CN=system:node:mynode'
    await expect([
      ['serving', await request('CN=system:node:mynode, O=system:nodes'), 'yes'],
      ['client', await request('CN=system:node:mynode', 'kube-apiserver-client-kubelet'), 'yes'],
      ["another's", await request('CN=system:node:othernode'), wrong],
      ['two names', await request('CN=system:node:mynode, CN=system:node:othernode'), wrong],
      ["another's as a client", await request('CN=system:node:othernode', 'kube-apiserver-client-kubelet'), wrong],
      ["a user's", await request('CN=jane', 'kube-apiserver-client'), 'yes'],
    ])
    const broken: Asked = {
      what: 'certificates.k8s.io/certificatesigningrequests',
      object: { spec: { signerName: 'kubernetes.io/kubelet-serving', request: btoa('x') } },
    }
    equal((await ask(broken)).startsWith('unable to parse csr: '), true)
  })

  it('other users and other kinds are none of its business', async () => {
    await expect([
      ['another user', { user: 'bob', object: podOf('p', '') }, 'yes'],
      ['another kind', { what: '/configmaps' }, 'yes'],
      ['no name', { user: 'system:node:', object: mirrorOf() }, 'could not determine node from user "system:node:"'],
    ])
    await rejects(
      async () =>
        nodeRestriction.admit(
          {
            definition: definitionOf('/nodes'),
            operation: 'delete',
            name: 'x',
            user: { name: 'system:node:y', groups: ['system:nodes'] },
          } as never,
          {} as never,
        ),
      { message: 'nodes "x" is forbidden: node "y" is not allowed to modify node "x"' },
    )
  })
})
