// Pods on volumes that lie on their peers' disks: what happens to both when a machine dies and comes back, when the StatefulSet
// shrinks, and when somebody gives a volume up.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { migrationNote } from '../../../node/cli/verbs/backups/notes.ts'
import type { PersistentVolumeClaim, Pod } from '../../../node/objects/generated/core-v1.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const claimOf = (name: string, more = ''): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name} }
spec: { ${more}accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`
const snapshot = `
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: { name: then }
spec: { source: { persistentVolumeClaimName: kept } }
`
const writer = (name: string, claim: string, subPathExpr: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, 'sleep 100000']
    volumeMounts: [{ name: data, mountPath: /data, subPathExpr: "${subPathExpr}" }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: ${claim} } }]
`

const examples = join(import.meta.dirname, '../../../docs/examples')

describe('e2e / volumes', function () {
  this.timeout(90_000)
  let cluster: TestCluster

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up()
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  it('Pods on volumes of their peers: one waits for its peer and goes on where it was; claims go or stay; a volume given up begins empty', async () => {
    const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
    const inCounter = (name: string, command: string): Promise<string> => kubectl('exec', name, '--', 'sh', '-c', command)
    const counted = async (name: string): Promise<readonly [first: string, lines: number]> => [await inCounter(name, 'head -1 /data/log'), Number(await inCounter(name, 'wc -l < /data/log'))]
    const startMs = performance.now()
    await kubectl('apply', '-f', join(examples, 'volumes/counter-statefulset.yaml'))
    await kubectl('rollout', 'status', 'statefulset/counter', '--timeout=50s')
    report('three counters with a volume each', startMs)
    const victim = (await cluster.get<Pod>('pod', 'counter-1')).spec?.nodeName ?? ''
    const [first, lines] = await counted('counter-1')
    await cluster.local.killMachine(victim)
    const killedMs = performance.now()
    const waits = await eventually('its Pod to say what it waits for', async () => {
      const answer = await cluster.kubectl.run(['get', 'events', '--field-selector', 'involvedObject.name=counter-1,reason=WaitingForPeer', '-o', 'jsonpath={.items[*].message}', '--request-timeout=5s'])
      return answer.status === 0 && answer.stdout !== '' ? answer.stdout : undefined
    }, 30_000)
    report('killed until its Pod says so', killedMs)
    match(waits, new RegExp(`on the node ${victim}, which is gone.*shoal volume abandon default/data-counter-1.*shoal.dev/on-peer-loss=recreate`))
    // Another controller than that of the event writes this. Without it the Pod would count as back before it had been away.
    await kubectl('wait', '--for=condition=Ready=false', 'pod/counter-1', '--timeout=10s')
    await cluster.local.startMachine(victim)
    const backMs = performance.now()
    await eventually('three counters again', async () => (await cluster.readyPods('app=counter')).length === 3, 60_000)
    report('switched on until the counter goes on', backMs)
    const [again, more] = await counted('counter-1')
    deepEqual([again, more >= lines, (await cluster.get<Pod>('pod', 'counter-1')).spec?.nodeName], [first, true, victim])

    const home = (await cluster.get<Pod>('pod', 'counter-2')).spec?.nodeName ?? ''
    const folder = join(cluster.dataDirectory(home), 'volumes', (await cluster.get<PersistentVolumeClaim>('pvc', 'data-counter-2')).spec?.volumeName ?? '')
    equal(existsSync(folder), true)
    await kubectl('patch', 'statefulset', 'counter', '--type=merge', '-p', '{"spec":{"replicas":2,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}')
    // It does not hear the signal to stop, and the example gives it 30 s.
    await kubectl('wait', '--for=jsonpath={.metadata.deletionTimestamp}', 'pod/counter-2', '--timeout=20s')
    await kubectl('delete', 'pod', 'counter-2', '--grace-period=1')
    await eventually('its claim and its volume to go', async () => (await kubectl('get', 'pvc', '-o', 'name')).split('\n').length === 3 && (await kubectl('get', 'pv', '-o', 'name')).split('\n').length === 3, 20_000)
    equal(existsSync(folder), true)
    equal((await cluster.shoal('volume', 'purge', 'default/data-counter-2', '--yes')).status, 0)
    await eventually('its folder to go', () => !existsSync(folder), 20_000)
    report('by then scaled down, claim, volume and folder gone', startMs)

    const refused = await cluster.shoal('volume', 'abandon', 'default/data-counter-0', '--yes')
    equal(refused.status, 1)
    match(refused.stderr, /which is alive and still has the data/)
    const [old] = await counted('counter-0')
    const given = cluster.shoal('volume', 'abandon', 'default/data-counter-0', '--yes', '--force')
    await kubectl('wait', '--for=jsonpath={.metadata.deletionTimestamp}', 'pvc/data-counter-0', '--timeout=20s')
    await kubectl('delete', 'pod', 'counter-0', '--grace-period=1')
    match((await given).stdout, /data-counter-0 is recreated/)
    await eventually('two counters again', async () => (await cluster.readyPods('app=counter')).length === 2, 30_000)
    ok((await counted('counter-0'))[0] !== old)
    report('by then a volume given up and the counter begun anew', startMs)
    await kubectl('delete', 'statefulset/counter', 'service/counter')
    equal((await kubectl('get', 'pvc', '-o', 'name')).split('\n').length, 3)
    await kubectl('delete', 'pvc', '--all', '--wait=false')
    await kubectl('delete', 'pod', '-l', 'app=counter', '--grace-period=1', '--wait=false')
    report('all that with volumes', startMs)
  })

  it('a volume is saved, restored, and begins another one by a snapshot; one that cannot be mounted says so', async () => {
    const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
    const start = async (name: string, claim: string, subPathExpr = ''): Promise<void> => {
      await cluster.kubectl.ok(['apply', '-f', '-'], writer(name, claim, subPathExpr))
    }
    const ready = (name: string): Promise<string> => kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s')
    const read = (name: string): Promise<string> => kubectl('exec', name, '--', 'cat', '/data/file')
    const end = (name: string): Promise<string> => kubectl('delete', 'pod', name, '--grace-period=1')
    const startMs = performance.now()
    await cluster.kubectl.ok(['apply', '-f', '-'], claimOf('kept'))
    await start('first', 'kept')
    await ready('first')
    await kubectl('exec', 'first', '--', 'sh', '-c', 'echo good > /data/file')
    const folder = mkdtempSync(join(tmpdir(), 'shoal-kept-'))
    equal((await cluster.shoal('volume', 'backup', 'default/kept', folder)).status, 0)
    await cluster.kubectl.ok(['apply', '-f', '-'], snapshot)
    await kubectl('wait', '--for=jsonpath={.status.readyToUse}=true', 'volumesnapshot/then', '--timeout=30s')
    report('a volume saved, and a snapshot ready', startMs)
    await kubectl('exec', 'first', '--', 'sh', '-c', 'echo bad > /data/file')
    match((await cluster.shoal('volume', 'restore', 'default/kept', folder, '--yes')).stderr, /is used by first/)
    await end('first')
    equal((await cluster.shoal('volume', 'restore', 'default/kept', folder, '--yes')).stderr, `Cluster: shoal up (${cluster.home})\n${migrationNote}\n`)
    // The second revert undoes the first.
    for (let count = 0; count < 2; count++) match((await cluster.shoal('volume', 'revert', 'default/kept')).stdout, /has the data that was replaced at/)
    await cluster.kubectl.ok(['apply', '-f', '-'], claimOf('again', 'dataSource: { apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: then }, '))
    await start('second', 'kept')
    await start('third', 'again')
    await start('wrong', 'kept', '$(NOBODY)')
    await Promise.all(['second', 'third'].map(ready))
    deepEqual([await read('second'), await read('third')], ['good\n', 'good\n'])
    report('by then restored, and another volume begun with the snapshot', startMs)
    const waiting = await eventually('the reason', async () => (await cluster.get<Pod>('pod', 'wrong')).status?.containerStatuses?.[0]?.state?.waiting?.message, 30_000)
    equal(waiting, 'missing value for NOBODY')
    await Promise.all(['second', 'third', 'wrong'].map(end))
    await kubectl('delete', 'volumesnapshot/then', 'pvc/kept', 'pvc/again')
    await eventually('all volumes to go', async () => await kubectl('get', 'pv', '-o', 'name') === '', 30_000)
    rmSync(folder, { recursive: true })
    report('all that with copies of volumes', startMs)
  })
})
