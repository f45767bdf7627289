// Two of three machines are lost. The third has no majority, and still saves everything; a new cluster of one machine
// goes on from that, with the Secret, the Service's address and the counter's name. Then a namespace is deleted by
// mistake, and comes back.
import { equal, match } from 'node:assert/strict'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Kubectl } from '../../support/kubectl.ts'

const shop = `
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Secret
metadata: { name: door, namespace: shop }
stringData: { word: sesame }
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], envFrom: [{ secretRef: { name: door } }] }
`

describe('e2e / backup', function () {
  this.timeout(240_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-backups-'))
  const words = join(folder, 'words')
  let cluster: TestCluster | undefined
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
    rmSync(folder, { recursive: true })
  })

  const said = async (at: TestCluster): Promise<string> =>
    at.kubectl.ok(['exec', '-n', 'shop', 'deployment/web', '--', 'sh', '-c', 'echo $word'])
  const ready = (at: TestCluster): Promise<string> =>
    at.kubectl.ok(['rollout', 'status', '-n', 'shop', 'deployment/web', '--timeout=60s'])
  const address = (at: TestCluster): Promise<string> =>
    at.kubectl.ok(['get', '-n', 'shop', 'service/web', '-o', 'jsonpath={.spec.clusterIP}'])

  it('goes from a peer without a majority into a new cluster, and brings back a deleted namespace', async () => {
    writeFileSync(words, 'four words that nobody says')
    cluster = await TestCluster.up()
    await cluster.apply(shop)
    await ready(cluster)
    const before = await address(cluster)
    const [survivor = '', ...lost] = cluster.names
    for (const name of lost) await cluster.local.killMachine(name)
    const saved = await cluster.shoal(
      'backup',
      join(folder, 'home.backup'),
      '--keys',
      '--passphrase-file',
      words,
      '--data-dir',
      cluster.dataDirectory(survivor),
    )
    equal(saved.status, 0, saved.stderr)
    copyFileSync(cluster.kubeconfig, join(folder, 'kubeconfig'))
    await cluster.purge()

    cluster = await TestCluster.up('--peers', '1')
    const startMs = performance.now()
    const restored = await cluster.shoal('restore', join(folder, 'home.backup'), '--keys', '--passphrase-file', words)
    equal(restored.status, 0, restored.stderr + restored.stdout)
    match(restored.stdout, /made by another cluster/)
    await ready(cluster)
    report('restored until the Pod runs', startMs)
    equal((await said(cluster)).trim(), 'sesame')
    equal(await address(cluster), before)
    // The kubeconfig of the cluster that is gone, at the new one's address.
    const server = await cluster.kubectl.ok(['config', 'view', '-o', 'jsonpath={.clusters[0].cluster.server}'])
    const then = new Kubectl(join(folder, 'kubeconfig'), folder)
    await eventually(
      'the kubeconfig of before to open the new cluster',
      async () =>
        (await then.run(['get', 'pods', '-n', 'shop', '--server', server, '--request-timeout=5s'])).status === 0,
      30_000,
    )

    equal((await cluster.shoal('backup', folder)).status, 0)
    await cluster.kubectl.ok(['delete', 'namespace', 'shop', '--timeout=60s'])
    const again = await eventually(
      'the namespace to come back',
      async () => {
        const { status, stdout } = (await cluster?.shoal('restore', folder, '--namespace', 'shop')) ?? {
          status: 1,
          stdout: '',
        }
        return status === 0 ? stdout : undefined
      },
      30_000,
    )
    match(again, /0 were set back/)
    await ready(cluster)
    equal((await said(cluster)).trim(), 'sesame')
  })
})
