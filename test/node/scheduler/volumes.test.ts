// Which volumes a Pod's claims would get on a Node, and what the plugin says when there are none.
import { deepEqual, equal } from 'node:assert/strict'
import type { Node, PersistentVolume, PersistentVolumeClaim, PersistentVolumeSpec, Pod } from '../../../node/objects/generated/core-v1.ts'
import type { CSIStorageCapacity, StorageClass } from '../../../node/objects/generated/storage-v1.ts'
import { nodeVolumeLimits } from '../../../node/scheduler/plugins/node-volume-limits.ts'
import { delayedClaimsOf, volumeBinding } from '../../../node/scheduler/plugins/volume-binding.ts'
import { volumeRestrictions } from '../../../node/scheduler/plugins/volume-restrictions.ts'
import { volumeZone } from '../../../node/scheduler/plugins/volume-zone.ts'
import type { NodeState, Plugin } from '../../../node/scheduler/types.ts'
import { assignVolumes, type VolumeState } from '../../../node/scheduler/volumes.ts'
import { makeClaim, makeClass, makeNode, makeUser, makeVolume, noVolumes, onNode } from '../../support/volumes/volume-fixtures.ts'

const world = (claims: readonly PersistentVolumeClaim[], volumes: readonly PersistentVolume[] = [], storageClass: StorageClass = makeClass()): VolumeState => ({
  ...noVolumes,
  claim: (key) => claims.find((one) => `default/${one.metadata.name}` === key),
  volume: (name) => volumes.find((one) => one.metadata.name === name),
  storageClass: (name) => (name === storageClass.metadata.name ? storageClass : undefined),
  candidates: () => volumes,
})
const state = (node: Node, pods: readonly Pod[] = []): NodeState => ({ node, pods, podsWithAffinity: [], requested: new Map(), weighed: new Map(), allocatable: new Map(), hostPorts: [] })
const why = (pod: Pod, volumes: VolumeState, at: NodeState = state(makeNode('n1'))): string | undefined => whyOf(volumeBinding, pod, volumes, at)
const whyOf = (plugin: Plugin, pod: Pod, volumes: VolumeState, at: NodeState): string | undefined => {
  const { refusal, filter } = plugin.prepare(pod, { namespaceLabels: () => undefined, suspects: new Set(), volumes })
  return refusal ?? filter?.([at])(at)?.reasons[0]
}
const bound = (name: string): PersistentVolumeClaim => makeClaim({ volumeName: 'v' }, { name, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }, { phase: 'Bound' })

describe('scheduler / volumes', () => {
  it('takes free volumes of the Node, each once, and has the others made', () => {
    const claims = [makeClaim({}, { name: 'a', uid: 'a' }), makeClaim({}, { name: 'b', uid: 'b' })]
    const volumes = [makeVolume('v', { nodeAffinity: onNode('n1') }), makeVolume('w', { nodeAffinity: onNode('n2') })]
    deepEqual(assignVolumes(claims, makeNode('n1'), world(claims, volumes))?.map((one) => one.kind), ['take', 'provision'])
    equal(assignVolumes(claims, makeNode('n1'), world(claims, volumes, makeClass({ provisioner: 'kubernetes.io/no-provisioner' }))), undefined)
  })

  it('has none made where the class, the claim or the peer forbids it, or another Node was chosen', () => {
    const provisions = (claim: PersistentVolumeClaim, storageClass = makeClass(), node = makeNode('n1')): boolean => assignVolumes([claim], node, world([claim], [], storageClass)) !== undefined
    equal(provisions(makeClaim()), true)
    equal(provisions(makeClaim({}, { annotations: { 'volume.kubernetes.io/selected-node': 'n2' } })), false)
    equal(provisions(makeClaim({ accessModes: ['ReadWriteMany'] })), false)
    equal(provisions(makeClaim(), makeClass(), makeNode('n1', { directory: '' })), false)
    equal(provisions(makeClaim(), makeClass({ allowedTopologies: [{ matchLabelExpressions: [{ key: 'zone', values: ['z'] }] }] })), false)
  })

  it('the plugin words what is wrong as the reference does', () => {
    const pod = makeUser('data')
    equal(why({ metadata: {}, spec: { containers: [] } }, world([])), undefined)
    equal(why(pod, world([])), 'persistentvolumeclaim "data" not found')
    equal(why(pod, world([makeClaim({ volumeName: 'v' }, {}, { phase: 'Lost' })])), 'persistentvolumeclaim "data" bound to non-existent persistentvolume "v"')
    equal(why(pod, world([makeClaim({}, { deletionTimestamp: 'x' })])), 'persistentvolumeclaim "data" is being deleted')
    equal(why(pod, world([makeClaim({ storageClassName: 'other' })])), 'pod has unbound immediate PersistentVolumeClaims')
    equal(why(pod, world([bound('data')])), 'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)')
    equal(why(pod, world([bound('data')], [makeVolume('v', { nodeAffinity: onNode('n2') })])), 'node(s) had volume node affinity conflict')
    equal(why(pod, world([bound('data')], [makeVolume('v', { nodeAffinity: onNode('n1') })])), undefined)
    equal(why(pod, world([makeClaim()]), state(makeNode('n1', { directory: '' }))), "node(s) didn't find available persistent volumes to bind")
    const ephemeral: Pod = { metadata: { name: 'p', namespace: 'default' }, spec: { containers: [], volumes: [{ name: 'v', ephemeral: {} }] } }
    equal(why(ephemeral, world([])), 'waiting for ephemeral volume controller to create the persistentvolumeclaim "p-v"')
  })

  it('a claim for one Pod only keeps the second one out', () => {
    const alone = { ...bound('data'), spec: { ...bound('data').spec, accessModes: ['ReadWriteOncePod'] } }
    const volumes = world([alone], [makeVolume('v', { nodeAffinity: onNode('n1') })])
    equal(why(makeUser('data'), volumes, state(makeNode('n1'), [makeUser('data', 'n1', 'other')])), 'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode')
    equal(why(makeUser('data'), volumes), undefined)
  })

  it('a driver that tells its capacity must have room near the Node', () => {
    const storageClass = makeClass({ provisioner: 'disk.example.com' })
    const near = { nodeTopology: { matchLabels: { 'kubernetes.io/hostname': 'n1' } }, storageClassName: 'local-path', metadata: {} }
    const reason = (capacities: readonly Partial<CSIStorageCapacity>[], storageCapacity = true): string | undefined =>
      why(makeUser('data'), { ...world([makeClaim()], [], storageClass), csiDriver: () => ({ metadata: {}, spec: { storageCapacity } }), capacities: () => capacities.map((one) => ({ ...near, ...one })) })
    equal(reason([{ capacity: '1Gi' }]), undefined)
    equal(reason([]), 'node(s) did not have enough free storage')
    equal(reason([{ capacity: '1000Mi' }]), 'node(s) did not have enough free storage')
    equal(reason([{ capacity: '9Gi', maximumVolumeSize: '500Mi' }]), 'node(s) did not have enough free storage')
    equal(reason([{ capacity: '9Gi', nodeTopology: { matchLabels: { 'kubernetes.io/hostname': 'n2' } } }]), 'node(s) did not have enough free storage')
    equal(reason([{ capacity: '9Gi', nodeTopology: undefined }]), 'node(s) did not have enough free storage')
    equal(reason([], false), undefined)
  })

  it('a Node takes as many volumes of a driver as the driver says there', () => {
    const csi = (volumeHandle: string): Pick<PersistentVolumeSpec, 'csi'> => ({ csi: { driver: 'disk.example.com', volumeHandle } })
    const claims = ['a', 'b', 'c'].map((name) => makeClaim({ volumeName: name }, { name }))
    const volumes = world([...claims, makeClaim({}, { name: 'new' })], claims.map(({ metadata: { name = '' } }) => makeVolume(name, csi(name))), makeClass({ provisioner: 'disk.example.com' }))
    const reason = (pod: string, others: readonly string[], count: number | undefined): string | undefined => {
      const drivers = [{ name: 'disk.example.com', nodeID: 'x', allocatable: { count } }, { name: 'other.example.com', nodeID: 'x', allocatable: { count: 0 } }]
      const at = state(makeNode('n1'), others.map((claim, number) => makeUser(claim, 'n1', `other-${number}`)))
      return whyOf(nodeVolumeLimits, makeUser(pod), { ...volumes, csiNode: () => ({ metadata: {}, spec: { drivers } }) }, at)
    }
    equal(reason('b', ['a'], 2), undefined)
    equal(reason('c', ['a', 'b'], 2), 'node(s) exceed max volume count')
    equal(reason('new', ['a', 'b'], 2), 'node(s) exceed max volume count')
    equal(reason('b', ['a', 'b', 'b'], 2), undefined)
    equal(reason('c', ['a', 'b'], undefined), undefined)
    equal(whyOf(nodeVolumeLimits, makeUser('c'), volumes, state(makeNode('n1'))), undefined)
  })

  it('a volume whose labels place it in a zone keeps the Pod there', () => {
    const zone = 'topology.kubernetes.io/zone'
    const volumes = world([bound('data')], [makeVolume('v', {}, { labels: { [zone]: 'z1__z2' } })])
    const at = (labels: { readonly [name: string]: string }): string | undefined => whyOf(volumeZone, makeUser('data'), volumes, state({ metadata: { name: 'n', labels } }))
    equal(at({ [zone]: 'z2' }), undefined)
    equal(at({ 'failure-domain.beta.kubernetes.io/zone': 'z1' }), undefined)
    equal(at({ [zone]: 'z3' }), 'node(s) had no available volume zone')
    equal(at({}), undefined)
  })

  it('a disk of the network is for one Node at a time, unless all only read', () => {
    const iscsi = { iqn: 'iqn.2026-01.com.example:disk', lun: 0, targetPortal: '192.0.2.1' }
    const volumes = world([bound('data')], [makeVolume('v', { iscsi })])
    const inline = (readOnly: boolean, name: string, nodeName?: string): Pod => ({ ...makeUser('', nodeName, name), spec: { nodeName, containers: [], volumes: [{ name: 'v', iscsi: { ...iscsi, readOnly } }] } })
    const at = (pod: Pod, node: string, others: readonly Pod[]): string | undefined => {
      const nodes = ['n1', 'n2'].map((name) => state(makeNode(name), others.filter(({ spec }) => spec?.nodeName === name)))
      const found = nodes.find((one) => one.node.metadata.name === node)
      return found === undefined ? '' : volumeRestrictions.prepare(pod, { namespaceLabels: () => undefined, suspects: new Set(), volumes }).filter?.(nodes)(found)?.reasons[0]
    }
    equal(at(makeUser('data'), 'n1', []), undefined)
    equal(at(makeUser('data'), 'n1', [makeUser('data', 'n1', 'other')]), undefined)
    equal(at(makeUser('data'), 'n2', [makeUser('data', 'n1', 'other')]), 'node(s) had no available disk')
    equal(at(makeUser('data'), 'n2', [inline(true, 'other', 'n1')]), 'node(s) had no available disk')
    equal(at(inline(true, 'web'), 'n2', [inline(true, 'other', 'n1')]), undefined)
    equal(at(inline(false, 'web'), 'n2', [inline(true, 'other', 'n1')]), 'node(s) had no available disk')
  })

  it('only claims that wait for the Pod are its to bind', () => {
    const pod = makeUser('data')
    deepEqual(delayedClaimsOf(pod, world([makeClaim()])).map((one) => one.metadata.name), ['data'])
    deepEqual(delayedClaimsOf(pod, world([bound('data')])), [])
    deepEqual(delayedClaimsOf(pod, world([])), [])
  })
})
