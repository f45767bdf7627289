// A StatefulSet with a volume of a storage driver, on a machine that is killed and on one that is cut off but still
// reaches the storage: it goes on elsewhere with its data, and the first machine writes nothing more to the volume,
// neither then nor when it is back.
import { deepEqual, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PersistentVolume, Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { ClusterStorage, diskClass } from '../../support/csi/cluster-storage.ts'
import { eventually } from '../../support/eventually.ts'

/** Says in the volume, ten times a second, on which machine it runs. */
const ledger = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ledger }
spec:
  serviceName: ledger
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, "while true; do echo $MACHINE >> /data/log; sleep 0.1; done"]
        env: [{ name: MACHINE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
        volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
  - metadata: { name: data }
    spec: { storageClassName: ${diskClass}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Mi } } }
`

describe('e2e / moving volumes', function () {
  this.timeout(240_000)
  let cluster: TestCluster
  let storage: ClusterStorage

  before(async function () {
    this.timeout(240_000)
    cluster = await TestCluster.up()
    storage = await ClusterStorage.start({
      home: cluster.home,
      kubeconfig: cluster.kubeconfig,
      machines: cluster.names.length,
    })
  })
  after(async function () {
    this.timeout(60_000)
    await storage?.stop()
    await cluster?.purge()
  })

  it('its Pod runs elsewhere with its data, and nobody else writes there', async () => {
    await cluster.apply(ledger)
    await cluster.kubectl.ok(['rollout', 'status', 'statefulset/ledger', '--timeout=60s'])
    const [volume] = (await cluster.get<{ readonly items: readonly PersistentVolume[] }>('pv')).items
    const handle = volume?.spec?.csi?.volumeHandle ?? ''
    const log = (): readonly string[] =>
      readFileSync(join(storage.store.content(handle), 'log'), 'utf8')
        .trim()
        .split('\n')
    const writers = [(await cluster.get<Pod>('pod', 'ledger-0')).spec?.nodeName ?? '']
    const faults = [
      ['killed', (name: string) => cluster.local.killMachine(name), (name: string) => cluster.local.startMachine(name)],
      [
        'cut off',
        (name: string) => cluster.local.setLink(name, false),
        (name: string) => cluster.local.setLink(name, true),
      ],
    ] as const
    for (const [what, act, undo] of faults) {
      const victim = writers.at(-1) ?? ''
      deepEqual([storage.store.attached(handle), log().at(-1)], [[victim], victim])
      const startMs = performance.now()
      await act(victim)
      const next = await eventually(
        'the Pod to run elsewhere',
        async () => {
          const answer = await cluster.kubectl.run(['get', 'pod', 'ledger-0', '-o', 'json', '--request-timeout=3s'])
          const pod: Pod | undefined = answer.status === 0 ? JSON.parse(answer.stdout) : undefined
          return pod !== undefined && isPodReady(pod) && pod.spec?.nodeName !== victim ? pod.spec?.nodeName : undefined
        },
        40_000,
      )
      const tookMs = report(`${what} until its Pod runs elsewhere with its data`, startMs)
      ok(tookMs < 20_000, `it took ${tookMs} ms`)
      writers.push(next)
      await undo(victim)
      await cluster.kubectl.ok(['wait', '--for=condition=Ready', `node/${victim}`, '--timeout=60s'])
      // Whoever wrote, in order: a machine that writes after another one would be there twice.
      deepEqual(
        log().filter((name, at, all) => name !== all[at - 1]),
        writers,
      )
      deepEqual(storage.store.attached(handle), [next])
    }
    await cluster.kubectl.ok(['delete', 'statefulset/ledger', 'pvc/data-ledger-0', '--timeout=30s'])
    const deletedMs = performance.now()
    await eventually('the driver to have deleted the volume', () => storage.store.volumes().length === 0, 30_000)
    report('deleted until the driver has deleted the volume', deletedMs)
  })
})
