// Three installed machines whose systems all ask for a reboot take turns, under a client that counts what fails. Each
// machine has a /run of its own, and a systemctl that only notes a reboot; the test then does what systemd would: runs
// the unit's script, ends the machine, starts it.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Node, Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import { isPodActive, isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { isNodeReady } from '../../../node/objects/pods/shutdown.ts'
import { rebootTaint } from '../../../node/upgrade/reboots/conductor.ts'
import type { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { installedMachines } from '../../support/clusters/installed-machines.ts'
import { shutDown } from '../../support/clusters/shutting-down.ts'

const patienceMs = 300_000
const replicas = 4

/**
 * Every machine has a Pod, and one has two. A new Pod is ready only after some seconds, so a broken budget stays broken
 * until it is seen.
 */
const site = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      topologySpreadConstraints:
      - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor, labelSelector: { matchLabels: { app: web } } }
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'trap "exit 0" TERM; mkdir -p /www; echo here > /www/index.html; httpd -f -p 80 -h /www & wait']
        readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 5, periodSeconds: 2, timeoutSeconds: 10 }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80 }] }
`

const budget = (minAvailable: number): string => `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: ${minAvailable}, selector: { matchLabels: { app: web } } }
`

/** Does one thing again and again through each machine in turn, as a client does that knows which of them are up. */
class Client {
  readonly failures: string[] = []
  count = 0
  readonly #names: Set<string>
  readonly #running: Promise<void>
  #step: Promise<unknown> = Promise.resolve()

  /** `ask` answers what went wrong, if anything. */
  constructor(
    names: readonly string[],
    pauseMs: number,
    ask: (name: string, count: number) => Promise<string | undefined>,
  ) {
    this.#names = new Set(names)
    this.#running = this.#run(pauseMs, ask)
  }

  async #run(pauseMs: number, ask: (name: string, count: number) => Promise<string | undefined>): Promise<void> {
    for (; this.#names.size > 0; this.count++) {
      const name = [...this.#names][this.count % this.#names.size] ?? ''
      const step = ask(name, this.count)
      this.#step = step
      const failure = await step
      if (failure !== undefined) this.failures.push(`${new Date().toISOString()} through ${name}: ${failure}`)
      await sleep(pauseMs)
    }
  }

  use(name: string): void {
    this.#names.add(name)
  }

  async avoid(name: string): Promise<void> {
    this.#names.delete(name)
    await this.#step
  }

  stop(): Promise<void> {
    this.#names.clear()
    return this.#running
  }
}

describe('e2e / unattended / turns to reboot', function () {
  this.timeout(1_200_000)
  let cluster: TestCluster
  let port: number
  let clients: readonly Client[] = []

  before(async () => {
    process.env['SHOAL_REBOOT_WHEN_REQUIRED'] = 'true'
    cluster = await installedMachines()
    for (const { pid } of (await cluster.local.pids()).values()) {
      const path =
        readFileSync(`/proc/${pid}/environ`, 'utf8')
          .split('\0')
          .find((variable) => variable.startsWith('PATH=')) ?? ''
      const found = await cluster.must('env', path, '/bin/sh', '-c', 'command -v systemctl')
      ok(found.startsWith(cluster.home), `a daemon would call ${found}`)
    }
    await cluster.apply(`${site}---${budget(replicas)}`)
    await eventually('the Pods', async () => (await cluster.readyPods('app=web')).length === replicas, patienceMs)
    port = (await cluster.get<Service>('service', 'web')).spec?.ports?.[0]?.nodePort ?? 0
    await cluster.serves(cluster.names, port, patienceMs)
    // The first use writes a kubeconfig, which two clients must not do at once.
    for (const name of cluster.names) await cluster.kubectlOn(name, ['version'])
    await Promise.all(cluster.names.map((name) => cluster.inside(name, 'touch', '/run/reboot-required')))
  })
  after(async () => {
    delete process.env['SHOAL_REBOOT_WHEN_REQUIRED']
    await Promise.all(clients.map((client) => client.stop()))
    await cluster?.purge()
  })

  /** A machine's name for each time that its daemon has called `systemctl reboot`. */
  const rebootsAsked = (): readonly string[] =>
    cluster.names.flatMap((name) => {
      const file = join(cluster.local.machine(name).log, 'reboots')
      return existsSync(file)
        ? readFileSync(file, 'utf8')
            .trim()
            .split('\n')
            .map(() => name)
        : []
    })
  const notes = async (): Promise<readonly string[]> =>
    (await cluster.local.status()).peers.flatMap(({ reboot }) => reboot ?? [])
  const taints = async (): Promise<readonly string[]> =>
    (await cluster.get<{ readonly items: readonly Node[] }>('nodes')).items
      .flatMap(({ spec }) => spec?.taints ?? [])
      .map(({ key }) => key)

  async function request(name: string): Promise<string | undefined> {
    const answer = await cluster.local.fetch(cluster.address(name), port, '/', 10_000)
    return answer.ok ? undefined : answer.body
  }

  async function write(name: string, count: number): Promise<string | undefined> {
    const { status, stderr } = await cluster.kubectlOn(name, ['create', 'configmap', `written-${count}`])
    return status === 0 ? undefined : stderr
  }

  async function checkBudget(name: string): Promise<string | undefined> {
    const { status, stdout, stderr } = await cluster.kubectlOn(name, ['get', 'pods', '-l', 'app=web', '-o', 'json'])
    if (status !== 0) return stderr
    const { items }: { readonly items: readonly Pod[] } = JSON.parse(stdout)
    const serving = items.filter((pod) => isPodActive(pod) && isPodReady(pod)).length
    return serving >= replicas - 1 ? undefined : `only ${serving} Pods serve`
  }

  /** The machine stays off until the others have missed it. */
  async function reboot(name: string): Promise<void> {
    const [other = ''] = cluster.others(name)
    const node = async (): Promise<Node> =>
      JSON.parse((await cluster.kubectlOn(other, ['get', 'node', name, '-o', 'json'])).stdout)
    ok((await node()).spec?.taints?.some(({ key }) => key === rebootTaint.key))
    await shutDown(cluster, name)
    await Promise.all(clients.map((client) => client.avoid(name)))
    await cluster.local.killMachine(name)
    await eventually(
      `the others to miss ${name}`,
      async () => (await cluster.local.status(other)).peers.some((peer) => peer.name === name && peer.state === 'dead'),
      patienceMs,
    )
    await cluster.local.startMachine(name)
    await eventually(`${name} to be Ready`, async () => isNodeReady(await node()), patienceMs)
    await cluster.serves([name], port, patienceMs)
    for (const client of clients) client.use(name)
  }

  it('nobody reboots while a budget allows nothing, and status says so', async () => {
    const waiting = 'it waits to reboot: the disruption budget default/web lets none of its Pods go'
    await eventually(
      'all to wait',
      async () => (await notes()).filter((note) => note === waiting).length === 3,
      patienceMs,
    )
    const { stdout } = await cluster.shoal('status')
    for (const name of cluster.names) match(stdout, new RegExp(`${name}: ${waiting}`))
    deepEqual([rebootsAsked(), await taints(), (await cluster.readyPods('app=web')).length], [[], [], replicas])
  })

  it('once it allows one Pod, each reboots once and alone, the leader last, and nothing fails', async () => {
    clients = [
      new Client(cluster.names, 50, request),
      new Client(cluster.names, 500, write),
      new Client(cluster.names, 1_000, checkBudget),
    ]
    await cluster.apply(budget(replicas - 1))
    const done: string[] = []
    while (done.length < cluster.names.length) {
      const name = await eventually(
        'the next reboot',
        () => rebootsAsked().find((each) => !done.includes(each)),
        patienceMs,
      )
      done.push(name)
      const { leader, peers } = await cluster.local.status(name)
      const waiting = peers.filter((peer) => !done.includes(peer.name))
      for (const peer of waiting) match(peer.reboot ?? '', /^it waits to reboot: /)
      ok(leader !== name || waiting.length === 0, `the leader ${name} reboots before others`)
      await reboot(name)
      deepEqual(rebootsAsked(), done.toSorted(), `nobody else reboots until ${name} is back`)
    }
    await eventually('the last turn to end', async () => (await notes()).length === 0, patienceMs)
    await Promise.all(clients.map((client) => client.stop()))
    deepEqual(
      clients.flatMap(({ failures }) => failures),
      [],
    )
    ok(clients.every(({ count }) => count > cluster.names.length))
    deepEqual([rebootsAsked(), await taints(), cluster.crashes()], [cluster.names, [], []])
    equal((await cluster.readyPods('app=web')).length, replicas)
  })
})
