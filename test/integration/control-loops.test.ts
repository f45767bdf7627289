// All controllers and the scheduler on the real API in process, with its defaults, validation and versions: what the fake
// API cannot tell. Kubelets are played by a loop that makes bound Pods ready and ends deleted ones.
import assert from 'node:assert/strict'
import { reportingLogger } from '../../node/base/exceptions.ts'
import { silentLogger } from '../../node/base/logger.ts'
import type { Startable } from '../../node/base/lifecycle.ts'
import { timestamp } from '../../node/base/clock.ts'
import { noMetrics } from '../../node/base/metrics.ts'
import { createClient, type Client } from '../../node/client/client.ts'
import { ApiError, isNotFound } from '../../node/client/errors.ts'
import { Informer } from '../../node/client/informer.ts'
import { cronJobs, daemonSets, deployments, endpointSlices, jobs, namespaces, nodes, persistentVolumeClaims, persistentVolumes, podDisruptionBudgets, pods, replicaSets, replicationControllers, resourceQuotas, secrets, serviceAccounts, services, statefulSets } from '../../node/client/resource-types.ts'
import { createControllers } from '../../node/controllers/manager.ts'
import type { Deployment } from '../../node/objects/generated/apps-v1.ts'
import type { Pod, PodSpec, PodTemplateSpec, Secret } from '../../node/objects/generated/core-v1.ts'
import type { LabelSelector } from '../../node/objects/generated/meta-v1.ts'
import { isPodReady } from '../../node/objects/pods/lifecycle.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createScheduler } from '../../node/scheduler/scheduler.ts'
import { loopFeatures } from '../../node/works/loop-features.ts'
import { seededRandom } from '../../protocol/base/random.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { HandMembership, HandTakeover, HandWorks } from '../support/controllers/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { ManualClock } from '../support/manual-clock.ts'
import { ordinaryCluster } from '../support/ordinary.ts'

const webDeployment = (image: string): Deployment => ({
  metadata: { name: 'web', namespace: 'default' },
  spec: { replicas: 3, selector: { matchLabels: { app: 'web' } }, template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'main', image }] } } },
})

describe('integration / control loops on the real API', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let client: Client
  let parts: Startable[]
  let kubelet: Informer<Pod>
  const membership = new HandMembership(new ManualClock())
  const dead = new Set<string>()

  /** Makes bound Pods of living nodes ready and ends those that are deleted. */
  const play = async (pod: Pod): Promise<void> => {
    const { name = '', namespace, uid } = pod.metadata
    const node = pod.spec?.nodeName
    if (node === undefined || dead.has(node)) return
    try {
      if (pod.metadata.deletionTimestamp !== undefined) await client.resource(pods).delete(name, namespace, { uid, gracePeriodSeconds: 0 })
      else if (pod.status?.phase !== 'Running') {
        const now = timestamp(Date.now())
        const address = `10.244.0.${2 + (Number.parseInt(uid?.slice(0, 2) ?? '0', 16) % 250)}`
        const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: now }]
        await client.resource(pods).patch(name, namespace, { status: { phase: 'Running', podIP: address, podIPs: [{ ip: address }], conditions } }, { subresource: 'status' })
      }
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }

  const startParts = async (): Promise<void> => {
    const works = new HandWorks()
    const shared = {
      transport: () => fixture.controllersTransport(), clock: systemClock(), logger: reportingLogger(silentLogger), metrics: noMetrics, random: seededRandom(1), membership, takeover: new HandTakeover(), works, freeze: true,
    }
    parts = [
      createControllers({
        ...ordinaryCluster, features: loopFeatures, ...shared, rootCa: 'PEM', agreedTimeMs: () => Date.now(),
      }),
      createScheduler({ ...shared, features: loopFeatures }),
    ]
    for (const part of parts) await part.start()
  }

  before(async () => {
    fixture = await ApiFixture.start()
    client = createClient(fixture.transport())
    for (const name of ['a', 'b', 'c']) {
      membership.set(name, 'alive')
      await client.resource(nodes).create({ metadata: { name, labels: { 'kubernetes.io/hostname': name } } })
      const amounts = { cpu: '2', memory: '4Gi', pods: '110' }
      await client.resource(nodes).patch(name, undefined, { status: { capacity: amounts, allocatable: amounts, conditions: [{ type: 'Ready', status: 'True' }] } }, { subresource: 'status' })
    }
    kubelet = new Informer({ client, clock: systemClock(), logger: silentLogger }, pods)
    kubelet.onChange((change) => {
      if (change.kind !== 'deleted') void play(change.object)
    })
    kubelet.start()
    await startParts()
  })

  after(async () => {
    for (const part of parts) await part.stop()
    await kubelet.stop()
    await fixture.stop()
  })

  const available = async (image: string): Promise<boolean> => {
    const deployment = await client.resource(deployments).get('web', 'default')
    const running = (await client.resource(pods).list({ namespace: 'default' })).items
    return deployment.status?.availableReplicas === 3 && deployment.status.updatedReplicas === 3 && deployment.status.observedGeneration === deployment.metadata.generation
      && running.length === 3 && running.every((pod) => isPodReady(pod) && pod.spec?.containers[0]?.image === image)
  }

  it('a quota says what its namespace uses, as Pods come and go', async () => {
    await client.resource(namespaces).create({ metadata: { name: 'small' } })
    await client.resource(resourceQuotas).create({ metadata: { name: 'q', namespace: 'small' }, spec: { hard: { pods: '3', configmaps: '9' } } })
    const used = async (): Promise<string> => Object.entries((await client.resource(resourceQuotas).get('q', 'small')).status?.used ?? {}).map((pair) => pair.join('=')).join()
    // Every namespace has the cluster's authority in one.
    await eventually('nothing but the authority', async () => await used() === 'configmaps=1,pods=0', 10_000)
    await client.resource(deployments).create({ ...webDeployment('nginx'), metadata: { name: 'web', namespace: 'small' } })
    await eventually('three Pods', async () => await used() === 'configmaps=1,pods=3')
    await fixture.kubectl.ok(['create', 'configmap', 'more', '--namespace', 'small'])
    await eventually('a second ConfigMap', async () => await used() === 'configmaps=2,pods=3')
    await fixture.kubectl.ok(['delete', 'namespace', 'small', '--timeout=20s'])
  })

  it('brings a Deployment and its Service up, spread over the nodes', async () => {
    await client.resource(services).create({ metadata: { name: 'web', namespace: 'default' }, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
    await client.resource(deployments).create(webDeployment('nginx'))
    await eventually('three available Pods', () => available('nginx'))
    const running = (await client.resource(pods).list({ namespace: 'default' })).items
    assert.deepEqual(running.map((pod) => pod.spec?.nodeName).sort(), ['a', 'b', 'c'])
    await eventually('three ready endpoints', async () => {
      const { items } = await client.resource(endpointSlices).list({ namespace: 'default', labelSelector: 'kubernetes.io/service-name=web' })
      return items.length === 1 && items[0]?.endpoints?.filter((one) => one.conditions?.ready === true).length === 3
    })
    assert.ok(await client.resource(serviceAccounts).get('default', 'kube-system'))
  })

  it('writes nothing once all is as wanted, also after a restart', async () => {
    for (const part of parts) await part.stop()
    const before = fixture.agreed.store.revision()
    await startParts()
    await new Promise((resolve) => setTimeout(resolve, 500))
    assert.equal(fixture.agreed.store.revision(), before)
  })

  it('rolls out a new image and goes back by kubectl', async () => {
    await client.resource(deployments).patch('web', 'default', { spec: { template: { spec: { containers: [{ name: 'main', image: 'nginx:2' }] } } } })
    await eventually('the new image', () => available('nginx:2'))
    await fixture.kubectl.ok(['rollout', 'status', 'deployment/web', '--timeout=20s'])
    await fixture.kubectl.ok(['rollout', 'undo', 'deployment/web'])
    await eventually('the old image', () => available('nginx'))
    const sets = (await client.resource(replicaSets).list({ namespace: 'default' })).items
    assert.deepEqual(sets.map((set) => [set.spec?.replicas, set.metadata.annotations?.['deployment.kubernetes.io/revision']]).sort(), [[0, '2'], [3, '3']])
  })

  it('evicts within a budget, by kubectl drain and by the API, and says why it does not', async () => {
    await fixture.kubectl.ok(['create', 'poddisruptionbudget', 'web', '--selector=app=web', '--min-available=3'])
    const allowed = async (count: number): Promise<boolean> => {
      const { status, metadata } = await client.resource(podDisruptionBudgets).get('web', 'default')
      return status?.disruptionsAllowed === count && status.observedGeneration === metadata.generation
    }
    const evict = (name: string): Promise<unknown> => client.resource(pods).post(name, 'default', 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } })
    await eventually('a computed budget', async () => (await client.resource(podDisruptionBudgets).get('web', 'default')).status?.desiredHealthy === 3 && await allowed(0))
    const [first, second] = (await client.resource(pods).list({ namespace: 'default' })).items.map((pod) => pod.metadata.name ?? '')
    await assert.rejects(evict(first ?? ''), (error) => error instanceof ApiError && error.code === 429
      && error.status.details?.['causes'] !== undefined && JSON.stringify(error.status.details).includes('The disruption budget web needs 3 healthy pods and has 3 currently'))
    await client.resource(podDisruptionBudgets).patch('web', 'default', { spec: { minAvailable: 2 } })
    await eventually('one allowed disruption', () => allowed(1))
    const outcomes = await Promise.allSettled([evict(first ?? ''), evict(second ?? '')])
    assert.deepEqual(outcomes.map((one) => one.status).sort(), ['fulfilled', 'rejected'], 'one permission is given once')
    await eventually('three Pods again', async () => (await available('nginx')) && await allowed(1))
    await fixture.kubectl.ok(['drain', 'a', '--ignore-daemonsets', '--timeout=20s'])
    await fixture.kubectl.ok(['uncordon', 'a'])
    await eventually('three Pods elsewhere', () => available('nginx'))
    await fixture.kubectl.ok(['delete', 'poddisruptionbudget', 'web'])
  })

  it('gives a Pod of a higher priority class the place of a lower one', async () => {
    const greedy = (name: string, spec: Partial<PodSpec>): Pod => ({
      metadata: { name, namespace: 'default' }, spec: { nodeSelector: { 'kubernetes.io/hostname': 'a' }, containers: [{ name: 'main', image: 'nginx', resources: { requests: { cpu: '1500m' } } }], ...spec },
    })
    const place = async (name: string): Promise<string | undefined> => (await client.resource(pods).get(name, 'default')).spec?.nodeName
    await client.resource(pods).create(greedy('low', {}))
    await eventually('the first Pod has the place', async () => (await place('low')) === 'a')
    await fixture.kubectl.ok(['create', 'priorityclass', 'high', '--value=1000'])
    await client.resource(pods).create(greedy('high', { priorityClassName: 'high' }))
    await eventually('the second Pod has it', async () => (await place('high')) === 'a')
    await assert.rejects(place('low'), isNotFound)
    assert.equal((await client.resource(pods).get('high', 'default')).status?.nominatedNodeName, undefined)
    await fixture.kubectl.ok(['delete', 'pod', 'high'])
  })

  it('brings every other workload up and then writes nothing, also after a restart', async () => {
    const template = (name: string, restartPolicy = 'Always'): { metadata: object; spec: PodSpec } => ({ metadata: { labels: { app: name } }, spec: { restartPolicy, containers: [{ name: 'main', image: 'nginx' }] } })
    const owner = (name: string): { metadata: { name: string; namespace: string }; spec: { selector: LabelSelector; template: PodTemplateSpec } } =>
      ({ metadata: { name, namespace: 'calm' }, spec: { selector: { matchLabels: { app: name } }, template: template(name) } })
    await fixture.kubectl.ok(['create', 'namespace', 'calm'])
    await eventually('the account', async () => (await client.resource(serviceAccounts).list({ namespace: 'calm' })).items.length === 1)
    const [set, daemon] = [owner('set'), owner('daemon')]
    await client.resource(statefulSets).create({ ...set, spec: { ...set.spec, serviceName: 'set', replicas: 2 } })
    await client.resource(daemonSets).create(daemon)
    await client.resource(jobs).create({ metadata: { name: 'job', namespace: 'calm' }, spec: { parallelism: 2, completions: 2, template: template('job', 'Never') } })
    await client.resource(cronJobs).create({ metadata: { name: 'cron', namespace: 'calm' }, spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: { template: template('cron', 'Never') } } } })
    await client.resource(podDisruptionBudgets).create({ metadata: { name: 'set', namespace: 'calm' }, spec: { selector: { matchLabels: { app: 'set' } }, maxUnavailable: '50%' } })
    await eventually('all of them', async () => {
      const [ofSet, ofDaemon, ofJob, ofBudget] = [
        (await client.resource(statefulSets).get('set', 'calm')).status, (await client.resource(daemonSets).get('daemon', 'calm')).status,
        (await client.resource(jobs).get('job', 'calm')).status, (await client.resource(podDisruptionBudgets).get('set', 'calm')).status,
      ]
      return ofSet?.availableReplicas === 2 && ofDaemon?.numberAvailable === 3 && ofJob?.ready === 2 && ofBudget?.disruptionsAllowed === 1
    })
    await eventually('an end of the writes', async () => {
      const revision = fixture.agreed.store.revision()
      await new Promise((resolve) => setTimeout(resolve, 500))
      return fixture.agreed.store.revision() === revision
    })
    for (const part of parts) await part.stop()
    const before = fixture.agreed.store.revision()
    await startParts()
    await new Promise((resolve) => setTimeout(resolve, 500))
    assert.equal(fixture.agreed.store.revision(), before)
    await fixture.kubectl.ok(['delete', 'namespace', 'calm', '--timeout=20s'])
  })

  it('keeps the Pods of a ReplicationController: it adopts matching ones, releases others, and leaves them behind when told to', async () => {
    const namespace = 'older'
    await fixture.kubectl.ok(['create', 'namespace', namespace])
    await eventually('the account', async () => (await client.resource(serviceAccounts).list({ namespace })).items.length === 1)
    const template = { metadata: { labels: { name: 'adopted' } }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
    const owners = async (): Promise<readonly string[]> => (await client.resource(pods).list({ namespace })).items.map((pod) => pod.metadata.ownerReferences?.map((one) => `${one.apiVersion} ${one.kind}`).join() ?? '').sort()
    await client.resource(pods).create({ metadata: { name: 'first', namespace, ...template.metadata }, spec: template.spec })
    await client.resource(replicationControllers).create({ metadata: { name: 'rc', namespace }, spec: { replicas: 1, template } })
    await eventually('the adoption', async () => (await owners()).join() === 'v1 ReplicationController')
    await fixture.kubectl.ok(['scale', 'rc', 'rc', '--replicas=2', '-n', namespace])
    await eventually('two ready Pods', async () => (await client.resource(replicationControllers).get('rc', namespace)).status?.readyReplicas === 2)
    await fixture.kubectl.ok(['label', 'pod', 'first', 'name=released', '--overwrite', '-n', namespace])
    await eventually('the release, and another Pod', async () => (await owners()).join() === ',v1 ReplicationController,v1 ReplicationController')
    await fixture.kubectl.ok(['delete', 'rc', 'rc', '--cascade=orphan', '--timeout=20s', '-n', namespace])
    assert.deepEqual(await owners(), ['', '', ''])
    await fixture.kubectl.ok(['delete', 'namespace', namespace, '--timeout=20s'])
  })

  it('gives a Secret the token of its account, which holds until the Secret or the account goes', async () => {
    const namespace = 'outside'
    await fixture.kubectl.ok(['create', 'namespace', namespace])
    const make = (name: string): Promise<Secret> => client.resource(secrets).create({ metadata: { name, namespace, annotations: { 'kubernetes.io/service-account.name': 'robot' } }, type: 'kubernetes.io/service-account-token' })
    const read = async (name: string): Promise<{ readonly [key: string]: string }> =>
      Object.fromEntries(Object.entries((await client.resource(secrets).get(name, namespace)).data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]))
    // The Secret may come first, as files are applied in any order.
    await make('first')
    await client.resource(serviceAccounts).create({ metadata: { name: 'robot', namespace } })
    await make('second')
    await eventually('both tokens', async () => (await Promise.all(['first', 'second'].map(read))).every(({ token }) => token !== undefined))
    const { token: first = '', ...others } = await read('first')
    assert.deepEqual(others, { 'ca.crt': 'PEM', namespace })
    const { token: second = '' } = await read('second')
    const whose = async (token: string): Promise<string> => (await fixture.kubectl.run(['auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}', '--token', token, '--kubeconfig', '/dev/null', '--server', `https://127.0.0.1:${fixture.server.port}`, '--insecure-skip-tls-verify'])).stdout
    assert.equal(await whose(first), `system:serviceaccount:${namespace}:robot`)
    await client.resource(secrets).delete('first', namespace)
    assert.deepEqual([await whose(first), await whose(second)], ['', `system:serviceaccount:${namespace}:robot`])
    await client.resource(serviceAccounts).delete('robot', namespace)
    await eventually('the end of the Secret', async () => (await client.resource(secrets).list({ namespace })).items.length === 0)
    await fixture.kubectl.ok(['delete', 'namespace', namespace, '--timeout=20s'])
  })

  it('lets a claim of the own class grow', async () => {
    const [storage, local] = ['1Gi', { path: '/var/lib/volumes/grown' }]
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['a'] }] }] } }
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' }
    const shared = { accessModes: ['ReadWriteOnce'], storageClassName: 'local-path' }
    await client.resource(persistentVolumes).create({ metadata: { name: 'grown', annotations }, spec: { ...shared, capacity: { storage }, local, nodeAffinity } })
    await client.resource(persistentVolumeClaims).create({ metadata: { name: 'data', namespace: 'default' }, spec: { ...shared, volumeName: 'grown', resources: { requests: { storage } } } })
    const size = async (): Promise<string | undefined> => (await client.resource(persistentVolumeClaims).get('data', 'default')).status?.capacity?.['storage']
    await eventually('the binding', async () => await size() === storage)
    await fixture.kubectl.ok(['patch', 'pvc', 'data', '-p', '{"spec":{"resources":{"requests":{"storage":"3Gi"}}}}'])
    await eventually('the larger size', async () => await size() === '3Gi')
    await fixture.kubectl.ok(['delete', 'pvc', 'data', '--timeout=20s'])
    await client.resource(persistentVolumes).delete('grown')
  })

  it('deletes Pods that own each other in a circle', async () => {
    const names = ['pod1', 'pod2', 'pod3']
    const made = await Promise.all(names.map((name) => client.resource(pods).create({ metadata: { name, namespace: 'default' }, spec: { containers: [{ name: 'main', image: 'nginx' }] } })))
    for (const [at, name] of names.entries()) {
      const owner = made[(at + 2) % 3]?.metadata
      await client.resource(pods).patch(name, 'default', { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: owner?.name, uid: owner?.uid, controller: true, blockOwnerDeletion: true }] } })
    }
    await client.resource(pods).delete('pod1', 'default', { propagationPolicy: 'Foreground' })
    await eventually('none of them', async () => (await client.resource(pods).list({ namespace: 'default' })).items.every((pod) => !names.includes(pod.metadata.name ?? '')))
  })

  it('replaces the Pods of a dead node', async () => {
    // The fixture injects a toleration of 300 s; the daemon's default is none.
    await client.resource(deployments).patch('web', 'default', { spec: { template: { spec: { tolerations: [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 }] } } } })
    await eventually('the new template', () => available('nginx'))
    dead.add('c')
    membership.set('c', 'dead')
    await eventually('three Pods elsewhere', async () => (await available('nginx')) && (await client.resource(pods).list({ namespace: 'default' })).items.every((pod) => pod.spec?.nodeName !== 'c'))
  })

  it('deletes a Deployment with all that is its own, and a namespace with all that is in it', async () => {
    await fixture.kubectl.ok(['delete', 'deployment', 'web', '--cascade=foreground', '--timeout=20s'])
    assert.equal((await client.resource(pods).list({ namespace: 'default' })).items.length, 0)
    await fixture.kubectl.ok(['create', 'namespace', 'shop'])
    await eventually('the default account', async () => (await client.resource(serviceAccounts).list({ namespace: 'shop' })).items.length === 1)
    await fixture.kubectl.ok(['delete', 'namespace', 'shop', '--timeout=20s'])
    await assert.rejects(client.resource(namespaces).get('shop'), isNotFound)
  })
})
