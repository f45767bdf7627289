// A guest among three full peers: its Pods have all that Pods have elsewhere, kubectl gets on at its address, a full
// peer that dies costs it nothing, cut off it goes on even after a restart, and its disk holds no Secret but those of
// its own Pods. When it dies others take its Pods over.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { Node, Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import { report, run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const guest = 'peer-4'
const selector = 'app=page'
/** Pods that stay bound to a machine that is silent. */
const steady = `tolerations:
      - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute }
      - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute }`

const secret = (name: string, word: string): string => `
apiVersion: v1
kind: Secret
metadata: { name: ${name} }
stringData: { word: ${word} }
---`

const objects = `
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { color: green }
---${secret('own', 'word-of-the-guest')}${secret('foreign', 'word-of-the-others')}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: page }
spec: { type: NodePort, selector: { app: page }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: closed }
spec: { podSelector: { matchLabels: { app: closed } }, ingress: [{ from: [{ podSelector: { matchLabels: { app: page } } }] }] }
---
apiVersion: v1
kind: Pod
metadata: { name: closed, labels: { app: closed } }
spec:
  nodeName: ${guest}
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'echo open > /tmp/index.html; exec httpd -f -p 8080 -h /tmp'] }]
---
apiVersion: v1
kind: Pod
metadata: { name: stranger }
spec:
  nodeName: peer-1
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], envFrom: [{ secretRef: { name: foreign } }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: page }
spec:
  selector: { matchLabels: { app: page } }
  template:
    metadata: { labels: { app: page } }
    spec:
      nodeSelector: { shoal.dev/guest: "true" }
      terminationGracePeriodSeconds: 0
      ${steady}
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'echo begun; echo $COLOR $(cat /secret/word) > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
        env: [{ name: COLOR, valueFrom: { configMapKeyRef: { name: settings, key: color } } }]
        volumeMounts: [{ name: secret, mountPath: /secret }]
      volumes: [{ name: secret, secret: { secretName: own } }]
---
apiVersion: v1
kind: Pod
metadata: { name: keeper }
spec:
  nodeSelector: { shoal.dev/guest: "true" }
  ${steady}
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: 'example.test/by-hand:1', command: [sh, -c, 'echo kept > /data/file; sleep 100000'], volumeMounts: [{ name: data, mountPath: /data }] }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`

/** Pods that may run anywhere, and do on the guest while it lives. */
const movable = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: movable }
spec:
  replicas: 2
  selector: { matchLabels: { app: movable } }
  template:
    metadata: { labels: { app: movable } }
    spec:
      terminationGracePeriodSeconds: 0
      affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: { matchExpressions: [{ key: shoal.dev/guest, operator: Exists }] } }] } }
      containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity] }]
`
/** As for a full peer (faults.test.ts). */
const replacedWithinMs = 20_000

describe('e2e / guests', function () {
  this.timeout(90_000)
  let cluster: TestCluster
  let port = 0

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up('--peers', '3', '--guests', '1')
    // As an image that was loaded by hand on one full peer, before the guest needs it.
    await cluster.inside(
      'peer-1',
      'ctr',
      '--address',
      '/run/containerd/containerd.sock',
      '--namespace',
      'k8s.io',
      'images',
      'tag',
      'docker.io/library/busybox:latest',
      'example.test/by-hand:1',
    )
    await cluster.apply(objects)
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod', '--all', '--timeout=60s'])
    await cluster.kubectl.ok(['rollout', 'status', 'deployment/page', '--timeout=50s'])
    port = (await cluster.get<Service>('service', 'page')).spec?.ports?.[0]?.nodePort ?? 0
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  const pageOf = async (from: string, host: string): Promise<string> =>
    (await cluster.kubectl.run(['exec', from, '--', 'timeout', '2', 'wget', '-q', '-O', '-', `http://${host}/`])).stdout
  const containers = async (): Promise<readonly string[]> =>
    (await cluster.pods(selector)).flatMap((pod) =>
      (pod.status?.containerStatuses ?? []).map(({ containerID, restartCount }) => `${containerID} ${restartCount}`),
    )
  const isReady = async (name: string): Promise<boolean> =>
    (await cluster.get<Node>('node', name)).status?.conditions?.some(
      ({ type, status }) => type === 'Ready' && status === 'True',
    ) === true

  it('its Pods have what they refer to, are reached by name and port from everywhere, and are shut off as policies say', async () => {
    const [pod] = await cluster.readyPods(selector)
    equal(pod?.spec?.nodeName, guest)
    const name = pod?.metadata.name ?? ''
    const page = 'green word-of-the-guest\n'
    equal(await pageOf('stranger', 'page.default.svc.cluster.local'), page)
    equal(await pageOf(name, 'page'), page)
    await cluster.serves(cluster.names, port, 20_000)
    equal(await cluster.kubectl.ok(['logs', name]), 'begun\n')
    equal(await cluster.kubectl.ok(['exec', 'keeper', '--', 'cat', '/data/file']), 'kept\n')
    const closed = `${(await cluster.get<Pod>('pod', 'closed')).status?.podIP}:8080`
    equal(await pageOf(name, closed), 'open\n')
    equal(await pageOf('stranger', closed), '')
  })

  it('kubectl gets on at its address, and its own commands name a full peer', async () => {
    const nodes = await cluster.kubectlOn('peer-1', [
      '--server',
      `https://${cluster.address(guest)}:6443`,
      'get',
      'nodes',
      '-o',
      'name',
    ])
    deepEqual(
      nodes.stdout.trim().split('\n').sort(),
      cluster.names.map((name) => `node/${name}`),
      nodes.stderr,
    )
    const endpoints = await cluster.kubectl.ok([
      'get',
      'endpoints',
      'kubernetes',
      '-o',
      'jsonpath={.subsets[*].addresses[*].ip}',
    ])
    equal(endpoints.split(' ').includes(cluster.address(guest)), false)
    equal((await cluster.local.status(guest)).peers.length, 4)
  })

  it('a full peer that dies disturbs nothing on it', async () => {
    const before = await containers()
    const requests = cluster.requests(guest, port)
    await cluster.local.killMachine('peer-2')
    await cluster.kubectl.ok(['create', 'configmap', 'later', '--from-literal=a=b'])
    await eventually('the death to be known', async () => !(await isReady('peer-2')), 30_000)
    const { good, failures } = await requests.stop()
    deepEqual(failures, [], `beside ${good} good ones`)
    equal(await isReady(guest), true)
    deepEqual(await containers(), before)
    await cluster.local.startMachine('peer-2')
    await cluster.member('peer-2')
  })

  it('cut off it keeps its Pods and Services, also when its daemon starts anew', async () => {
    const before = await containers()
    const address = await cluster.kubectl.ok(['get', 'service', 'page', '-o', 'jsonpath={.spec.clusterIP}'])
    await cluster.local.setLink(guest, false)
    await eventually('the others to miss it', async () => !(await isReady(guest)), 30_000)
    await cluster.local.killDaemon(guest)
    await cluster.member(guest)
    // Long enough to end what it would not know.
    await new Promise((resolve) => setTimeout(resolve, 5_000))
    match(await cluster.inside(guest, 'curl', '-s', '-m', '2', `http://${address}/`), /^green/)
    await cluster.local.setLink(guest, true)
    await eventually('it to be Ready again', () => isReady(guest), 30_000)
    deepEqual(await containers(), before)
  })

  it('a folder is kept when its claim goes, until it is purged', async () => {
    equal((await cluster.inside(guest, 'ls', '/var/lib/shoal/volumes')).trim().split('\n').length, 1)
    await cluster.kubectl.ok(['delete', 'pod/keeper', 'pvc/data'])
    await eventually(
      'the folder to be purged',
      async () => (await cluster.shoal('volume', 'purge', 'default/data', '--yes')).status === 0,
      20_000,
    )
    await eventually(
      'the folder to be removed',
      async () => (await cluster.inside(guest, 'ls', '/var/lib/shoal/volumes')) === '',
      20_000,
    )
  })

  it('its disk holds the Secrets of its own Pods and no others, and no state', async () => {
    const holds = async (word: string): Promise<boolean> => {
      const forms = [word, Buffer.from(word).toString('base64')].flatMap((form) => ['-e', form])
      const { status } = await run('grep', ['-rqaF', ...forms, cluster.dataDirectory(guest)])
      return status === 0
    }
    equal(await holds('word-of-the-guest'), true)
    equal(await holds('word-of-the-others'), false)
  })

  it('when it dies its Pods are replaced as soon as those of a full peer', async () => {
    await cluster.apply(movable)
    await cluster.kubectl.ok(['rollout', 'status', 'deployment/movable', '--timeout=50s'])
    const there = (await cluster.readyPods('app=movable')).filter((pod) => pod.spec?.nodeName === guest)
    deepEqual(cluster.crashes(), [])
    ok(there.length > 0)
    const startMs = performance.now()
    await cluster.local.killMachine(guest)
    await eventually(
      'two Ready Pods on others',
      async () => (await cluster.readyPods('app=movable')).filter((pod) => pod.spec?.nodeName !== guest).length >= 2,
      60_000,
    )
    ok(report('guest killed until its Pods are Ready elsewhere', startMs) < replacedWithinMs)
  })
})
