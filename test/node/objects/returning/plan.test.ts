// Objects that were deleted come back in an order in which each can be created, without what the cluster had added, and
// with the volumes that were kept.
import { deepEqual, equal } from 'node:assert/strict'
import { releasePatch } from '../../../../node/objects/returning/volumes.ts'
import { withOwners } from '../../../../node/objects/returning/as-new.ts'
import { planReturn, type ReturnPlan } from '../../../../node/objects/returning/plan.ts'
import { objectIn, stringIn, valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const thing = (apiVersion: string, kind: string, name: string, more: JsonObject = {}): JsonObject => ({
  ...more,
  apiVersion,
  kind,
  metadata: {
    name,
    namespace: 'shop',
    uid: `uid-${name}`,
    resourceVersion: '7',
    creationTimestamp: '2026-01-01T00:00:00Z',
    ...objectIn(more, 'metadata'),
  },
})
const ownedBy = (name: string, controller = true): JsonObject => ({
  metadata: { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Any', name, uid: `uid-${name}`, controller }] },
})
const nameOf = (object: JsonObject): string => stringIn(object, 'metadata', 'name')
const names = (plan: ReturnPlan): readonly string[] =>
  plan.returns.map(({ object }) => `${stringIn(object, 'kind')}/${nameOf(object)}`)
const nothing = (): undefined => undefined

describe('objects / returning / plan', () => {
  it('orders by kind, and owners before what they own', () => {
    const gone = [
      thing('v1', 'ConfigMap', 'owned', ownedBy('web', false)),
      thing('apps/v1', 'ReplicaSet', 'web-1', ownedBy('web')),
      thing('apps/v1', 'Deployment', 'web'),
      thing('example.com/v1', 'Widget', 'w'),
      thing('v1', 'Secret', 's'),
      thing('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com'),
      thing('v1', 'Namespace', 'shop'),
    ]
    deepEqual(names(planReturn(gone, nothing)), [
      'Namespace/shop',
      'CustomResourceDefinition/widgets.example.com',
      'Secret/s',
      'Deployment/web',
      'ConfigMap/owned',
      'Widget/w',
      'ReplicaSet/web-1',
    ])
  })

  it('leaves to the cluster what it makes anew, and says of what had ended that it stays away', () => {
    const done = { status: { conditions: [{ type: 'Complete', status: 'True' }] } }
    const { returns, left } = planReturn(
      [
        thing('v1', 'Pod', 'web-1-x', ownedBy('web-1')),
        thing('v1', 'Pod', 'bare', { spec: { nodeName: 'a', containers: [] }, status: { phase: 'Running' } }),
        thing('v1', 'Pod', 'once', { status: { phase: 'Succeeded' } }),
        thing('batch/v1', 'Job', 'migrate', done),
        thing('v1', 'ConfigMap', 'kube-root-ca.crt'),
      ],
      nothing,
    )
    deepEqual(
      returns.map(({ object }) => object),
      [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'bare', namespace: 'shop' }, spec: { containers: [] } }],
    )
    deepEqual(
      left.map(({ object, why }) => [nameOf(object), why !== undefined]),
      [
        ['kube-root-ca.crt', false],
        ['web-1-x', false],
        ['once', true],
        ['migrate', true],
      ],
    )
  })

  it('brings claims of devices before Pods and policies after them, and neither addresses nor the claims that Pods had for themselves', () => {
    const devices = 'resource.k8s.io/v1'
    const gone = [
      thing('admissionregistration.k8s.io/v1', 'MutatingAdmissionPolicyBinding', 'b'),
      thing('v1', 'Pod', 'p'),
      thing(devices, 'ResourceClaim', 'shared'),
      thing(devices, 'ResourceClaim', 'p-gpu', ownedBy('p')),
      thing('networking.k8s.io/v1', 'IPAddress', '10.96.0.7'),
    ]
    deepEqual(names(planReturn(gone, nothing)), ['ResourceClaim/shared', 'Pod/p', 'MutatingAdmissionPolicyBinding/b'])
  })

  it('takes the uids of the old object out of Jobs and tokens', () => {
    const labels = { 'controller-uid': 'u', 'batch.kubernetes.io/job-name': 'run', app: 'x' }
    const job = thing('batch/v1', 'Job', 'run', {
      metadata: { labels },
      spec: { selector: { matchLabels: { 'controller-uid': 'u' } }, template: { metadata: { labels }, spec: {} } },
    })
    const token = thing('v1', 'Secret', 't', {
      type: 'kubernetes.io/service-account-token',
      metadata: {
        annotations: { 'kubernetes.io/service-account.name': 'a', 'kubernetes.io/service-account.uid': 'u' },
      },
      data: { token: 'x', own: 'y' },
    })
    const [secret, again] = planReturn([job, token], nothing).returns.map(({ object }) => object)
    deepEqual(
      [valueIn(again, 'metadata', 'labels'), valueIn(again, 'spec')],
      [{ app: 'x' }, { template: { metadata: { labels: { app: 'x' } }, spec: {} } }],
    )
    deepEqual(
      [valueIn(secret, 'metadata', 'annotations'), valueIn(secret, 'data')],
      [{ 'kubernetes.io/service-account.name': 'a' }, { own: 'y' }],
    )
  })

  it('names owners by the uids that they have now, and forgets those that are gone', () => {
    const owners = [
      { kind: 'A', name: 'a', uid: '1' },
      { kind: 'B', name: 'b', uid: '2' },
    ]
    const object = { metadata: { name: 'x', ownerReferences: owners } }
    deepEqual(
      withOwners(object, (uid) => (uid === '1' ? 'new' : undefined)),
      { metadata: { name: 'x', ownerReferences: [{ kind: 'A', name: 'a', uid: 'new' }] } },
    )
    deepEqual(withOwners(object, nothing), { metadata: { name: 'x' } })
  })

  describe('claims', () => {
    const claim = thing('v1', 'PersistentVolumeClaim', 'data', {
      metadata: {
        annotations: { 'pv.kubernetes.io/bind-completed': 'yes', 'volume.kubernetes.io/selected-node': 'a' },
      },
      spec: { volumeName: 'pv-1' },
    })
    const volume = (more: JsonObject = {}, spec: JsonObject = {}): JsonObject => ({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'pv-1', uid: 'v', ...more },
      spec: { claimRef: { namespace: 'shop', name: 'data', uid: 'uid-data' }, ...spec },
    })
    const plan = (gone: readonly JsonObject[], now: JsonObject | undefined): ReturnPlan['returns'] =>
      planReturn(gone, () => now).returns

    it('gets the volume that was kept', () => {
      const [back] = plan([claim], volume())
      deepEqual(
        [back?.releases, back?.note, back?.object['spec'], valueIn(back?.object, 'metadata', 'annotations')],
        ['pv-1', undefined, { volumeName: 'pv-1' }, { 'volume.kubernetes.io/selected-node': 'a' }],
      )
      deepEqual(releasePatch, { spec: { claimRef: { uid: null, resourceVersion: null } } })
    })

    it('begins empty if the volume is gone, is going, or has another claim', () => {
      for (const now of [
        undefined,
        volume({ deletionTimestamp: 'now' }),
        volume({}, { claimRef: { namespace: 'shop', name: 'other' } }),
      ]) {
        const [back] = plan([claim], now)
        deepEqual(
          [back?.releases, back?.object['spec'], valueIn(back?.object, 'metadata', 'annotations')],
          [undefined, {}, {}],
        )
        equal(back?.note, 'its data was deleted with its volume: it begins empty')
      }
    })

    it('does not wait for the snapshot that its lost volume began with', () => {
      const dataSource = { kind: 'VolumeSnapshot', name: 'pruned' }
      const specOf = (spec: JsonObject) => plan([{ ...claim, spec }], undefined)[0]?.object['spec']
      deepEqual(specOf({ volumeName: 'pv-1', dataSource, dataSourceRef: dataSource }), {})
      deepEqual(specOf({ dataSource }), { dataSource })
    })

    it('gets a volume that was deleted with it and kept its data', () => {
      const kept = volume({}, { persistentVolumeReclaimPolicy: 'Retain' })
      const [first, second] = plan([claim, kept], undefined)
      deepEqual(
        [valueIn(first?.object, 'spec', 'claimRef'), second?.object['spec'], second?.releases],
        [{ namespace: 'shop', name: 'data' }, { volumeName: 'pv-1' }, undefined],
      )
      const emptied = plan([claim, volume({}, { persistentVolumeReclaimPolicy: 'Delete' })], undefined)
      deepEqual(
        emptied.map(({ object }) => object['kind']),
        ['PersistentVolumeClaim'],
      )
    })
  })
})
