// What becomes of one object of a backup: above all claims and their volumes, whose data may be elsewhere, and what
// belongs to machines.
import { deepEqual, equal } from 'node:assert/strict'
import { type Candidate, inOrder, kinshipOf } from '../../../../node/backup/restoring/order.ts'
import { differing, planObject, type RestoreView } from '../../../../node/backup/restoring/plan.ts'
import { placeOf, staysAway } from '../../../../node/backup/restoring/staying.ts'
import { valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const candidate = (key: string, object: JsonObject): Candidate => ({
  key,
  place: placeOf(key),
  object,
  ...kinshipOf(object),
})
const claimKey = '/registry/core/persistentvolumeclaims/shop/data'
const volumeKey = '/registry/core/persistentvolumes/pv-1'
const claim: JsonObject = {
  metadata: { name: 'data', namespace: 'shop', uid: 'c1', annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
  spec: { volumeName: 'pv-1' },
  status: { phase: 'Bound' },
}
const onMachine = (name: string): JsonObject => ({
  nodeAffinity: {
    required: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] }],
    },
  },
})
const volume = (spec: JsonObject = {}): JsonObject => ({
  metadata: { name: 'pv-1' },
  spec: { claimRef: { namespace: 'shop', name: 'data', uid: 'c1' }, persistentVolumeReclaimPolicy: 'Delete', ...spec },
})

function view(
  more: { readonly before?: JsonObject; readonly now?: JsonObject; readonly isSameCluster?: boolean } = {},
): RestoreView {
  return {
    isSameCluster: more.isSameCluster ?? false,
    hasNode: (name) => name === 'here',
    now: () => undefined,
    uidNow: (uid) => uid,
    volume: () => ({ key: volumeKey, before: more.before, now: more.now }),
  }
}

const boundTo = (outcome: ReturnType<typeof planObject>): unknown =>
  outcome.kind === 'make'
    ? [outcome.puts.map(({ key }) => key), valueIn(outcome.puts[0]?.object, 'spec', 'volumeName'), outcome.note]
    : outcome.kind

describe('backup / restoring', () => {
  it('a claim comes back with its volume, if that can have its data', () => {
    const plan = (of: RestoreView) => boundTo(planObject(candidate(claimKey, claim), of))
    const together = [[claimKey, volumeKey], 'pv-1', undefined]
    // A share, or a disk of the cloud, outlives the cluster; so does a folder of a machine that is in the new one.
    deepEqual(plan(view({ before: volume() })), together)
    deepEqual(plan(view({ before: volume(onMachine('here')) })), together)
    deepEqual(plan(view({ now: volume({ persistentVolumeReclaimPolicy: 'Retain' }), isSameCluster: true })), together)
    // Shoal never deletes the folder of a volume from k3s.
    const fromK3s = {
      ...volume({ ...onMachine('here'), local: { path: '/data' } }),
      metadata: { name: 'pv-1', annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } },
    }
    deepEqual(plan(view({ before: fromK3s, isSameCluster: true })), together)
    deepEqual(plan(view({ before: volume(onMachine('lost')) })), [
      [claimKey],
      undefined,
      'begins empty: its data was on lost, which is not in this cluster',
    ])
    deepEqual(plan(view({ before: volume(), isSameCluster: true })), [
      [claimKey],
      undefined,
      'begins empty: its data was deleted with its volume',
    ])
    deepEqual(plan(view({ now: volume({ claimRef: { namespace: 'shop', name: 'other', uid: 'x' } }) })), [
      [claimKey],
      undefined,
      'begins empty: its volume is gone',
    ])
  })

  it('a deleted claim of which the backup has no data gets the folder that its peer has kept, and never an empty one', () => {
    const before = {
      ...volume(onMachine('here')),
      metadata: { name: 'pv-1', annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' } },
    }
    const keeping: RestoreView = {
      ...view({ before, isSameCluster: true }),
      isKept: (node, name) => `${node} ${name}` === 'here pv-1',
    }
    const outcome = planObject(candidate(claimKey, claim), keeping)
    deepEqual(boundTo(outcome), [
      [claimKey, volumeKey],
      'pv-1',
      'has its data as it was when it was deleted, which here has kept',
    ])
    equal(
      outcome.kind === 'make' && valueIn(outcome.puts[1]?.object, 'metadata', 'annotations', 'shoal.dev/undeleted'),
      'true',
    )
    const copy = {
      id: 'abcdef01',
      round: 1,
      at: '2026-01-01T00:00:00Z',
      bytes: 5,
      holder: 'place:shoal-backup',
      repository: '0123456789abcdef-1',
    }
    const filled = planObject(candidate(claimKey, claim), { ...keeping, data: () => ({ copy }) })
    deepEqual(filled.kind === 'make' && [filled.data, valueIn(filled.puts[0]?.object, 'spec', 'volumeName')], [
      'found',
      undefined,
    ])
  })

  it('a volume comes without its claim only if nobody deletes its data for that', () => {
    const plan = (spec: JsonObject) => planObject(candidate(volumeKey, volume(spec)), view()).kind
    deepEqual(
      [
        plan({}),
        plan({ persistentVolumeReclaimPolicy: 'Retain' }),
        plan({ claimRef: undefined }),
        plan({ claimRef: undefined, ...onMachine('lost') }),
      ],
      ['keep', 'make', 'make', 'keep'],
    )
  })

  it('what tells of machines and of the moment stays away, and what people made for themselves does not', () => {
    const away = (key: string, object: JsonObject = {}) => staysAway(placeOf(`/registry/${key}`), object)
    const byController = {
      metadata: { labels: { 'endpointslice.kubernetes.io/managed-by': 'x', 'kubernetes.io/service-name': 'web' } },
    }
    for (const key of [
      'coordination.k8s.io/leases/kube-node-lease/a',
      'core/events/shop/e',
      'core/services/default/kubernetes',
      'core/endpoints/default/kubernetes',
      'core/configmaps/shop/kube-root-ca.crt',
      'core/configmaps/kube-system/extension-apiserver-authentication',
    ])
      equal(away(key), 'cluster', key)
    equal(away('discovery.k8s.io/endpointslices/shop/web-1', byController), 'cluster')
    const dnsStatus = { metadata: { labels: { 'shoal.dev/dns-status': 'true' } } }
    equal(away('core/configmaps/kube-system/shoal-dns', dnsStatus), 'cluster')
    const checkResults = { metadata: { labels: { 'shoal.dev/site-checks': 'results' } } }
    equal(away('core/configmaps/kube-system/shoal-site-checks', checkResults), 'cluster')
    equal(away('discovery.k8s.io/endpointslices/shop/database'), undefined)
    equal(away('core/pods/shop/p', { status: { phase: 'Succeeded' } }), 'ended')
    equal(
      away('core/persistentvolumeclaims/shop/scratch', {
        metadata: { ownerReferences: [{ kind: 'Pod', uid: 'p', controller: true }] },
      }),
      'cluster',
    )
    equal(
      away('batch/jobs/shop/done', {
        metadata: { ownerReferences: [{ kind: 'CronJob', uid: 'c', controller: true }] },
      }),
      undefined,
    )
  })

  it('a claim of devices comes back without them, and slices are left to their drivers', () => {
    const key = '/registry/resource.k8s.io/resourceclaims/shop/gpu'
    const claim = { metadata: { name: 'gpu' }, spec: {} }
    const allocated = { ...claim, status: { allocation: { devices: { results: [{ device: 'gpu-0' }] } } } }
    deepEqual(planObject(candidate(key, allocated), view()), {
      kind: 'make',
      puts: [{ key, object: { ...claim, status: {} } }],
    })
    equal(staysAway(placeOf('/registry/resource.k8s.io/resourceslices/a'), {}), 'cluster')
  })

  it('a Node gets back what people said of it, and nothing else', () => {
    const key = '/registry/core/nodes/a'
    const node = (labels: JsonObject, ...taints: readonly string[]): JsonObject => ({
      metadata: { labels },
      spec: { podCIDR: '10.0.0.0/24', taints: taints.map((name) => ({ key: name, effect: 'NoSchedule' })) },
    })
    const before = node(
      { disk: 'ssd', 'kubernetes.io/hostname': 'old', 'node-role.kubernetes.io/db': '' },
      'ours',
      'node.kubernetes.io/unreachable',
    )
    const plan = (now: JsonObject | undefined, isSameCluster = false) =>
      planObject(candidate(key, before), { ...view({ isSameCluster }), now: () => now })
    const made = plan(node({ 'kubernetes.io/hostname': 'a' }))
    deepEqual(
      made.kind === 'make' && made.puts[0]?.object,
      node({ 'kubernetes.io/hostname': 'a', disk: 'ssd', 'node-role.kubernetes.io/db': '' }, 'ours'),
    )
    deepEqual(
      [
        plan(undefined).kind,
        plan(node({ disk: 'hdd', 'node-role.kubernetes.io/db': '' }, 'ours')).kind,
        plan(node({}), true).kind,
      ],
      ['keep', 'keep', 'change'],
    )
  })

  it('owners come before what they own, also in a circle', async () => {
    const thing = (name: string, ...owners: readonly string[]) =>
      candidate(`/registry/core/configmaps/shop/${name}`, {
        metadata: { uid: name, ownerReferences: owners.map((uid) => ({ uid })) },
      })
    const names = async (...all: readonly Candidate[]) =>
      (await inOrder(all, () => Promise.resolve())).map(({ place }) => place.name)
    deepEqual(await names(thing('c', 'b'), thing('b', 'a'), thing('a')), ['a', 'b', 'c'])
    deepEqual((await names(thing('x', 'y'), thing('y', 'x'))).toSorted(), ['x', 'y'])
  })

  it('Services and Ingresses come before the workloads whose placement depends on them', async () => {
    const resources = ['apps/deployments', 'core/services', 'networking.k8s.io/ingresses']
    const all = resources.map((resource) => candidate(`/registry/${resource}/shop/web`, { metadata: {} }))
    const ordered = await inOrder(all, () => Promise.resolve())
    deepEqual(
      ordered.map(({ place }) => place.resource),
      ['core/services', 'networking.k8s.io/ingresses', 'apps/deployments'],
    )
  })

  it('names the fields that differ', () => {
    deepEqual(differing({ a: { b: 1, c: [1] }, d: 1 }, { a: { b: 2, c: [1, 2] }, e: 1 }), ['a.b', 'a.c', 'd', 'e'])
  })
})
