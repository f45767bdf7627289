// What the reference's conformance tests do with a kind's API, for the kinds that are served here: made, read, listed, watched,
// patched, updated, given a status, deleted one by one and together. The titles are those of the conformance tests.
// No controllers run here, so nothing else writes to the objects.
import { deepStrictEqual, ok, rejects, strictEqual } from 'node:assert/strict'
import { required } from '../../../../protocol/base/assert.ts'
import { isNotFound } from '../../../../node/client/errors.ts'
import type { ApiRequest, ApiWatchEvent } from '../../../../node/client/types.ts'
import { isObject } from '../../../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../../../node/objects/json.ts'
import { objectIn, objectsIn, stringIn } from '../../../../node/objects/access.ts'
import { conventionsOf } from '../../../../node/resources/conventions.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

interface Lifecycle {
  /** The conformance test. */
  readonly title: string
  /** `/apis/batch/v1` and `cronjobs`. */
  readonly group: string
  readonly resource: string
  readonly isCluster?: boolean
  readonly object: JsonObject
  /** A status to patch, and one to write over it. */
  readonly status?: readonly [JsonObject, JsonObject]
}

const template = { metadata: { labels: { app: 'e2e' } }, spec: { containers: [{ name: 'c', image: 'busybox:1.36' }] } }
const workload = { selector: { matchLabels: { app: 'e2e' } }, template }
const conditions = (type: string): JsonObject => ({ conditions: [{ type, status: 'True', reason: 'E2E', message: 'Set from e2e test', lastTransitionTime: '2024-01-01T00:00:00Z' }] })
const conditionStatus = [conditions('StatusPatched'), conditions('StatusUpdate')] as const
const balanced = (ip: string, more: JsonObject = {}): JsonObject => ({ loadBalancer: { ingress: [{ ip, ...more }] } })

const lifecycles: readonly Lifecycle[] = [
  { title: 'ConfigMap should run through a ConfigMap lifecycle', group: '/api/v1', resource: 'configmaps', object: { data: { valueName: 'value' } } },
  { title: 'Secrets should patch a secret', group: '/api/v1', resource: 'secrets', object: { data: { key: 'dmFsdWU=' }, type: 'Opaque' } },
  { title: 'PodTemplates should run the lifecycle of PodTemplates', group: '/api/v1', resource: 'podtemplates', object: { template } },
  {
    title: 'ReplicationController should test the lifecycle of a ReplicationController', group: '/api/v1', resource: 'replicationcontrollers',
    object: { spec: { replicas: 1, selector: { app: 'e2e' }, template } }, status: conditionStatus,
  },
  { title: 'ServiceAccounts should run through the lifecycle of a ServiceAccount', group: '/api/v1', resource: 'serviceaccounts', object: {} },
  { title: 'Endpoints should test the lifecycle of an Endpoint', group: '/api/v1', resource: 'endpoints', object: { subsets: [{ addresses: [{ ip: '10.0.0.24' }], ports: [{ name: 'http', port: 80, protocol: 'TCP' }] }] } },
  { title: 'Node Lifecycle should run through the lifecycle of a node', group: '/api/v1', resource: 'nodes', isCluster: true, object: { spec: { unschedulable: true }, status: { phase: 'Running', ...conditions('Ready') } }, status: conditionStatus },
  {
    title: 'Services should complete a service status lifecycle', group: '/api/v1', resource: 'services',
    object: { spec: { type: 'LoadBalancer', loadBalancerClass: 'example.com/internal-vip', ports: [{ name: 'http', protocol: 'TCP', port: 80, targetPort: 80 }] } },
    status: [balanced('203.0.113.1', { ipMode: 'VIP' }), conditions('StatusUpdate')],
  },
  {
    title: 'PersistentVolumes CSI Conformance should apply changes to a pv/pvc status: volume', group: '/api/v1', resource: 'persistentvolumes', isCluster: true,
    object: { spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '2Gi' }, persistentVolumeReclaimPolicy: 'Retain', storageClassName: 'e2e', csi: { driver: 'e2e-driver', volumeHandle: 'e2e-conformance' } } },
    status: [{ message: 'StatusPatched', reason: 'E2E patchStatus' }, { phase: 'Available', message: 'StatusUpdated', reason: 'E2E updateStatus' }],
  },
  {
    title: 'PersistentVolumes CSI Conformance should apply changes to a pv/pvc status: claim', group: '/api/v1', resource: 'persistentvolumeclaims',
    object: { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: 'e2e' } }, status: conditionStatus,
  },
  { title: 'StorageClasses CSI Conformance should run through the lifecycle of a StorageClass', group: '/apis/storage.k8s.io/v1', resource: 'storageclasses', isCluster: true, object: { provisioner: 'e2e-fake-provisioner' } },
  { title: 'CSIInlineVolumes should run through the lifecycle of a CSIDriver', group: '/apis/storage.k8s.io/v1', resource: 'csidrivers', isCluster: true, object: { spec: { volumeLifecycleModes: ['Ephemeral'], fsGroupPolicy: 'File' } } },
  { title: 'CSINodes CSI Conformance should run through the lifecycle of a csinode', group: '/apis/storage.k8s.io/v1', resource: 'csinodes', isCluster: true, object: { spec: { drivers: [{ name: 'e2e-driver', nodeID: 'e2e' }] } } },
  {
    title: 'CSIStorageCapacity should support CSIStorageCapacities API operations', group: '/apis/storage.k8s.io/v1', resource: 'csistoragecapacities',
    object: { storageClassName: 'fast', nodeTopology: { matchLabels: { 'topology.kubernetes.io/zone': 'a' } }, capacity: '1Gi' },
  },
  {
    title: 'VolumeAttachment Conformance should apply changes to a volumeattachment status', group: '/apis/storage.k8s.io/v1', resource: 'volumeattachments', isCluster: true,
    object: { spec: { attacher: 'e2e-test.storage.k8s.io', nodeName: 'n1', source: { persistentVolumeName: 'pv' } } }, status: [{ attached: true }, { attached: false }],
  },
  {
    title: 'CronJob should support CronJob API operations', group: '/apis/batch/v1', resource: 'cronjobs',
    object: { spec: { schedule: '* */1 * * *', concurrencyPolicy: 'Allow', jobTemplate: { spec: { template: { spec: { ...template.spec, restartPolicy: 'OnFailure' } } } } } },
    status: [{ lastScheduleTime: '2024-01-01T00:00:00Z' }, { lastScheduleTime: '2024-01-01T01:00:00Z' }],
  },
  {
    title: 'Job should apply changes to a job status', group: '/apis/batch/v1', resource: 'jobs',
    object: { spec: { parallelism: 2, completions: 4, backoffLimit: 6, template: { spec: { ...template.spec, restartPolicy: 'Never' } } } },
    status: [{ ...conditions('CustomConditionType'), startTime: '2024-01-01T00:00:00Z' }, { ...conditions('StatusUpdate'), startTime: '2024-01-01T00:00:00Z' }],
  },
  { title: 'Deployment should validate Deployment Status endpoints', group: '/apis/apps/v1', resource: 'deployments', object: { spec: { replicas: 1, ...workload } }, status: conditionStatus },
  { title: 'ReplicaSet should validate Replicaset Status endpoints', group: '/apis/apps/v1', resource: 'replicasets', object: { spec: { replicas: 1, ...workload } }, status: conditionStatus },
  { title: 'StatefulSet should validate Statefulset Status endpoints', group: '/apis/apps/v1', resource: 'statefulsets', object: { spec: { replicas: 1, serviceName: 'test', ...workload } }, status: conditionStatus },
  { title: 'Daemon set should verify changes to a daemon set status', group: '/apis/apps/v1', resource: 'daemonsets', object: { spec: workload }, status: conditionStatus },
  { title: 'ControllerRevision should manage the lifecycle of a ControllerRevision', group: '/apis/apps/v1', resource: 'controllerrevisions', object: { data: { spec: 1 }, revision: 2 } },
  {
    title: 'Ingress API should support creating Ingress API operations', group: '/apis/networking.k8s.io/v1', resource: 'ingresses',
    object: {
      spec: {
        defaultBackend: { service: { name: 'default-backend', port: { number: 8080 } } },
        rules: [{ host: 'foo.bar.com', http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'test-backend', port: { number: 8080 } } } }] } }],
      },
      status: { loadBalancer: {} },
    },
    status: [balanced('169.1.1.1'), balanced('169.1.1.2')],
  },
  { title: 'RuntimeClass should support RuntimeClasses API operations', group: '/apis/node.k8s.io/v1', resource: 'runtimeclasses', isCluster: true, object: { handler: 'myrunc' } },
  { title: 'IngressClass API should support creating IngressClass API operations', group: '/apis/networking.k8s.io/v1', resource: 'ingressclasses', isCluster: true, object: { spec: { controller: 'example.com/controller' } } },
  {
    title: 'EndpointSlice should support creating EndpointSlice API operations', group: '/apis/discovery.k8s.io/v1', resource: 'endpointslices',
    object: { addressType: 'IPv4', endpoints: [{ addresses: ['1.2.3.4', '5.6.7.8'] }], ports: [] },
  },
  {
    title: 'DisruptionController should update/patch PodDisruptionBudget status', group: '/apis/policy/v1', resource: 'poddisruptionbudgets',
    object: { spec: { minAvailable: 1, selector: { matchLabels: { foo: 'bar' } } } },
    status: [{ disruptedPods: { pod: '2024-01-01T00:00:00Z' } }, { observedGeneration: 1, disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 1, expectedPods: 1, ...conditions('StatusUpdate') }],
  },
  { title: 'SchedulerPreemption PriorityClass endpoints verify PriorityClass endpoints can be operated with different HTTP methods', group: '/apis/scheduling.k8s.io/v1', resource: 'priorityclasses', isCluster: true, object: { value: 2, description: 'p1' } },
]

const merge = 'application/merge-patch+json'
const strategic = 'application/strategic-merge-patch+json'

describe('apiserver / conformance / lifecycles', function () {
  this.timeout(30_000)
  let fixture: ApiFixture

  before(async () => {
    fixture = await ApiFixture.start()
    for (const name of ['e2e', 'other']) await send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name } } })
  })

  after(() => fixture.stop())

  const send = async (request: ApiRequest): Promise<JsonObject> => {
    const answer = await fixture.transport().send(request)
    const value: Json = JSON.parse(JSON.stringify(answer))
    return isObject(value) ? value : {}
  }

  /** The next event of a watch that fits. */
  const seen = async (events: AsyncIterator<ApiWatchEvent>, type: string, annotation: string): Promise<void> => {
    for (let next = await events.next(); next.done !== true; next = await events.next()) {
      if (next.value.type === type && (annotation === '' || next.value.object.metadata.annotations?.[annotation] === 'true')) return
    }
    throw new Error(`the watch ended without ${type} ${annotation}`)
  }

  for (const { title, group, resource, isCluster = false, object, status } of lifecycles) {
    it(title, async () => {
      const stop = new AbortController()
      const everywhere = `${group}/${resource}`
      const collection = isCluster ? everywhere : `${group}/namespaces/e2e/${resource}`
      const labels = { 'special-label': resource }
      const query = { labelSelector: `special-label=${resource}` }
      const names = (list: JsonObject): readonly string[] => objectsIn(list, 'items').map((item) => stringIn(item, 'metadata', 'name')).sort()

      const served = objectsIn(await send({ method: 'GET', path: group }), 'resources').map((one) => stringIn(one, 'name'))
      ok(served.includes(resource))
      strictEqual(served.includes(`${resource}/status`), status !== undefined)

      const made = []
      for (let count = 0; count < 3; count++) made.push(await send({ method: 'POST', path: collection, body: { metadata: { generateName: 'e2e-example-', labels }, ...object } }))
      const first = required(made[0], 'the first object')
      const name = stringIn(first, 'metadata', 'name')
      const item = `${collection}/${name}`
      const all = made.map((one) => stringIn(one, 'metadata', 'name')).sort()
      deepStrictEqual((await send({ method: 'GET', path: item })).metadata, first.metadata)
      deepStrictEqual(names(await send({ method: 'GET', path: collection, query })), all)
      deepStrictEqual(names(await send({ method: 'GET', path: everywhere, query })), all)

      const events = fixture.transport().watch({ method: 'GET', path: collection, query: { ...query, resourceVersion: stringIn(first, 'metadata', 'resourceVersion') } }, stop.signal)[Symbol.asyncIterator]()
      const patched = await send({ method: 'PATCH', path: item, contentType: strategic, body: { metadata: { annotations: { patched: 'true' }, labels: { [name]: 'patched' } } } })
      strictEqual(stringIn(patched, 'metadata', 'labels', name), 'patched')
      const wanted = { ...patched, metadata: { ...objectIn(patched, 'metadata'), annotations: { patched: 'true', updated: 'true' } } }
      const updated = await send({ method: 'PUT', path: item, body: wanted })
      strictEqual(stringIn(updated, 'metadata', 'annotations', 'updated'), 'true')
      await seen(events, 'MODIFIED', 'patched')
      await seen(events, 'MODIFIED', 'updated')

      if (status !== undefined) {
        const [first, second] = status
        const after = await send({ method: 'PATCH', path: `${item}/status`, contentType: merge, body: { metadata: { annotations: { patchedstatus: 'true' } }, status: first } })
        const isAnnotated = !conventionsOf({ group: group.split('/')[2] ?? '', resource }, false).statusKeeps.includes('annotations')
        strictEqual(stringIn(after, 'metadata', 'annotations', 'patchedstatus'), isAnnotated ? 'true' : '')
        for (const [field, value] of Object.entries(first)) deepStrictEqual(withoutTimes(objectIn(after, 'status')[field]), value)
        const last = await send({ method: 'PUT', path: `${item}/status`, body: { ...after, status: { ...objectIn(after, 'status'), ...second } } })
        for (const [field, value] of Object.entries(second)) deepStrictEqual(withoutTimes(objectIn(last, 'status')[field]), value)
        deepStrictEqual((await send({ method: 'GET', path: `${item}/status` })).status, last.status)
        await seen(events, 'MODIFIED', isAnnotated ? 'patchedstatus' : '')
      }

      await send({ method: 'PATCH', path: item, contentType: merge, body: { metadata: { finalizers: null } } })
      await send({ method: 'DELETE', path: item, query: { propagationPolicy: 'Background' } })
      await rejects(send({ method: 'GET', path: item }), isNotFound)
      await seen(events, 'DELETED', '')
      await send({ method: 'DELETE', path: collection, query: { ...query, propagationPolicy: 'Background' } })
      stop.abort()
      for (const left of names(await send({ method: 'GET', path: collection, query }))) await send({ method: 'PATCH', path: `${collection}/${left}`, contentType: merge, body: { metadata: { finalizers: null } } })
      deepStrictEqual(names(await send({ method: 'GET', path: collection, query })), [])
    })
  }
})

/** Conditions without the times that their kinds write as null. */
function withoutTimes(value: Json | undefined): Json | undefined {
  if (!Array.isArray(value)) return value
  return value.map((one) => (isObject(one) ? Object.fromEntries(Object.entries(one).filter(([, inner]) => inner !== null)) : one))
}
