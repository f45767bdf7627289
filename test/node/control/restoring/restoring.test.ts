// What a restore checks besides its objects, on a state without a cluster. e2e/sites/rehearsal has real ones.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { Backup } from '../../../../node/backup/file/types.ts'
import { kinshipOf } from '../../../../node/backup/restoring/order.ts'
import { placeOf } from '../../../../node/backup/restoring/staying.ts'
import { scheduleSecretKey } from '../../../../node/backup/state/scheduled.ts'
import { createClient } from '../../../../node/client/client.ts'
import { RestoreReview } from '../../../../node/control/restoring/review.ts'
import {
  describeRehearsal,
  pendingHosts,
  respondingEndpoint,
  setRehearsal,
} from '../../../../node/control/restoring/takeover.ts'
import { pendingWorkloads } from '../../../../node/control/restoring/workloads.ts'
import { remoteVolumeOf } from '../../../../node/kubelet/pod/remote-volumes.ts'
import type { ConfigMap, Namespace, Volume } from '../../../../node/objects/generated/core-v1.ts'
import {
  rehearsalAnnotation,
  rehearsalKey,
  rehearsalOf,
  withPresentRehearsal,
} from '../../../../node/objects/returning/rehearsal.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { readDnsStatus } from '../../../../node/public-dns/model/status.ts'
import { foreignRecord, otherCluster } from '../../../../node/public-dns/problems.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'

const made = '2026-01-02T03:04:05Z'
const head = { cluster: 'original', revision: 1, objects: 0, made, newest: made }
const backup: Backup = { head, entries: [], keys: undefined, volumes: [] }
const counts = { made: 1, changed: 0, kept: 0 }
const report = { made, isOther: true, asks: false, counts, lines: [], notes: [], failed: [] }
const nodeKey = '/registry/core/nodes/a'
const node = {
  metadata: { name: 'a' },
  status: {
    allocatable: { pods: '10' },
    conditions: [{ type: 'Ready', status: 'True' }],
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
  },
}

describe('control / restoring', () => {
  let api: FakeApi
  let agreed: SingleAgreed
  beforeEach(() => {
    api = new FakeApi()
    agreed = new SingleAgreed(api.clock)
  })
  const put = (key: string, value: unknown) => agreed.commit({ conditions: [], writes: [putJson(key, value)] })
  const reviewOf = (query: ConstructorParameters<typeof RestoreReview>[1]): RestoreReview => {
    const peer = { identity: { file: { cluster: 'new' } } }
    return new RestoreReview({ store: agreed.store, client: createClient(api), clock: api.clock, peer }, query)
  }

  it('refuses a rehearsal that an older node would ignore, or that would suspend own backups', async () => {
    await put(featureLevelKey, 10)
    await rejects(reviewOf({ rehearse: true }).selected(backup, []), /shoal upgrade/)
    await put(featureLevelKey, 11)
    await reviewOf({ rehearse: true }).selected(backup, [])
    await put(scheduleSecretKey, {})
    await rejects(reviewOf({ rehearse: true }).selected(backup, []), /backup schedule of its own/)
  })

  it('refuses to rehearse its own backup, or beside workloads of its own', async () => {
    await put(featureLevelKey, 11)
    const own = { ...backup, head: { ...head, cluster: 'new' } }
    await rejects(reviewOf({ rehearse: true }).selected(own, []), /it made the backup/)
    for (const key of ['/registry/core/pods/shop/web', '/registry/batch/cronjobs/shop/invoices']) {
      await put(key, {})
      await rejects(reviewOf({ rehearse: true }).selected(backup, []), /workloads of its own/)
      await reviewOf({}).selected(backup, [])
      await agreed.commit({ conditions: [], writes: [{ kind: 'delete', key }] })
    }
  })

  it('makes the cluster passive before the first write, only for a rehearsal, and until it is promoted', async () => {
    await put(featureLevelKey, 11)
    api.put('/api/v1/namespaces', { metadata: { name: 'kube-system' } })
    const namespace = () => api.get<Namespace>('/api/v1/namespaces/kube-system')
    async function restore(query: { rehearse?: boolean }, from = backup): Promise<string | undefined> {
      const review = reviewOf(query)
      const writes = api.writes.length
      await review.selected(from, [])
      equal(api.writes.length, writes)
      await review.beforeWriting([])
      await put(rehearsalKey, namespace())
      equal(review.completed(report).origin?.isRehearsal, rehearsalOf(namespace()) !== undefined)
      return (await describeRehearsal(agreed.store))?.made
    }
    equal(await restore({}), undefined)
    equal(await restore({ rehearse: true }), made)
    await put('/registry/core/pods/shop/web', {})
    equal(await restore({ rehearse: true }), made)
    const later = '2027-01-01T00:00:00Z'
    equal(await restore({}, { ...backup, head: { ...head, made: later } }), later)
    await setRehearsal(createClient(api), undefined)
    equal(rehearsalOf(namespace()), undefined)
  })

  it('neither starts nor ends a rehearsal by restoring kube-system', () => {
    const plain = { metadata: { annotations: { note: 'old' } } }
    const passive = { metadata: { annotations: { note: 'old', [rehearsalAnnotation]: '{}' } } }
    deepEqual([withPresentRehearsal(plain, passive), withPresentRehearsal(passive, plain)], [passive, plain])
  })

  it('stays passive if the annotation is damaged', () => {
    for (const text of ['', '{', 'null'])
      ok(rehearsalOf({ metadata: { annotations: { [rehearsalAnnotation]: text } } }))
  })

  it('fails for a claim that comes back empty, unless that was asked for', async () => {
    const key = '/registry/core/persistentvolumeclaims/shop/db'
    const object = { metadata: {}, spec: { volumeName: 'old' } }
    const [plain, accepting] = [reviewOf({}), reviewOf({ 'without-volumes': true })]
    for (const review of [plain, accepting])
      await review.selected(backup, [{ key, object, place: placeOf(key), ...kinshipOf(object) }])
    await put(key, object)
    deepEqual(plain.completed(report).failed, [])
    await put(key, { metadata: {}, spec: {} })
    match(plain.completed(report).failed.join(), /the data of shop\/db/)
    deepEqual(plain.completed({ ...report, volumes: [{ claim: 'shop/db', at: made }] }).failed, [])
    deepEqual(accepting.completed(report).failed, [])
  })

  it('does not mistake a reinstalled server for the original', async () => {
    const port = await reservePort()
    const origin = { made, endpoints: [`127.0.0.1:${port}`], hosts: [], tasks: [] }
    await using server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
    await once(server, 'listening')
    equal(await respondingEndpoint(agreed.store, origin), `127.0.0.1:${port}`)
    await put(nodeKey, node)
    equal(await respondingEndpoint(agreed.store, origin), undefined)
  })

  it("adopts only the original's hosts, and none that were set by hand since", async () => {
    const hosts = [
      { host: 'shop', problem: otherCluster('shop') },
      { host: 'moved', problem: foreignRecord('moved', ['192.0.2.1']) },
      { host: 'third', problem: otherCluster('third') },
    ]
    const path = '/api/v1/namespaces/kube-system/configmaps'
    const status = JSON.stringify({ version: 1, domains: [], nodes: [], challenges: [], hosts })
    const configMap: ConfigMap = { metadata: { name: 'shoal-dns' }, data: { status } }
    api.put(path, configMap)
    const marked = () =>
      readDnsStatus(api.get<ConfigMap>(`${path}/shoal-dns`))?.hosts.map(({ adopt }) => adopt === true)
    await pendingHosts(createClient(api), ['shop', 'moved'], false)
    deepEqual(marked(), [false, false, false])
    await pendingHosts(createClient(api), ['shop', 'moved'], true)
    deepEqual(marked(), [true, false, false])
  })

  it('follows a workload until its container has started', async () => {
    const key = '/registry/apps/statefulsets/shop/db'
    const labels = { app: 'db' }
    const reasons = () => pendingWorkloads(agreed.store, [key]).map(({ state, reason }) => `${state}: ${reason}`)
    const putPod = (status: object) =>
      put('/registry/core/pods/shop/db-0', { metadata: { labels }, spec: { nodeName: 'a' }, status })
    await put(key, { metadata: {}, spec: { replicas: 1, selector: { matchLabels: labels } } })
    deepEqual(reasons(), ['blocked: it has no Pod'])
    await putPod({})
    deepEqual(reasons(), ['blocked: its node a is missing or not ready'])
    await put(nodeKey, node)
    deepEqual(reasons(), ['starting: it is still starting'])
    await putPod({ containerStatuses: [{ state: { waiting: { message: 'secret "door" not found' } } }] })
    deepEqual(reasons(), ['blocked: secret "door" not found'])
    await putPod({ initContainerStatuses: [{ state: { running: {} } }] })
    deepEqual(reasons(), ['initializing: an init container is still running'])
    await putPod({ phase: 'Running' })
    deepEqual(reasons(), [])
  })

  it("speaks of a project's containers", async () => {
    const key = '/registry/apps/deployments/blog/web'
    const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': 'blog' }
    await put(key, { metadata: { labels }, spec: { replicas: 1, selector: { matchLabels: labels } } })
    equal(pendingWorkloads(agreed.store, [key])[0]?.reason, 'it has no container')
  })

  it('names a CronJob that is constrained to a lost node', async () => {
    const key = '/registry/batch/cronjobs/shop/invoices'
    const template = { spec: { nodeSelector: { 'kubernetes.io/hostname': 'lost' } } }
    await put(nodeKey, node)
    await put(key, { metadata: { namespace: 'shop' }, spec: { jobTemplate: { spec: { template } } } })
    match(pendingWorkloads(agreed.store, [key])[0]?.reason ?? '', /No Node has the labels/)
  })

  it('finds the volumes through which a rehearsal could change the data of the original', async () => {
    const nfs = { server: 'nas', path: '/' }
    const objects = {
      claim: (name: string) => (name === 'share' ? { metadata: {}, spec: { volumeName: 'pv' } } : undefined),
      volume: (name: string) => (name === 'pv' ? { metadata: {}, spec: { nfs } } : undefined),
    }
    const found = (source: Omit<Volume, 'name'>, readOnly = false) => {
      const containers = [{ name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data', readOnly }] }]
      return remoteVolumeOf({ metadata: {}, spec: { containers, volumes: [{ name: 'data', ...source }] } }, objects)
    }
    equal(await found({ nfs }), 'data')
    equal(await found({ persistentVolumeClaim: { claimName: 'share' } }), 'data')
    equal(await found({ csi: { driver: 'disks' } }, true), 'data')
    equal(await found({ iscsi: { targetPortal: 'san', iqn: 'disk', lun: 0 } }, true), 'data')
    equal(await found({ nfs }, true), undefined)
    equal(await found({ hostPath: { path: '/proc/not/there' } }), undefined)
  })
})
