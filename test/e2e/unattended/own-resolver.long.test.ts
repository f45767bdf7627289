// The only resolver of a node is a Pod of its cluster: dnsmasq, which Pi-hole is built on. Its outage is reported.
import { equal, match, rejects } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { cpSync, existsSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage, busyboxRecipe, type ImageRecipe } from '../../../node/cli/machines/images.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { type Sink, startSink } from '../../support/notify/sink.ts'

const dnsmasq = '/usr/sbin/dnsmasq'
const recipe: ImageRecipe = {
  ...busyboxRecipe,
  name: 'docker.io/library/dnsmasq:latest',
  finish: (root) => {
    busyboxRecipe.finish(root)
    const libraries = execFileSync('ldd', [dnsmasq], { encoding: 'utf8' }).match(/\/\S+/g) ?? []
    for (const file of [dnsmasq, ...libraries]) cpSync(realpathSync(file), join(root, file))
  },
}

const resolver = (...options: readonly string[]): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: pihole }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: pihole } }
  template:
    metadata: { labels: { app: pihole } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - name: main
        image: dnsmasq
        imagePullPolicy: Never
        command: ${JSON.stringify([dnsmasq, '--no-daemon', '--no-resolv', '--local=/test/', ...options])}
        ports: [{ containerPort: 53, hostPort: 53, protocol: UDP }]
`

describe("e2e / the cluster's own resolver", function () {
  this.timeout(900_000)
  let cluster: TestCluster
  let sink: Sink
  let mailServer: ChildProcess
  let mails = ''

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stdout + stderr)
    return stdout
  }
  const resolve = (): Promise<string> => cluster.inside('peer-1', 'getent', 'hosts', 'hook.test')

  /** On port 2525 of the node's loopback. */
  async function startMailServer(): Promise<void> {
    const request = 'req -x509 -newkey ed25519 -nodes -keyout tls.key -subj /CN=mail -out tls.crt'
    execFileSync('openssl', request.split(' '), { cwd: cluster.home, stdio: 'ignore' })
    const machine = String((await cluster.local.pids()).get('peer-1')?.machinePid)
    const script = join(import.meta.dirname, '../../support/notify/mail-server.py')
    mailServer = spawn('nsenter', ['-t', machine, '-n', '/usr/bin/python3', script, cluster.home, '2525'])
    mailServer.stdout?.on('data', (chunk) => (mails += String(chunk)))
    await eventually('the mail server', () => mails.includes('listening'), 120_000)
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    sink = await startSink(cluster)
    await startMailServer()
    const archive = join(cluster.home, 'dnsmasq.tar')
    await buildImage(recipe, archive, join(cluster.home, 'images/debian'))
    await shoal('image', 'load', archive)
    const { hostname, port } = new URL(sink.url)
    await cluster.apply(resolver(`--address=/hook.test/${hostname}`, '--address=/mail.test/127.0.0.1'))
    const own = `echo nameserver ${cluster.address('peer-1')} > /run/resolv.conf`
    await cluster.inside('peer-1', 'sh', '-c', `${own} && mount --bind /run/resolv.conf /etc/resolv.conf`)
    await eventually('the resolver', () => resolve().catch(() => undefined), 180_000)
    await shoal('notify', 'add', `http://hook.test:${port}/`)
    await shoal('notify', 'add', `http://hook.test:${port}/topic`, '--type', 'ntfy')
    await shoal('notify', 'add', `http://hook.test:${port}/`, '--type', 'ping')
    await shoal('notify', 'add', 'smtp://mail.test:2525', '--to', 'me@example.test')
  })
  after(async () => {
    sink?.[Symbol.dispose]()
    mailServer?.kill()
    await cluster?.purge()
  })

  it('reports that it crashes, by webhook and by mail, although the daemon restarts meanwhile', async () => {
    const file = join(cluster.dataDirectory('peer-1'), 'receiver-addresses.json')
    const hasBoth = (): boolean => existsSync(file) && readFileSync(file, 'utf8').match(/\w+\.test/g)?.length === 2
    await eventually('the addresses', hasBoth, 120_000)
    await cluster.apply(resolver('--no-such-option'))
    await eventually(
      'the outage',
      () =>
        resolve().then(
          () => false,
          () => true,
        ),
      120_000,
    )
    await cluster.whileDown('peer-1', () => undefined)
    const pings = sink.pingsMs.length

    const found = await eventually('a message', () => sink.messages.find(({ status }) => status === 'problem'), 480_000)
    match(found.text, /Deployment default\/pihole/)
    await eventually('a mail', () => mails.includes('Deployment default/pihole'), 60_000)
    await eventually('a ping', () => sink.pingsMs.length > pings, 90_000)
    await rejects(resolve())
  })

  it('reaches every receiver while queries get no reply', async () => {
    const drop = 'table ip silence { chain out { type filter hook output priority -300; udp dport 53 drop; }; }'
    await cluster.inside('peer-1', 'nft', drop)
    equal((await shoal('notify', 'test')).match(/sent by peer-1/g)?.length, 4)
  })
})
