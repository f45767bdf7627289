// The only voter of three machines is lost for good, and with it the keys that the cluster signs by. A mirror goes on alone and has
// new ones made: certificates of before and kubeconfigs of after are good, Pods that start get tokens, and a new machine may be invited.
import { equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CommandResult, report, TestCluster } from '../../support/clusters/cluster.ts'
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
    await eventually('the loss to be noticed', async () => (await cluster.shoal('recover', ...at)).stdout.includes('would continue alone'), 60_000)
    const refused = await cluster.shoal('recover', '--alone', '--yes', ...at)
    equal(refused.status, 1)
    match(refused.stderr, /no surviving node can decrypt its signing keys/)
    const recovered = await cluster.shoal('recover', '--alone', '--new-keys', '--yes', ...at)
    equal(recovered.status, 0, recovered.stderr)
    match(recovered.stdout, /has new keys/)
    report('recovered with new keys', startMs)
    for (const peer of [name, other]) await cluster.member(peer)
    const write = (): Promise<CommandResult> => cluster.kubectlOn(name, ['annotate', '--overwrite', 'configmap', 'before', 'written=after', '--request-timeout=5s'])
    await eventually('a certificate of the new authority', async () => (await write()).stderr.includes('signed by unknown authority'), 40_000)
    const made = await cluster.shoal('kubeconfig', '--server', `https://${cluster.address(name)}:6443`, ...at)
    equal(made.status, 0, made.stderr)
    const authority = /certificate-authority-data\W+[\w+/=]+/
    const before = readFileSync(join(cluster.home, `kubeconfig-${name}`), 'utf8')
    cluster.file(`kubeconfig-${name}`, before.replace(authority, authority.exec(made.stdout)?.[0] ?? ''))
    await eventually('a write by the certificate of before', async () => (await write()).status === 0, 40_000)
    cluster.file(`kubeconfig-${name}`, made.stdout)
    equal((await cluster.kubectlOn(name, ['apply', '-f', '-'], pod)).status, 0)
    const ready = await cluster.kubectlOn(name, ['wait', '--for=condition=Ready', 'pod/later', '--timeout=60s'])
    equal(ready.status, 0, ready.stderr)
    equal((await cluster.shoal('token', 'create', ...at)).status, 0)
  })
})
