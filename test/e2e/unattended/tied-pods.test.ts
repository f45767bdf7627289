// A Pod with a local volume on a machine that is cut off: it runs on, unless its claim has asked for fencing.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Node, PersistentVolumeClaim, Pod } from '../../../node/objects/generated/core-v1.ts'
import { fencedPods } from '../../../node/objects/pods/fence.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { isTied } from '../../../node/objects/pods/tie.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const patienceMs = 90_000
const home = 'peer-3'

const writers = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'exec >> /data/log; trap "echo asked" TERM; echo started; while :; do echo beat; sleep 0.2; done']
        volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
  - metadata: { name: data, annotations: { shoal.dev/copies: "1", shoal.dev/copy-every: 30s } }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`

describe('e2e / unattended / tied Pods', function () {
  this.timeout(300_000)
  let cluster: TestCluster
  const files = new Map<string, string>()

  const count = (name: string, word: string): number =>
    readFileSync(files.get(name) ?? '', 'utf8')
      .split('\n')
      .filter((line) => line === word).length
  const shoal = (...args: readonly string[]) => cluster.shoal(...args, '--data-dir', cluster.dataDirectory('peer-1'))
  const until = (what: string, name: string, holds: (pod: Pod) => boolean): Promise<Pod> =>
    eventually(
      what,
      async () => {
        const answer = await cluster.kubectl.run(['get', 'pod', name, '-o', 'json', '--request-timeout=5s'])
        const pod: Pod | undefined = answer.status === 0 ? JSON.parse(answer.stdout) : undefined
        return pod !== undefined && holds(pod) ? pod : undefined
      },
      patienceMs,
    )
  async function writesOn(name: string): Promise<void> {
    const before = count(name, 'beat')
    await eventually('further writes', () => count(name, 'beat') > before + 5, patienceMs)
  }

  before(async () => {
    cluster = await TestCluster.up()
    await cluster.kubectl.ok(['cordon', ...cluster.others(home)])
    await cluster.apply(writers)
    for (const name of ['db-0', 'db-1']) {
      await until('it runs and is tied', name, (pod) => isPodReady(pod) && isTied(pod))
      const { spec } = await cluster.get<PersistentVolumeClaim>('pvc', `data-${name}`)
      files.set(name, join(cluster.dataDirectory(home), 'volumes', spec?.volumeName ?? '', 'log'))
    }
    await cluster.kubectl.ok(['uncordon', ...cluster.others(home)])
  })
  after(() => cluster?.purge())

  it('a claim gets fencing without a restart', async () => {
    await cluster.kubectl.ok(['annotate', 'pvc', 'data-db-1', 'shoal.dev/fencing=true'])
    await until('the confirmation', 'db-1', (pod) => !isTied(pod))
    await writesOn('db-1')
    deepEqual([count('db-1', 'started'), count('db-1', 'asked')], [1, 0])
  })

  it('cut off, the fenced Pod stops, and the tied one runs on until the line is back', async () => {
    await cluster.local.setLink(home, false)
    await until('the fenced one is replaced', 'db-1', (pod) => pod.spec?.nodeName === undefined)
    const last = count('db-1', 'beat')
    await writesOn('db-0')
    deepEqual([count('db-1', 'beat'), count('db-1', 'asked')], [last, 1])
    const { metadata } = await until('the tied one is not ready', 'db-0', (pod) => !isPodReady(pod))
    ok(fencedPods(await cluster.get<Node>('node', home)).every(({ uid }) => uid !== metadata.uid))
    await cluster.local.setLink(home, true)
    await writesOn('db-1')
    for (const name of files.keys()) await until('it is ready', name, isPodReady)
    deepEqual([count('db-0', 'started'), count('db-0', 'asked')], [1, 0])
  })

  it('a person who goes on from a copy is warned, and the old Pod ends when its machine is back', async () => {
    const copies = async () =>
      JSON.parse((await shoal('volume', 'copies', 'default/data-db-0', '--json')).stdout).copies
    await eventually('a copy', async () => (await copies()).length > 0, patienceMs)
    await cluster.local.setLink(home, false)
    await until('it is not ready', 'db-0', (pod) => !isPodReady(pod))
    const { status, stdout, stderr } = await shoal('volume', 'recover', 'default/data-db-0', '--yes')
    equal(status, 0, stderr)
    match(stdout, /set aside, not deleted. If peer-3 is only cut off, its Pods may still be writing/)
    await until('it runs elsewhere', 'db-0', (pod) => isPodReady(pod) && pod.spec?.nodeName !== home)
    const successor = await until('its neighbour is replaced', 'db-1', (pod) => pod.spec?.nodeName === undefined)
    await cluster.local.setLink(home, true)
    // By uid: until it has caught up, the returning peer answers with the old Pod, which it last saw ready.
    await until(
      'its neighbour runs again',
      'db-1',
      (pod) => pod.metadata.uid === successor.metadata.uid && isPodReady(pod),
    )
    const last = count('db-0', 'beat')
    await writesOn('db-1')
    equal(count('db-0', 'beat'), last)
  })
})
