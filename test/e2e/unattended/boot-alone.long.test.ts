// A follower and a guest boot while the only machine that holds the state is off, and serve from what they have kept.
import { equal } from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { keptWriteDelayMs } from '../../../node/client/limits.ts'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { followerLabel, guestLabel } from '../../../node/objects/guest-nodes.ts'
import { isTied } from '../../../node/objects/pods/tie.ts'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const patienceMs = 120_000

/** A Pod with a volume, a Secret and a token. It adds the Secret to its page at each start, once DNS answers. */
const application = (name: string, nodeLabel: string, nodePort: number): string => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      nodeSelector: { ${nodeLabel}: 'true' }
      containers:
      - name: main
        image: busybox
        command:
        - sh
        - -ec
        - |
          test -s /var/run/secrets/kubernetes.io/serviceaccount/token
          until nslookup -type=a ${name}.default.svc.cluster.local; do sleep 1; done
          printf $WORD >> /data/index.html
          exec httpd -f -p 80 -h /data
        envFrom: [{ secretRef: { name: word } }]
        readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 10 }
        volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
  - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } } }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { type: NodePort, selector: { app: ${name} }, ports: [{ port: 80, nodePort: ${nodePort} }] }
`

describe('e2e / unattended / a boot without any holder', function () {
  this.timeout(600_000)
  let cluster: TestCluster

  before(async () => {
    process.env['SHOAL_HOLDERS'] = '1'
    cluster = await TestCluster.upIn(freshHome(), '--peers', '2', '--guests', '1')
  })
  after(async () => {
    delete process.env['SHOAL_HOLDERS']
    await cluster?.purge()
  })

  async function machineWith(label: string): Promise<string> {
    const { items } = await cluster.get<{ readonly items: readonly Node[] }>('nodes', '-l', label)
    equal(items.length, 1, label)
    return items[0]?.metadata.name ?? ''
  }

  const page = (machine: string, port: number): Promise<string> =>
    eventually(
      `port ${port} of ${machine}`,
      async () => {
        const { ok, body } = await cluster.local.fetch(cluster.address(machine), port, '/', 2_000)
        return ok ? body : undefined
      },
      patienceMs,
    )

  it('their Pods start with volume, Secret, token and DNS, behind their Services and Ingress', async () => {
    const [follower, guest] = await Promise.all([machineWith(followerLabel), machineWith(guestLabel)])
    await cluster.kubectl.ok(['create', 'secret', 'generic', 'word', '--from-literal=WORD=up'])
    await cluster.kubectl.ok(['create', 'ingress', 'follower', '--rule=/*=follower:80'])
    await cluster.apply(application('follower', followerLabel, 30_080))
    await cluster.apply(application('guest', guestLabel, 30_081))
    await eventually('both Pods', async () => (await cluster.readyPods('app')).filter(isTied).length === 2, patienceMs)
    // What a machine has just read is not on its disk yet.
    await sleep(3 * keptWriteDelayMs)

    await Promise.all(cluster.names.map((name) => cluster.local.killMachine(name)))
    await Promise.all([follower, guest].map((name) => cluster.local.startMachine(name)))
    equal(await page(guest, 30_081), 'upup')
    equal(await page(follower, 30_080), 'upup')
    equal(await page(follower, 80), 'upup')
  })
})
