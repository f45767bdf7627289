// A server shuts down in order and boots while the two machines that have the quorum are off. The stored state says
// that none of its Pods is ready, and nothing can be written: all that works here, works by what the server knows.
import { deepEqual, equal } from 'node:assert/strict'
import { daemonRestarts } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { Site, until } from '../../bench/parts/uptime/site.ts'
import { shutDown } from '../../support/clusters/shutting-down.ts'

const nodePort = 30_080

/** A Pod with a token on each machine. It is ready unless it has the file /sick. */
const echo = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: echo }
spec:
  selector: { matchLabels: { app: echo } }
  template:
    metadata: { labels: { app: echo } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: echo
        image: busybox
        command: [sh, -c, 'mkdir /www; echo here > /www/index.html; exec httpd -f -p 80 -h /www']
        readinessProbe: { exec: { command: [test, '!', -e, /sick] }, periodSeconds: 2, timeoutSeconds: 20 }
---
apiVersion: v1
kind: Service
metadata: { name: echo }
spec: { type: NodePort, selector: { app: echo }, ports: [{ port: 80, nodePort: ${nodePort} }] }
`

describe('e2e / sites / alone', () => {
  let site: Site

  before(async () => {
    site = await Site.open(oneHome)
    await site.cluster.apply(echo)
    await until('echo to be ready', async () => (await site.cluster.readyPods('app=echo')).length === 3)
  })
  after(() => site?.close())

  const ctr = (...args: readonly string[]) => site.cluster.inside(site.server, 'ctr', '-n', 'k8s.io', ...args)
  const echoes = async () =>
    (await site.cluster.local.fetch(site.cluster.address(site.server), nodePort, '/', 2_000)).ok

  /** The ids of the server's running containers, or sandboxes, of the Pods whose names begin so. */
  async function running(kind: 'container' | 'sandbox', prefix = ''): Promise<readonly string[]> {
    const filter = `labels."io.cri-containerd.kind"==${kind},labels."io.kubernetes.pod.name"~="^${prefix}"`
    const ids = (await ctr('containers', 'list', '-q', filter)).trim().split('\n')
    const tasks = (await ctr('tasks', 'list', '-q')).trim().split('\n')
    return ids.filter((id) => tasks.includes(id)).sort()
  }

  async function bootAlone(): Promise<void> {
    const { cluster, server, boxes } = site
    await shutDown(cluster, server)
    for (const name of [server, ...boxes]) await cluster.local.killMachine(name)
    await cluster.local.startMachine(server)
  }

  async function changeReadiness(): Promise<void> {
    const [id = ''] = await running('container', 'echo')
    await ctr('tasks', 'exec', '--exec-id', 'sick', id, 'touch', '/sick')
    await until('echo to leave its Service', async () => !(await echoes()))
    await ctr('tasks', 'exec', '--exec-id', 'well', id, 'rm', '/sick')
    await until('echo to serve again', echoes)
  }

  /** Kills it, and waits until the Pod runs another container. */
  async function crash(kind: 'container' | 'sandbox', prefix: string): Promise<void> {
    const [before] = await running('container', prefix)
    await ctr('tasks', 'kill', '--signal', 'SIGKILL', ...(await running(kind, prefix)))
    await until(`${prefix} to restart`, async () => (await running('container', prefix)).some((id) => id !== before))
  }

  /** Gives the stored addresses of the Pod to another owner, so that its next sandbox gets new ones. */
  async function takeAddresses(prefix: string): Promise<void> {
    const [sandbox = ''] = await running('sandbox', prefix)
    const script = 'files=$(grep -l "$1" "$0"/ipam/shoal/*) && for file in $files; do echo taken > "$file"; done'
    await site.cluster.must('sh', '-c', script, site.cluster.dataDirectory(site.server), sandbox)
  }

  it('serves, follows probes and crashes, restarts its daemon, and restarts nothing when the others return', async () => {
    const { cluster, server, boxes } = site
    let containers: readonly string[] = []
    const { unexpected, lostRows } = await site.measure(async () => {
      await site.downtime(bootAlone)
      await cluster.serves([server], nodePort, 60_000)
      await changeReadiness()
      await takeAddresses('db')
      await takeAddresses('web')
      await site.downtime(async () => {
        await Promise.all([crash('sandbox', 'db'), crash('sandbox', 'web'), crash('container', 'echo')])
      })
      await cluster.serves([server], nodePort, 60_000)
      containers = await running('container')

      const requests = cluster.requests(server, nodePort)
      await daemonRestarts.run(site, () => Promise.resolve())
      await cluster.serves([server], nodePort, 60_000, 300)
      deepEqual((await requests.stop()).failures, [])

      await Promise.all(boxes.map((name) => cluster.local.startMachine(name)))
    })
    deepEqual({ unexpected, lostRows }, { unexpected: [], lostRows: 0 })
    equal(containers.length, 3)
    deepEqual(await running('container'), containers)
  })
})
