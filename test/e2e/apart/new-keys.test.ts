// The only voter of three machines is lost for good, and with it the keys that the cluster signs by. A mirror goes on alone and has
// new ones made: kubeconfigs of before and of after are good, Pods that start get tokens, and a new machine may be invited.
import { equal, match } from 'node:assert/strict'
import { report, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const pod = `
apiVersion: v1
kind: Pod
metadata: { name: later }
spec:
  tolerations: [{ operator: Exists }]
  containers:
  - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"] }
`

describe('e2e / new keys', function () {
  this.timeout(180_000)
  let cluster: TestCluster

  before(async function () {
    this.timeout(240_000)
    cluster = await TestCluster.up('--voters', '1')
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  it('take the place of those that are lost, and what was signed before stays good', async () => {
    const { leader } = await cluster.local.status()
    const [name = '', other = ''] = cluster.others(leader)
    // Makes a kubeconfig of before.
    equal((await cluster.kubectlOn(name, ['create', 'configmap', 'before'])).status, 0)
    await cluster.local.killMachine(leader)
    const startMs = performance.now()
    const at = ['--data-dir', cluster.dataDirectory(name)]
    await eventually('the loss to be noticed', async () => (await cluster.shoal('recover', ...at)).stdout.includes('would go on alone'), 60_000)
    const refused = await cluster.shoal('recover', '--alone', '--yes', ...at)
    equal(refused.status, 1)
    match(refused.stderr, /no survivor can open the keys/)
    const recovered = await cluster.shoal('recover', '--alone', '--new-keys', '--yes', ...at)
    equal(recovered.status, 0, recovered.stderr)
    match(recovered.stdout, /signs by new keys/)
    report('recovered with new keys', startMs)
    for (const peer of [name, other]) await cluster.member(peer)
    await eventually('a write by the kubeconfig of before', async () => (await cluster.kubectlOn(name, ['annotate', '--overwrite', 'configmap', 'before', 'written=after', '--request-timeout=5s'])).status === 0, 40_000)
    const made = await cluster.shoal('kubeconfig', '--server', `https://${cluster.address(name)}:6443`, ...at)
    equal(made.status, 0, made.stderr)
    cluster.file(`kubeconfig-${name}`, made.stdout)
    equal((await cluster.kubectlOn(name, ['apply', '-f', '-'], pod)).status, 0)
    const ready = await cluster.kubectlOn(name, ['wait', '--for=condition=Ready', 'pod/later', '--timeout=60s'])
    equal(ready.status, 0, ready.stderr)
    equal((await cluster.shoal('token', 'create', ...at)).status, 0)
  })
})
