// Somebody deletes a namespace of a real cluster, and one command brings it back: programs run again, and the data of
// its volumes is there, unless it was purged.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const shop = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: kept}
provisioner: shoal.dev/local-path
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: greeting, namespace: shop}
data: {text: hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'echo $TEXT; exec httpd -f -p 8080'], env: [{name: TEXT, valueFrom: {configMapKeyRef: {name: greeting, key: text}}}]}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'hostname | tee -a /plain/log >> /kept/log; date +%s%N >> /lost/log; exec httpd -f -p 8080'], volumeMounts: [{name: kept, mountPath: /kept}, {name: lost, mountPath: /lost}, {name: plain, mountPath: /plain}]}]
  volumeClaimTemplates:
  - {metadata: {name: kept}, spec: {storageClassName: kept, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
  - {metadata: {name: plain}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
  - {metadata: {name: lost}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
`

describe('e2e / undo', function () {
  this.timeout(120_000)
  let cluster: TestCluster

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up()
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  it('a deleted namespace comes back and runs again, with the data that was kept', async () => {
    const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
    const run = async (): Promise<void> => {
      for (const name of ['deployment/web', 'statefulset/db'])
        await kubectl('rollout', 'status', name, '-n', 'shop', '--timeout=40s')
    }
    const lines = async (volume: string): Promise<number> =>
      Number(await kubectl('exec', '-n', 'shop', 'db-0', '--', 'sh', '-c', `wc -l < /${volume}/log`))
    await cluster.apply(shop)
    await run()
    const before = await cluster.get<PersistentVolumeClaim>('pvc', 'kept-db-0', '-n', 'shop')
    await kubectl('delete', 'namespace', 'shop')
    await eventually('both deleted volumes are listed', async () =>
      /(shop\/(lost|plain)-db-0[^]*){2}/.test((await cluster.shoal('volume', 'deleted')).stdout),
    )
    match((await cluster.shoal('volume', 'purge', 'shop/lost-db-0', '--yes')).stdout, /deletes 1 volume/)
    const startMs = performance.now()

    const told = await cluster.shoal('diff', '--since', '10m', '--peer', '2')
    match(
      told.stdout,
      /shoal-admin \(kubectl apply\) +created StorageClass kept, Namespace shop, ConfigMap shop\/greeting and 2 more/,
    )
    match(told.stdout, /shoal-admin \(kubectl delete\) +deleted Namespace shop, and \d+ objects with it/)
    // Each peer has a journal of its own.
    const undone = await cluster.shoal('undo', '--yes', '--peer', '3')
    equal(undone.status, 0, undone.stdout + undone.stderr)
    match(undone.stdout, /created PersistentVolumeClaim shop\/lost-db-0 \(\S+ has not kept its data: it begins empty\)/)
    match(undone.stdout, /created PersistentVolumeClaim shop\/plain-db-0 \(with its data, which \S+ has kept\)/)
    await run()
    report('undone until everything runs again', startMs)
    const after = await cluster.get<PersistentVolumeClaim>('pvc', 'kept-db-0', '-n', 'shop')
    deepEqual([after.spec?.volumeName, after.status?.phase], [before.spec?.volumeName, 'Bound'])
    deepEqual([await lines('kept'), await lines('plain'), await lines('lost')], [2, 2, 1])
    await eventually('status has the size of a volume', async () =>
      /shop\/plain-db-0 +\S+ +\d+ kB +none/.test((await cluster.shoal('status')).stdout),
    )
    match(await kubectl('logs', '-n', 'shop', 'deployment/web'), /hello/)
    const { journal } = JSON.parse((await cluster.shoal('status', '--json')).stdout)
    deepEqual([typeof journal.since, journal.mostBytes], ['string', 64 * 1024 * 1024])
  })
})
