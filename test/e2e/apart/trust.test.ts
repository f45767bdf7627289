// Trust that is given and taken on real machines, while Pods run on: what a machine has on its disk and what it does
// for people as a guest, as a full peer, and as a guest again.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { PeerStatus } from '../../../node/base/control.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const full = 'peer-1'
const guest = 'peer-2'
/** In an object that no Pod of the guest uses. */
const word = 'zqxjkvbwp'

const objects = `
apiVersion: v1
kind: ConfigMap
metadata: { name: elsewhere }
data: { word: ${word} }
---
apiVersion: v1
kind: Secret
metadata: { name: own }
stringData: { word: of-the-guest }
---
apiVersion: v1
kind: Pod
metadata: { name: own, labels: { app: own } }
spec:
  nodeName: ${guest}
  terminationGracePeriodSeconds: 0
  containers:
  - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], envFrom: [{ secretRef: { name: own } }] }
`

describe('e2e / trust', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let uid: string | undefined

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up('--peers', '1', '--guests', '1')
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  const roleOf = async (name: string): Promise<PeerStatus['role'] | undefined> =>
    (await cluster.local.status(full)).peers.find((peer) => peer.name === name)?.role
  const hasWord = async (name: string): Promise<boolean> =>
    (await cluster.inside(name, 'sh', '-c', `grep -rla ${word} /var/lib/shoal || true`)) !== ''
  const runsOn = async (): Promise<void> => {
    const pod = await cluster.get<Pod>('pod', 'own')
    deepEqual(
      [pod.metadata.uid, pod.status?.phase, pod.status?.containerStatuses?.[0]?.restartCount],
      [uid, 'Running', 0],
    )
  }

  it('runs Pods, with what they use and nothing else on its disk', async () => {
    equal(await roleOf(guest), 'guest')
    equal(
      (await cluster.kubectl.ok(['get', 'nodes', '-l', 'shoal.dev/guest=true', '-o', 'name'])).trim(),
      `node/${guest}`,
    )
    await cluster.apply(objects)
    const [pod] = await eventually(
      'the Pod',
      async () => {
        const ready = await cluster.readyPods('app=own')
        return ready.length === 1 ? ready : undefined
      },
      60_000,
    )
    uid = pod?.metadata.uid
    equal((await cluster.kubectl.ok(['exec', 'own', '--', 'sh', '-c', 'echo $word'])).trim(), 'of-the-guest')
    deepEqual([await hasWord(full), await hasWord(guest)], [true, false])
  })

  it('leads kubectl on, and sends who wants more to a full peer', async () => {
    const { stdout } = await cluster.shoal(
      'kubeconfig',
      '--server',
      `https://${cluster.address(guest)}:6443`,
      '--data-dir',
      cluster.dataDirectory(full),
    )
    const through = cluster.file('kubeconfig-through-guest', stdout, 0o600)
    const read = await cluster.kubectlOn(full, [
      '--kubeconfig',
      through,
      'get',
      'configmap',
      'elsewhere',
      '-o',
      'jsonpath={.data.word}',
    ])
    equal(read.stdout, word, read.stderr)
    const refused = await cluster.shoal('token', 'create', '--data-dir', cluster.dataDirectory(guest))
    equal(refused.status, 1)
    match(refused.stderr, /peer-2 is a guest.*peer-1/)
  })

  it('is trusted while its Pods run, and a guest again without what it had', async () => {
    const startMs = performance.now()
    const trusted = await cluster.shoal('peer', 'trust', guest)
    equal(trusted.status, 0, trusted.stderr)
    await eventually('the state on its disk', () => hasWord(guest), 60_000)
    await cluster.member(guest)
    report('a full peer', startMs)
    equal(['leader', 'voter', 'learner', 'mirror'].includes(String(await roleOf(guest))), true)
    await runsOn()
    const revoked = await cluster.shoal('peer', 'trust', guest, '--revoke')
    equal(revoked.status, 0, revoked.stderr)
    match(revoked.stdout, /shoal keys rotate/)
    await eventually('a clean disk', async () => !(await hasWord(guest)), 60_000)
    await cluster.member(guest)
    equal(await roleOf(guest), 'guest')
    await runsOn()
  })
})
