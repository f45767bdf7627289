// The admission plugins that keep a writer from gaining something: rights, another claim's volume, or others' traffic.
import { fail } from 'node:assert'
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { nodeRestriction } from '../../../../node/apiserver/admission/node-restriction.ts'
import { rbacEscalation } from '../../../../node/apiserver/admission/rbac-escalation.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from '../../../../node/apiserver/admission/types.ts'
import { replaceRequests } from '../../../../node/copies/admission/replace-requests.ts'
import { earlierNetwork } from '../../../../node/base/cluster-network.ts'
import { apiFeatures } from '../../../../node/daemon/api-features.ts'
import { replaceVolume, replaceWith } from '../../../../node/objects/volumes/replacement.ts'
import { copiesLevel } from '../../../../protocol/base/levels.ts'
import type { RbacSource } from '../../../../node/identity/rbac.ts'
import { objectIn } from '../../../../node/objects/access.ts'
import { followerLabel, guestLabel } from '../../../../node/objects/guest-nodes.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { podRangeIpv6 } from '../../../../node/objects/services/ip-families.ts'
import { folderFinalizer } from '../../../../node/objects/volumes/annotations.ts'
import { resources } from '../../../../node/resources/registry.ts'

const unused = (): never => fail('the plugin has no need for this')

/** The object that is written. Rejects with the plugin's refusal. */
async function write(
  plugin: AdmissionPlugin,
  resource: string,
  fields: Partial<AdmissionRequest>,
  world: Partial<AdmissionWorld> = {},
): Promise<JsonObject> {
  const definition = resources.find((one) => one.resource === resource)
  ok(definition)
  const request: AdmissionRequest = {
    definition,
    operation: fields.old === undefined ? 'create' : 'update',
    subresource: '',
    namespace: 'shop',
    name: 'a',
    user: { name: 'system:node:a', groups: ['system:nodes'] },
    object: {},
    old: undefined,
    dryRun: false,
    warn: unused,
    ...fields,
  }
  if (!plugin.handles(request)) return request.object
  const others = {
    release: unused,
    ofKind: unused,
    otherVersions: unused,
    inVersion: unused,
    suffix: unused,
    uid: unused,
    find: unused,
    all: unused,
  }
  const rbac = { clusterRole: unused, role: unused, clusterRoleBindings: unused, roleBindings: unused }
  return plugin.admit(request, {
    ...others,
    features: apiFeatures.admission,
    rbac,
    options: { defaultTolerationSeconds: 0 },
    ranges: earlierNetwork,
    featureLevel: () => copiesLevel,
    isGuest: () => true,
    fresh: async () => {},
    ...world,
  })
}

const admits = async (writing: Promise<JsonObject>): Promise<void> => ok(await writing)

describe('apiserver / admission / granting rights', () => {
  const roleWith = (verb: string, resource: string): JsonObject => ({
    rules: [{ verbs: [verb], apiGroups: ['*'], resources: [resource] }],
  })
  const [reader, secretReader] = [roleWith('get', 'pods'), roleWith('get', 'secrets')]
  const bindingTo = (kind: string, name = 'reader'): JsonObject => ({
    roleRef: { kind, name },
    subjects: [{ kind: 'Group', name: 'system:nodes' }],
  })

  /** The Role `reader`, of which this peer has not heard yet, reads Pods. The ClusterRole reads Secrets. */
  function grant(resource: string, fields: Partial<AdmissionRequest>, own = reader): Promise<JsonObject> {
    const roles = new Map<string, JsonObject>()
    const rbac: RbacSource = {
      clusterRole: (name) => (name === 'own' ? own : secretReader),
      role: (_namespace, name) => roles.get(name),
      clusterRoleBindings: () => [bindingTo('ClusterRole', 'own')],
      roleBindings: () => [],
    }
    return write(rbacEscalation, resource, fields, { rbac, fresh: async () => void roles.set('reader', reader) })
  }

  it('a role takes its rights, or the verb escalate', async () => {
    await admits(grant('roles', { object: reader }))
    await rejects(grant('roles', { object: secretReader }), /not currently held/)
    await rejects(
      grant('roles', { object: secretReader, old: reader }, roleWith('bind', 'roles')),
      /not currently held/,
    )
    await admits(grant('roles', { object: secretReader }, roleWith('escalate', 'roles')))
  })

  it('a binding takes the rights of its role, or the verb bind', async () => {
    await admits(grant('rolebindings', { object: bindingTo('Role') }))
    await rejects(grant('rolebindings', { object: bindingTo('ClusterRole') }), /not currently held/)
    await rejects(grant('rolebindings', { object: bindingTo('Role', 'future') }), { code: 404 })
    await admits(grant('rolebindings', { object: bindingTo('ClusterRole') }, roleWith('bind', 'clusterroles')))
  })

  it('an aggregation takes all rights', () =>
    rejects(grant('clusterroles', { object: { aggregationRule: {} } }), /cluster-admin/))

  it('who has all rights may aggregate', () => {
    const rules = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }]
    return admits(grant('clusterroles', { object: { aggregationRule: {} } }, { rules }))
  })

  it('what grants nothing new takes none', async () => {
    await admits(grant('roles', { object: secretReader, old: secretReader }))
    await admits(grant('roles', { object: secretReader, operation: 'delete' }))
    await admits(grant('configmaps', { object: secretReader }))
  })
})

describe('apiserver / admission / replacing the volume of a claim', () => {
  const asking = { [replaceVolume]: 'v' }
  const claimOf = (volumeName: string, annotations = {}): JsonObject => ({
    metadata: { uid: 'own', annotations },
    spec: { volumeName },
  })
  async function warningsOf(old: JsonObject, object: JsonObject, level = copiesLevel): Promise<string> {
    const warnings: string[] = []
    const find: AdmissionWorld['find'] = (_group, _resource, _namespace, uid) => ({ spec: { claimRef: { uid } } })
    await write(
      replaceRequests,
      'persistentvolumeclaims',
      { old, object, warn: (text) => void warnings.push(text) },
      { find, featureLevel: () => level },
    )
    return warnings.join()
  }

  it('gives a claim only a volume that was made for it', async () => {
    await rejects(warningsOf(claimOf('v', asking), claimOf('foreign')), /made for this claim/)
    equal(await warningsOf(claimOf('v', asking), claimOf('own')), '')
    equal(await warningsOf(claimOf(''), claimOf('first')), '')
  })

  it('refuses a new request while a peer is too old for it', async () => {
    equal(await warningsOf(claimOf('v'), claimOf('v', asking)), '')
    await rejects(warningsOf(claimOf('v'), claimOf('v', asking), copiesLevel - 1), /shoal upgrade/)
    equal(await warningsOf(claimOf('v', asking), claimOf('v', asking), copiesLevel - 1), '')
  })

  it('warns of a request that has no effect', async () => {
    match(await warningsOf(claimOf('w'), claimOf('w', asking)), /must name the volume/)
    match(await warningsOf(claimOf(''), claimOf('', { [replaceWith]: 'newest' })), /no volume yet/)
  })
})

describe('apiserver / admission / what a guest writes', () => {
  it('takes only a free Pod range of the cluster', async () => {
    const rangeOf = (number: number): string => earlierNetwork.pods.replace(/0\.0\/\d+$/, `${number}.0/24`)
    const [free, taken] = [rangeOf(1), rangeOf(2)]
    const nodeWith = (podCIDR: string, podCIDRs = [podCIDR], name = 'a'): JsonObject => ({
      metadata: { name },
      spec: { podCIDR, podCIDRs },
    })
    const change = (object: JsonObject, old: JsonObject) =>
      write(nodeRestriction, 'nodes', { object, old }, { all: () => [nodeWith(free), nodeWith(taken, [taken], 'b')] })
    const outside = nodeWith('192.0.2.0/24')
    for (const object of [{}, outside, nodeWith(free), nodeWith(free, [free, podRangeIpv6(free) ?? ''])])
      await admits(change(object, outside))
    for (const object of [
      outside,
      nodeWith(taken),
      nodeWith(taken, []),
      nodeWith('', [taken]),
      nodeWith(free, [taken]),
      nodeWith(taken, [free]),
    ])
      await rejects(change(object, nodeWith(free)), /can only have a free/)
  })

  it('cannot say itself whether it is trusted', async () => {
    const labelsOf = async (isFollower: boolean, labels: JsonObject) =>
      objectIn(
        await write(nodeRestriction, 'nodes', { object: { metadata: { labels } } }, { isFollower: () => isFollower }),
        'metadata',
        'labels',
      )
    deepEqual(await labelsOf(false, { [followerLabel]: 'true' }), { [guestLabel]: 'true' })
    deepEqual(await labelsOf(true, {}), { [followerLabel]: 'true' })
  })

  it('changes nothing in a volume but its own reports', async () => {
    const object = { metadata: { deletionTimestamp: 'now' } }
    const report = { object, old: { metadata: { ...object.metadata, finalizers: [folderFinalizer] } } }
    deepEqual(await write(nodeRestriction, 'persistentvolumes', report), object)
    for (const other of [
      { operation: 'delete' },
      { subresource: 'status' },
      { object: { ...object, spec: {} } },
    ] as const) {
      await rejects(write(nodeRestriction, 'persistentvolumes', { ...report, ...other }), /can only take the finalizer/)
      await admits(write(nodeRestriction, 'persistentvolumes', { ...report, ...other }, { isGuest: () => false }))
    }
  })

  it("reaches no other node's devices", async () => {
    await admits(write(nodeRestriction, 'resourceslices', { object: { spec: { nodeName: 'a' } } }))
    await rejects(write(nodeRestriction, 'resourceslices', { object: { spec: { nodeName: 'b' } } }), /same NodeName/)
    const old = { spec: { nodeName: 'a' } }
    const object = { ...old, status: { extendedResourceClaimStatus: { resourceClaimName: 'foreign' } } }
    await rejects(write(nodeRestriction, 'pods', { subresource: 'status', old, object }), /extended resource claim/)
  })

  it('gets no token that is bound to something else than a Pod', async () => {
    for (const other of [{ apiVersion: 'a.test/v1' }, { name: '' }]) {
      const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'web', uid: 'u', ...other }
      await rejects(
        write(nodeRestriction, 'serviceaccounts', { subresource: 'token', object: { spec: { boundObjectRef } } }),
        /not bound to a pod/,
      )
    }
  })
})
