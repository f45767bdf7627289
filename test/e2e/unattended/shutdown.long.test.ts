// Shutdowns where no third machine helps: of the one that votes in a cluster of two, of a guest with a local volume,
// and of a cluster of one.
import { deepEqual, equal } from 'node:assert/strict'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { shutDown, webOn } from '../../support/clusters/shutting-down.ts'

const patienceMs = 90_000

const database = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      nodeSelector: { shoal.dev/guest: 'true' }
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'trap "sleep 1; echo stopped >> /data/log; exit" TERM; echo started >> /data/log; sleep 100000 & wait']
        volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates: [{ metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } } }]
`

describe('e2e / unattended / shutdown of small clusters', function () {
  this.timeout(300_000)
  let cluster: TestCluster
  afterEach(() => cluster?.purge())

  it('of two machines the other votes in its place, and gives the vote back', async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '2')
    for (const round of ['first', 'second']) {
      const { leader } = await cluster.local.status()
      const [other = ''] = cluster.others(leader)
      await shutDown(cluster, leader)
      await cluster.local.killMachine(leader)
      equal((await cluster.kubectlOn(other, ['create', 'configmap', round])).stderr, '')
      await cluster.local.startMachine(leader)
      await eventually(
        'it to vote alone again',
        async () => {
          const back = (await cluster.local.status(other)).peers.find(({ name }) => name === other)
          return back?.role === 'learner' && back.state === 'alive' && back.trouble === undefined
        },
        patienceMs,
      )
    }
  })

  it('a Pod with a local volume on a guest stops in its time, and waits for its machine', async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '1', '--guests', '1')
    await cluster.apply(database)
    const ready = () => eventually('the Pod', async () => (await cluster.readyPods('app=db'))[0], patienceMs)
    const guest = (await ready()).spec?.nodeName ?? ''
    await shutDown(cluster, guest)
    await cluster.local.killMachine(guest)
    await eventually(
      'the others to know',
      async () =>
        (await cluster.kubectl.ok(['get', 'node', guest, '-o', 'json'])).includes('node.kubernetes.io/unreachable'),
      patienceMs,
    )
    await cluster.local.startMachine(guest)
    await ready()
    await eventually(
      'its start',
      async () =>
        (await cluster.kubectl.ok(['exec', 'db-0', '--', 'cat', '/data/log'])) === 'started\nstopped\nstarted\n',
      patienceMs,
    )
  })

  it('on the only machine the same Pods run again after the boot', async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '1')
    await cluster.apply(webOn('peer-1'))
    const ready = () =>
      eventually('the Pod', async () => (await cluster.readyPods('app=web-svr').catch(() => []))[0], patienceMs)
    const before = await ready()
    await shutDown(cluster, 'peer-1')
    equal(
      (await cluster.pods('app=web-svr'))[0]?.status?.containerStatuses?.[0]?.state?.waiting?.reason,
      'NodeShutdown',
    )
    await cluster.local.killMachine('peer-1')
    await cluster.local.startMachine('peer-1')
    await ready()
    const after = await cluster.pods('app=web-svr')
    deepEqual(
      after.map(({ metadata, status }) => [
        metadata.uid,
        status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode,
      ]),
      [[before.metadata.uid, 0]],
    )
  })
})
