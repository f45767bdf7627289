// A restore overwrites nothing that counts more than the backup, and says of each claim where its data comes from.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { awaitedCopyOf } from '../../../../node/backup/restoring/data.ts'
import { kinshipOf } from '../../../../node/backup/restoring/order.ts'
import { planObject, type RestoreView } from '../../../../node/backup/restoring/plan.ts'
import { placeOf, staysAway } from '../../../../node/backup/restoring/staying.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { bucketHolder } from '../../../../node/copies/model/names.ts'
import { fillIfMissing, placeholderFor, restoringFrom } from '../../../../node/copies/model/restoring.ts'
import { objectIn, valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { fillAnnotation } from '../../../../node/objects/volumes/replacement.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { copiedVolume, makeAssignment, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { makeClaim } from '../../../support/volumes/volume-fixtures.ts'

const json = (object: object): JsonObject => JSON.parse(JSON.stringify(object))
const copy = { ...makeSnapshot(1), holder: bucketHolder, repository: `${testKey}-1` }
const volume = json(copiedVolume({ assignment: makeAssignment() }))

function plan(resource: string, object: JsonObject, fields: Partial<RestoreView> = {}) {
  const key = `/registry/${resource}/default/data`
  const view: RestoreView = {
    isSameCluster: false,
    hasNode: () => true,
    now: () => undefined,
    uidNow: (uid) => uid,
    volume: (name) => ({ key: name, before: name === 'v' ? volume : undefined, now: undefined }),
    ...fields,
  }
  return planObject({ key, place: placeOf(key), object, ...kinshipOf(object) }, view)
}

describe('backup / restoring / guards', () => {
  /** What is said of the claim's data, and the volume that comes with it. */
  function restoreClaim(fields: Partial<RestoreView>, claim = makeClaim({ volumeName: 'v' })) {
    const outcome = plan('core/persistentvolumeclaims', json(claim), fields)
    ok(outcome.kind === 'make')
    const annotations = objectIn(outcome.puts[1]?.object, 'metadata', 'annotations')
    const marks = [assignmentAnnotation, fillAnnotation, fillIfMissing].filter(
      (name) => annotations[name] !== undefined,
    )
    return { said: `${outcome.data}: ${outcome.note}`, volume: outcome.puts[1]?.key, marks, annotations }
  }
  const found = { data: () => ({ copy }) }
  const missing = { data: () => ({ missing: 'no copy' }) }
  const lost = { hasNode: () => false }

  it('never lets two clusters write to the same copies', () => {
    deepEqual(restoreClaim({}).marks, [])
    const before = { ...volume, spec: { ...objectIn(volume, 'spec'), persistentVolumeReclaimPolicy: 'Retain' } }
    deepEqual(restoreClaim({ isSameCluster: true, volume: (key) => ({ key, before, now: undefined }) }).marks, [
      assignmentAnnotation,
    ])
  })

  it('fills a volume on its old machine only if the folder is missing', () => {
    const { said, marks } = restoreClaim(found)
    deepEqual([said, marks], ['found: is filled only if a has not kept its data', [fillAnnotation, fillIfMissing]])
    equal(restoreClaim(missing).said, 'missing: has only what a has kept of it: no copy')
    equal(restoreClaim({ isKept: () => true }).said, 'undefined: undefined')
  })

  it('does not touch the data of a volume that is there', () => {
    for (const fields of [found, { isKept: () => true, isSameCluster: true }]) {
      const { said, marks } = restoreClaim({ ...fields, volume: (key) => ({ key, before: volume, now: volume }) })
      deepEqual([said, marks], ['undefined: undefined', [assignmentAnnotation]])
    }
  })

  it('gives a claim whose machine is gone a placeholder, or reports its data as missing', () => {
    const { volume: name, annotations } = restoreClaim({ ...lost, ...found })
    deepEqual([name, annotations['shoal.dev/former-reclaim-policy']], ['restore-c1-0', 'Delete'])
    equal(restoreClaim({ ...lost, ...missing }).said, 'missing: begins empty: no copy')
  })

  it('gives an unbound claim data only if it was waiting for some', () => {
    equal(restoreClaim(found, makeClaim()).volume, undefined)
    const waiting = restoreClaim(found, makeClaim({}, { annotations: { [restoringFrom]: 'restore-c1-7' } }))
    deepEqual(Object.keys(waiting.annotations), [fillAnnotation])
    equal(plan('core/persistentvolumes', json(placeholderFor(makeClaim(), [copy], '7', undefined))).kind, 'keep')
  })

  it('knows for which copy in a place a volume still waits', () => {
    const annotations = fillingFrom([{ ...copy, holder: 'b' }, copy])
    const volumes = [
      undefined,
      copiedVolume({ annotations }),
      copiedVolume({ annotations: { ...annotations, [copiedAt]: 'then' } }),
    ]
    deepEqual(
      volumes.map((one) => awaitedCopyOf(one)?.holder),
      [undefined, bucketHolder, undefined],
    )
  })

  it('sets back only what people have written, and keeps its identity', () => {
    const before = { metadata: { uid: 'old' }, spec: { size: 1 } }
    const over = (resource: string, now: JsonObject) => plan(resource, before, { now: () => now })
    for (const resource of [
      'core/persistentvolumeclaims',
      'core/persistentvolumes',
      'core/pods',
      'resource.k8s.io/resourceclaims',
    ])
      equal(over(resource, {}).kind, 'keep')
    for (const now of [
      before,
      { type: 'kubernetes.io/service-account-token' },
      { metadata: { deletionTimestamp: 'now' } },
      { metadata: { ownerReferences: [{ controller: true }] } },
    ])
      equal(over('core/secrets', now).kind, 'keep')
    const written = (now: JsonObject): unknown => {
      const outcome = over('a.test/widgets', now)
      return outcome.kind === 'change' && json(outcome.puts[0]?.object ?? {})
    }
    deepEqual(written({ metadata: { uid: 'new', ownerReferences: [{}] } }), { ...before, metadata: { uid: 'new' } })
    deepEqual(written({ metadata: { generation: 2 }, spec: { clusterIP: 'None' } }), {
      metadata: { generation: 3 },
      spec: { size: 1, clusterIP: 'None' },
    })
  })

  it('brings no token into another cluster, and other objects as they were', () => {
    const secret = {
      metadata: { name: 'data' },
      type: 'kubernetes.io/service-account-token',
      data: { token: 'AA==' },
      status: { a: 1 },
    }
    const made = (resource: string, isSameCluster: boolean): JsonObject | undefined => {
      const outcome = plan(resource, secret, { isSameCluster })
      return outcome.kind === 'make' ? outcome.puts[0]?.object : undefined
    }
    deepEqual([made('core/secrets', true), made('a.test/widgets', false)], [secret, secret])
    equal(valueIn(made('core/secrets', false), 'data', 'token'), undefined)
    equal(plan('core/pods', secret).kind, 'create')
  })

  it('gives a Service an address of this cluster, and says so', () => {
    const serviceAt = (clusterIP: string): JsonObject => ({
      metadata: {},
      spec: { clusterIP, clusterIPs: [clusterIP] },
    })
    deepEqual(
      ['None', '192.0.2.1'].map((address) => 'note' in plan('core/services', serviceAt(address))),
      [false, true],
    )
    equal(plan('core/services', serviceAt('None'), { now: () => serviceAt('None') }).kind, 'keep')
  })

  it("leaves out the cluster's own objects, and none that only resemble them", () => {
    const allocated = { metadata: { labels: { 'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io' } } }
    for (const [key, object, expected] of [
      ['networking.k8s.io/servicecidrs/kubernetes', {}, 'cluster'],
      ['networking.k8s.io/ipaddresses/a', allocated, 'cluster'],
      ['core/pods/shop/web', { metadata: { ownerReferences: [{ kind: 'Job', controller: true }] } }, 'cluster'],
      ['core/secrets/shop/old', { metadata: { deletionTimestamp: 'then' } }, 'ended'],
      ['core/secrets/shop/kube-root-ca.crt', allocated],
      ['core/configmaps/default/kubernetes', { status: { phase: 'Failed' } }],
      ['core/services/shop/kubernetes', {}],
      ['core/services/default/web', {}],
      ['core/pods/shop/web', {}],
      ['discovery.k8s.io/endpointslices/default/kubernetes', {}],
      ['networking.k8s.io/servicecidrs/more', {}],
      ['networking.k8s.io/ipaddresses/a', {}],
      ['core/persistentvolumes/folder-1', { metadata: { labels: { 'shoal.dev/host-folder': 'true' } } }, 'cluster'],
      ['batch/jobs/shop/task', {}],
      ['batch/jobs/shop/web-run', { metadata: { labels: { 'shoal.dev/one-off': 'web' } } }, 'ended'],
    ] as const) {
      equal(staysAway(placeOf(`/registry/${key}`), object), expected, key)
    }
    deepEqual(placeOf('/registry/core/nodes/a%3Ab'), { resource: 'core/nodes', namespace: '', name: 'a:b' })
  })
})
