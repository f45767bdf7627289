// What a node may ask for: the cases of the reference's own tests that concern kinds which are served here, as tables.
// Source: kubernetes/kubernetes, plugin/pkg/auth/authorizer/node/node_authorizer_test.go (with
// AuthorizeNodeWithSelectors).
import { deepEqual, equal } from 'node:assert/strict'
import { decideForNode } from '../../../../node/apiserver/access/node-authorizing.ts'
import type { NodeView } from '../../../../node/apiserver/access/node-authorizing.ts'
import { apiFeatures } from '../../../../node/daemon/api-features.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const volume = (source: JsonObject): JsonObject => ({ name: 'v', ...source })

function podOn(node: string, name: string, more: JsonObject = {}, annotations: JsonObject = {}): JsonObject {
  const volumes = [
    volume({ secret: { secretName: `secret-${name}` } }),
    volume({ secret: { secretName: 'shared' } }),
    volume({ configMap: { name: `map-${name}` } }),
    volume({ persistentVolumeClaim: { claimName: `claim-${name}` } }),
  ]
  return {
    metadata: { name, namespace: 'ns0', annotations },
    spec: { nodeName: node, serviceAccountName: `account-${name}`, containers: [], volumes, ...more },
  }
}

/** Two nodes with a Pod each, and one that is bound to no node. */
const pods = [
  podOn('node0', 'near'),
  podOn('node1', 'far'),
  podOn('', 'new'),
  podOn('node0', 'made-up', {}, { 'kubernetes.io/config.mirror': 'x' }),
  podOn('node0', 'looked-at', {
    volumes: [],
    ephemeralContainers: [
      { name: 'e', envFrom: [{ secretRef: { name: 'late' } }, { configMapRef: { name: 'late' } }] },
    ],
  }),
]
const claims = ['near', 'far'].map((name): JsonObject => ({
  metadata: { name: `claim-${name}`, namespace: 'ns0' },
  spec: { volumeName: `volume-${name}` },
}))
const volumes = [
  ...['near', 'far'].map((name): JsonObject => ({
    metadata: { name: `volume-${name}` },
    spec: {
      claimRef: { namespace: 'ns0', name: `claim-${name}` },
      csi: {
        nodeStageSecretRef: { name: `stage-${name}`, namespace: 'storage' },
        controllerPublishSecretRef: { name: `attach-${name}`, namespace: 'storage' },
      },
    },
  })),
  { metadata: { name: 'volume-free' }, spec: {} },
]
const attachments = ['node0', 'node1'].map((node): JsonObject => ({
  metadata: { name: `attachment-${node}` },
  spec: { nodeName: node },
}))
const objects: { readonly [resource: string]: readonly JsonObject[] } = {
  pods,
  persistentvolumeclaims: claims,
  persistentvolumes: volumes,
  volumeattachments: attachments,
}

const field = (object: JsonObject, name: 'name' | 'namespace'): unknown =>
  (object['metadata'] as JsonObject)[name] ?? ''
const view: NodeView = {
  needsSecret: apiFeatures.nodeNeedsSecret,
  podsOn: (node) => pods.filter((pod) => (pod['spec'] as JsonObject)['nodeName'] === node),
  find: (_group, resource, namespace, name) =>
    (objects[resource] ?? []).find((one) => field(one, 'name') === name && field(one, 'namespace') === namespace),
  volumes: () => objects['persistentvolumes'] ?? [],
  isGuest: () => false,
}

/**
 * `verb group/resource/subresource namespace/name`, as node0; `@node` at the end is the field selector for
 * `spec.nodeName`.
 */
function ask(question: string, from = view): string {
  const [verb = '', what = '', where = '/', selected] = question.split(' ')
  const [group = '', resource = '', subresource = ''] = what.split('/')
  const [namespace = '', name = ''] = where.split('/')
  const { allowed, reason } = decideForNode(
    'node0',
    { kind: 'resource', verb, group, resource, subresource, namespace, name },
    selected?.slice(1),
    from,
  )
  return allowed ? 'yes' : reason === '' ? 'no' : reason
}

const strange = "no relationship found between node 'node0' and this object"

/** Compares all answers at once, so that a failure shows the whole table. */
function expect(table: { readonly [question: string]: string }): void {
  deepEqual(Object.fromEntries(Object.keys(table).map((question) => [question, ask(question)])), table)
}

describe('apiserver / node authorizing', () => {
  it('Secrets and config maps: those of its Pods, one at a time', () => {
    expect({
      'get /secrets ns0/secret-near': 'yes',
      'list /secrets ns0/secret-near': 'yes',
      'watch /secrets ns0/secret-near': 'yes',
      'get /secrets ns0/shared': 'yes',
      'get /secrets ns0/secret-far': strange,
      'get /secrets ns1/secret-near': strange,
      'get /secrets ns0/secret-new': strange,
      'list /secrets ns0/': 'No Object name found',
      'watch /secrets ns0/': 'No Object name found',
      'list /secrets /secret-near': 'can only read namespaced object of this type',
      'create /secrets ns0/secret-near': 'can only read resources of this type',
      'update /secrets ns0/secret-near': 'can only read resources of this type',
      'delete /secrets ns0/secret-near': 'can only read resources of this type',
      'get /secrets/status ns0/secret-near': 'cannot read subresource',
      'get /configmaps ns0/map-near': 'yes',
      'watch /configmaps ns0/map-near': 'yes',
      'get /configmaps ns0/map-far': strange,
      'list /configmaps ns0/': 'No Object name found',
      // Containers that are added later count as well.
      'get /secrets ns0/late': 'yes',
      'get /configmaps ns0/late': 'yes',
    })
  })

  it('volumes: the claims of its Pods, what is bound to them, and the Secrets by which it mounts them', () => {
    expect({
      'get /persistentvolumeclaims ns0/claim-near': 'yes',
      'get /persistentvolumeclaims ns0/claim-far': strange,
      'list /persistentvolumeclaims ns0/claim-near': 'can only get individual resources of this type',
      'update /persistentvolumeclaims/status ns0/claim-near': 'yes',
      'patch /persistentvolumeclaims/status ns0/claim-near': 'yes',
      'patch /persistentvolumeclaims/status ns0/claim-far': strange,
      'get /persistentvolumeclaims/status ns0/claim-near': 'can only get/update/patch this type',
      'update /persistentvolumeclaims ns0/claim-near': 'can only get individual resources of this type',
      'get /persistentvolumes /volume-near': 'yes',
      'get /persistentvolumes /volume-far': strange,
      'get /persistentvolumes /volume-free': strange,
      'get /persistentvolumes /none': strange,
      'list /persistentvolumes /': 'can only get individual resources of this type',
      'get /persistentvolumes/status /volume-near': 'cannot get subresource',
      'get /secrets storage/stage-near': 'yes',
      'get /secrets storage/stage-far': strange,
      'get /secrets storage/attach-near': strange,
      'get storage.k8s.io/volumeattachments /attachment-node0': 'yes',
      'get storage.k8s.io/volumeattachments /attachment-node1': strange,
      'list storage.k8s.io/volumeattachments /': 'can only get individual resources of this type',
    })
  })

  it('tokens: for the accounts of its Pods', () => {
    const only = 'can only create tokens for individual service accounts'
    expect({
      'create /serviceaccounts/token ns0/account-near': 'yes',
      'create /serviceaccounts/token ns0/account-far': strange,
      'create /serviceaccounts ns0/account-near': 'can only create token subresource of serviceaccount',
      'update /serviceaccounts/token ns0/account-near': only,
      'get /serviceaccounts ns0/account-near': only,
      'list /serviceaccounts ns0/': only,
      'create /serviceaccounts/token ns0/': only,
    })
  })

  it('a Pod that it made up gives it nothing', () => {
    expect({
      'get /secrets ns0/secret-made-up': strange,
      'get /configmaps ns0/map-made-up': strange,
      'get /persistentvolumeclaims ns0/claim-made-up': strange,
      'create /serviceaccounts/token ns0/account-made-up': strange,
      'get /pods ns0/made-up': 'yes',
    })
  })

  it('its lease and its CSINode', () => {
    const [place, lease, verbs] = [
      'can only access leases in the "kube-node-lease" system namespace',
      'can only access node lease with the same name as the requesting node',
      'can only get, create, update, patch, or delete a node lease',
    ]
    const [csi, csiVerbs] = [
      'can only access CSINode with the same name as the requesting node',
      'can only get, create, update, patch, or delete a CSINode',
    ]
    const each = (what: string, own: string, other: string, refusal: string): { readonly [question: string]: string } =>
      Object.fromEntries(
        ['get', 'update', 'patch', 'delete'].flatMap((verb) => [
          [`${verb} ${what} ${own}`, 'yes'],
          [`${verb} ${what} ${other}`, refusal],
        ]),
      )
    expect({
      ...each('coordination.k8s.io/leases', 'kube-node-lease/node0', 'kube-node-lease/node1', lease),
      ...each('coordination.k8s.io/leases', 'kube-node-lease/node0', 'foo/node0', place),
      'create coordination.k8s.io/leases kube-node-lease/': 'yes',
      'create coordination.k8s.io/leases foo/': place,
      'list coordination.k8s.io/leases kube-node-lease/': verbs,
      'watch coordination.k8s.io/leases kube-node-lease/': verbs,
      ...each('storage.k8s.io/csinodes', '/node0', '/node1', csi),
      'create storage.k8s.io/csinodes /': 'yes',
      'list storage.k8s.io/csinodes /': csiVerbs,
      'watch storage.k8s.io/csinodes /': csiVerbs,
      'get storage.k8s.io/csinodes/status /node0': 'cannot authorize CSINode subresources',
    })
  })

  it('Pods: reads its own; what it writes in them admission judges', () => {
    const narrow = 'can only list/watch pods with spec.nodeName field selector'
    expect({
      'get /pods ns0/near': 'yes',
      'get /pods ns0/far': strange,
      'get /pods ns0/new': strange,
      'get /pods ns0/none': strange,
      'list /pods / @node0': 'yes',
      'watch /pods / @node0': 'yes',
      'list /pods / @node1': narrow,
      'list /pods /': narrow,
      'watch /pods /': narrow,
      'list /pods ns0/near': 'yes',
      'watch /pods ns0/near': 'yes',
      'watch /pods ns0/far': strange,
      'create /pods ns0/': 'yes',
      'delete /pods ns0/near': 'yes',
      'delete /pods ns0/far': 'yes',
      'deletecollection /pods ns0/': 'no',
      'update /pods ns0/near': 'no',
      'patch /pods ns0/near': 'no',
      'update /pods/status ns0/near': 'yes',
      'patch /pods/status ns0/far': 'yes',
      'get /pods/status ns0/near': 'no',
      'create /pods/eviction ns0/near': 'yes',
      'create /pods/proxy ns0/near': 'no',
      'delete /pods/proxy ns0/near': 'no',
      'create /pods/exec ns0/near': 'no',
      'get /pods/log ns0/near': 'no',
      'create /pods/binding ns0/new': 'no',
      'patch /pods/ephemeralcontainers ns0/near': 'no',
    })
  })

  it('Nodes: reads itself, also before it is there', () => {
    const [all, other] = [
      "node 'node0' cannot read all nodes, only its own Node object",
      "node 'node0' cannot read 'node1', only its own Node object",
    ]
    expect({
      'get /nodes /node0': 'yes',
      'list /nodes /node0': 'yes',
      'watch /nodes /node0': 'yes',
      'get /nodes /node1': other,
      'list /nodes /node1': other,
      'watch /nodes /node1': other,
      'list /nodes /': all,
      'watch /nodes /': all,
      'create /nodes /': 'yes',
      'update /nodes /node0': 'yes',
      'patch /nodes /node1': 'yes',
      'update /nodes/status /node0': 'yes',
      'patch /nodes/status /node0': 'yes',
      'delete /nodes /node0': 'no',
      'get /nodes/proxy /node0': 'no',
      'create /nodes/proxy /node1': 'no',
      'get /nodes/status /node0': 'no',
    })
  })

  it('guests: follow what their networks need, and say that the folder of a volume is gone', () => {
    const asGuest = (question: string): string => ask(question, { ...view, isGuest: (node) => node === 'node0' })
    const followed = [
      '/nodes',
      '/services',
      '/namespaces',
      '/pods',
      '/persistentvolumes',
      'discovery.k8s.io/endpointslices',
      'networking.k8s.io/networkpolicies',
    ]
    deepEqual(
      followed.flatMap((kind) => ['list', 'watch'].map((verb) => asGuest(`${verb} ${kind} /`))),
      followed.flatMap(() => ['yes', 'yes']),
    )
    equal(asGuest('patch /persistentvolumes /volume-far'), 'yes')
    equal(asGuest('watch /configmaps kube-system/coredns-custom'), 'yes')
    const others = [
      ...['kube-system/', 'kube-system/other', 'ns0/coredns-custom'].map((place) => `list /configmaps ${place}`),
      'patch /configmaps kube-system/coredns-custom',
      'list /secrets kube-system/coredns-custom',
      ...followed.flatMap((kind) => ['deletecollection', 'impersonate'].map((verb) => `${verb} ${kind} /`)),
      ...[
        '/secrets',
        '/configmaps',
        '/events',
        '/persistentvolumeclaims',
        'networking.k8s.io/ingresses',
        'apps/deployments',
      ].map((kind) => `list ${kind} /`),
      'list /pods/log ns0/',
      'get /nodes /node1',
      'get /pods ns0/far',
      'get /persistentvolumes /volume-far',
      'update /persistentvolumes /volume-near',
      'delete /persistentvolumes /volume-near',
      'patch /persistentvolumes/status /volume-near',
      'patch /services ns0/x',
      'get /namespaces /ns0',
    ]
    deepEqual(
      others.filter((question) => asGuest(question) === 'yes'),
      [],
    )
  })

  it('all nodes alike: what each needs, and nothing else', () => {
    expect({
      'list /services /': 'yes',
      'watch node.k8s.io/runtimeclasses /': 'yes',
      'create /events ns0/': 'yes',
      'create authentication.k8s.io/tokenreviews /': 'yes',
      'create authorization.k8s.io/subjectaccessreviews /': 'yes',
      'create certificates.k8s.io/certificatesigningrequests /': 'yes',
      'update certificates.k8s.io/certificatesigningrequests/approval /x': 'no',
      'list /events /': 'no',
      'list apps/deployments /': 'no',
      'list /namespaces /': 'no',
      'get rbac.authorization.k8s.io/clusterroles /x': 'no',
      'create rbac.authorization.k8s.io/clusterrolebindings /': 'no',
      'impersonate /users /kubernetes-admin': 'no',
    })
    deepEqual(decideForNode('node0', { kind: 'path', verb: 'get', path: '/metrics' }, undefined, view), {
      allowed: false,
      reason: '',
    })
  })
})
