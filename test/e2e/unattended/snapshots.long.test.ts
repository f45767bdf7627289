// Nodes whose disks are restored from a snapshot, while visitors use a site: a rollback mends itself, and a fork is
// shown on both sides until one command chooses.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import { type CommandResult, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { type Sink, startSink } from '../../support/notify/sink.ts'

const patienceMs = 120_000
const port = 30080

const site = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'mkdir /www; echo hello > /www/index.html; exec httpd -f -p 80 -h /www']
        # A node that has just booted may serve through others until its own Pod is ready, which must listen by then.
        readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 5 }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: ${port} }] }
`

const writerOn = (node: string): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: orders }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  nodeSelector: { kubernetes.io/hostname: ${node} }
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, 'echo precious > /data/order; sleep 100000']
    volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: orders } }]
`

describe('e2e / unattended / snapshots', function () {
  this.timeout(420_000)
  let cluster: TestCluster
  let sink: Sink
  afterEach(async () => {
    sink?.[Symbol.dispose]()
    await cluster?.purge()
  })

  /** `shoal why` speaks to the API, the other commands to the node's socket. */
  function shoalOn(name: string, ...args: string[]): Promise<CommandResult> {
    if (args[0] === 'why') return cluster.shoal(...args, '--server', `https://${cluster.address(name)}:6443`)
    return cluster.shoal(...args, '--data-dir', cluster.dataDirectory(name))
  }
  async function says(name: string, args: string[], wanted: RegExp): Promise<string> {
    let said = ''
    const ask = async (): Promise<boolean> => {
      const { stdout, stderr } = await shoalOn(name, ...args)
      said = stdout + stderr
      return wanted.test(stdout)
    }
    await eventually(`an answer like ${wanted}`, ask, patienceMs).catch((cause: unknown) => {
      throw new Error(`shoal ${args.join(' ')} on ${name} said:\n${said}`, { cause })
    })
    return said
  }
  const notified = (wanted: RegExp): Promise<boolean> =>
    eventually(`a message like ${wanted}`, () => sink.messages.some(({ text }) => wanted.test(text)), patienceMs)
  const kubectlOn = (name: string, args: string[], input?: string): Promise<CommandResult> =>
    eventually(
      `kubectl ${args.join(' ')} on ${name}`,
      async () => {
        const result = await cluster.kubectlOn(name, args, input)
        return result.status === 0 ? result : undefined
      },
      patienceMs,
    )
  const write = (through: string, name: string): Promise<CommandResult> =>
    kubectlOn(through, ['apply', '-f', '-'], `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}`)
  async function writtenOn(name: string): Promise<readonly string[]> {
    const { stdout } = await kubectlOn(name, ['get', 'configmaps', '-o', 'jsonpath={.items[*].metadata.name}'])
    return stdout.split(' ').filter((one) => one !== 'kube-root-ca.crt')
  }

  async function switchOff(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => cluster.local.killMachine(name)))
  }
  async function switchOn(...names: string[]): Promise<void> {
    for (const name of names) equal((await cluster.shoal('machine', 'start', name)).status, 0)
    for (const name of names) await cluster.member(name)
  }

  async function upWithSite(peers: number): Promise<void> {
    cluster = await TestCluster.up('--peers', String(peers))
    sink = await startSink(cluster)
    equal((await cluster.shoal('notify', 'add', sink.url)).status, 0)
    await cluster.apply(site)
    await cluster.kubectl.ok(['rollout', 'status', 'daemonset/web', '--timeout=90s'])
    for (const name of cluster.names) await write(name, 'common')
  }

  /** Copies a node's disk. Answers how to restore it, once the machine is off. */
  async function snapshot(name: string): Promise<() => Promise<void>> {
    const [disk, copy] = [cluster.dataDirectory(name), join(cluster.home, `snapshot-${name}`)]
    await switchOff(name)
    await cluster.must('cp', '-a', disk, copy)
    await switchOn(name)
    return async () => {
      await cluster.must('rm', '-rf', disk)
      await cluster.must('cp', '-a', copy, disk)
    }
  }

  /** Runs `work` while visitors come through these nodes, and asserts that each got the page. */
  async function visited(names: readonly string[], work: () => Promise<void>): Promise<void> {
    await cluster.serves(names, port, patienceMs)
    const visitors = names.map((name) => cluster.requests(name, port))
    await work()
    for (const { good, failures } of await Promise.all(visitors.map(({ stop }) => stop()))) {
      deepEqual(failures, [])
      ok(good > 0)
    }
  }

  async function showsFork(name: string, ...differences: RegExp[]): Promise<void> {
    await says(name, ['status'], /history has forked/)
    const doctor = await shoalOn(name, 'doctor')
    equal(doctor.status, 1)
    match(doctor.stdout, /history has forked.*shoal recover --keep/)
    const why = await says(name, ['why'], /To keep /)
    for (const difference of differences) match(why, difference)
    doesNotMatch(why, /Nothing is in trouble|lost for good|hunter2/)
  }

  async function keep(node: string, through: string): Promise<string> {
    const { status, stdout, stderr } = await shoalOn(through, 'recover', '--keep', node, '--yes')
    equal(status, 0, stderr)
    for (const name of cluster.names) await write(name, 'after')
    doesNotMatch((await shoalOn(through, 'status')).stdout, /forked/)
    return stdout
  }

  it('one of three is set back: it catches up, and all say what happened', async () => {
    await upWithSite(3)
    const restore = await snapshot('peer-3')
    await write('peer-3', 'later')
    await says('peer-1', ['doctor'], /nothing is wrong/)
    await switchOff('peer-3')
    await restore()
    await switchOn('peer-3')
    await visited(cluster.names, async () => {
      for (const verb of ['status', 'doctor', 'why'])
        await says('peer-1', [verb], /peer-3 was set back .* It has caught up .* Volumes on that disk went back too/)
      await write('peer-3', 'after')
      await notified(/peer-3 was set back/)
      await says('peer-2', ['why', '--since', '1h'], /peer-3 was set back/)
      equal((await shoalOn('peer-1', 'doctor')).status, 0)
      const { status, stderr } = await shoalOn('peer-2', 'recover', '--bump-revision', '--yes')
      equal(status, 0, stderr)
    })
    deepEqual(await writtenOn('peer-1'), ['after', 'common', 'later'])
    ok((await cluster.local.status()).revision > 2 ** 32)
  })

  it('the server of two is set back and goes on alone: the other side is kept, and no volume is lost', async () => {
    await upWithSite(2)
    const restore = await snapshot('peer-1')
    await says('peer-1', ['status'], /leader peer-1[^]*peer-2 .*learner/)
    await write('peer-2', 'lost')
    await kubectlOn('peer-2', ['create', 'secret', 'generic', 'db', '--from-literal=password=hunter2'])
    await switchOff('peer-1', 'peer-2')
    await restore()
    await switchOn('peer-1')
    await kubectlOn('peer-1', ['apply', '-f', '-'], writerOn('peer-1'))
    await kubectlOn('peer-1', ['wait', '--for=condition=Ready', 'pod/writer'])
    const { stdout } = await kubectlOn('peer-1', ['get', 'pvc', 'orders', '-o', 'json'])
    const { spec }: PersistentVolumeClaim = JSON.parse(stdout)
    await switchOn('peer-2')
    await visited(cluster.names, async () => {
      for (const name of cluster.names)
        await showsFork(name, /Only on peer-1 [^]*default\/orders[^]*Only on peer-2 [^]*default\/lost[^]*default\/db/)
      await notified(/history has forked/)
      match((await shoalOn('peer-1', 'peer', 'remove', 'peer-2', '--force')).stderr, /SHOAL_HISTORY_FORKED/)
      match((await shoalOn('peer-2', 'recover', '--alone', '--yes')).stderr, /SHOAL_HISTORY_FORKED/)
      match(await keep('peer-2', 'peer-1'), /data of these volumes stays .*default\/orders/)
    })
    deepEqual(await writtenOn('peer-1'), ['after', 'common', 'lost'])
    const disk = cluster.dataDirectory('peer-1')
    equal(readFileSync(join(disk, 'volumes', spec?.volumeName ?? '', 'order'), 'utf8'), 'precious\n')
    ok(existsSync(join(disk, 'state')))
  })

  it('a voter is set back while another lags: the third keeps its writes until the majority is chosen', async () => {
    await upWithSite(3)
    const restore = await snapshot('peer-3')
    await switchOff('peer-2')
    await write('peer-1', 'lost')
    // A write is stored as committed only with the next one. Until then a restarted node keeps it, but cannot serve it.
    await kubectlOn('peer-1', ['label', 'configmap', 'lost', 'written=twice'])
    await switchOff('peer-1', 'peer-3')
    await restore()
    await switchOn('peer-2', 'peer-3')
    await write('peer-2', 'new')
    await switchOn('peer-1')
    await visited(cluster.names, async () => {
      for (const name of ['peer-1', 'peer-3'])
        await showsFork(name, /Only on peer-2, peer-3 [^]*default\/new[^]*Only on peer-1 [^]*default\/lost/)
      deepEqual(await writtenOn('peer-1'), ['common', 'lost'])
      await keep('peer-3', 'peer-1')
    })
    deepEqual(await writtenOn('peer-1'), ['after', 'common', 'new'])
  })

  it('the third is chosen: it has the write that it acknowledged just before its power cut', async () => {
    await upWithSite(3)
    const restore = await snapshot('peer-3')
    await switchOff('peer-2')
    await write('peer-1', 'last')
    await switchOff('peer-1', 'peer-3')
    await restore()
    await switchOn('peer-2', 'peer-3')
    await write('peer-2', 'new')
    await switchOn('peer-1')
    await showsFork('peer-1', /Only on peer-1 [^]*default\/last/)
    await keep('peer-1', 'peer-1')
    for (const name of cluster.names) deepEqual(await writtenOn(name), ['after', 'common', 'last'])
  })
})
