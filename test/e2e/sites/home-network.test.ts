// What a home server's projects need beyond the comparison with Docker: several nodes, second deployments, failures.
import { deepEqual, doesNotMatch, equal, match, notEqual, ok } from 'node:assert/strict'
import { join } from 'node:path'
import { networkSettingsAnnotation } from '../../../node/deploy/convert/docker/network-settings.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { serving, shell } from '../../support/docker/case.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder, writeFiles } from '../../support/projects/folders.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
const waitMs = 120_000

/** Answers each query for an IPv4 address with 192.0.2.77, and any other datagram with itself. */
const udpServer = (port: number): string => `const socket = require('node:dgram').createSocket('udp4')
socket.on('message', (query, from) => {
  const end = query.indexOf(0, 12) + 5
  const isDns = from.size < 512 && query[2] === 1
  const head = Buffer.from(query.subarray(0, end))
  if (isDns) Buffer.from('81800001000100000000', 'hex').copy(head, 2)
  const record = Buffer.from('c00c000100010000003c0004c000024d', 'hex')
  socket.send(isDns ? Buffer.concat([head, record]) : query, from.port, from.address)
})
socket.bind(${port})`

describe('e2e / sites / home network', function () {
  this.timeout(600_000)
  const folder = projectFolder({})
  const servers: number[] = []
  let cluster: TestCluster

  async function shoal(line: string, status = 0): Promise<string> {
    const environment = { ...process.env, SHOAL_HOME: join(folder, '../home'), KUBECONFIG: cluster.kubeconfig }
    const result = await run('env', ['-C', folder, launcher, ...line.split(' ')], environment, undefined, 400_000)
    equal(result.status, status, result.stderr + result.stdout)
    return result.stderr + result.stdout
  }

  /** Deploys a project whose one service runs on the first node. */
  function deploy(project: string, settings: object, status = 0): Promise<string> {
    const placement = { constraints: ['node.hostname==peer-1'] }
    const app = { image: 'busybox', stop_grace_period: '1s', deploy: { placement }, ...serving('app'), ...settings }
    writeFiles(folder, JSON.stringify({ services: { app } }))
    return shoal(`deploy -p ${project} --yes`, status)
  }

  async function podOf(project: string): Promise<Pod | undefined> {
    const { items } = await cluster.get<{ items: Pod[] }>('pods', '-n', project)
    return items.find(({ metadata }) => metadata.deletionTimestamp === undefined)
  }

  const inApp = (project: string, script: string): Promise<string> =>
    cluster.kubectl.ok(['-n', project, 'exec', 'deployment/app', '--', 'sh', '-c', script])
  const onNode = async (name: string, script: string): Promise<string> =>
    (await cluster.inside(name, 'bash', '-c', script)).trim()
  const visit = (name: string, address: string): Promise<string> =>
    onNode(name, `curl -s --noproxy '*' -m 5 http://${address}/ || echo closed`)

  /** The processes of the first node that have this title or argument. */
  const processes = async (word: string): Promise<readonly string[]> =>
    (await onNode('peer-1', `grep -lsaE '^(sleep.)?${word}' /proc/[0-9]*/cmdline | cut -d/ -f3`)).split('\n')

  /** Runs a Node program on the first node, or in the network of the container that has run `sleep MARK`. */
  async function startServer(program: string, mark?: number): Promise<void> {
    const file = cluster.file(`server-${servers.length}.cjs`, program)
    const [pid] = mark === undefined ? [] : await processes(String(mark))
    const enter = pid === undefined ? '' : `nsenter -t ${pid} -n`
    servers.push(
      Number(await onNode('peer-1', `${enter} ${process.execPath} ${file} < /dev/null &> /dev/null & echo $!`)),
    )
  }

  const sleeping = (mark: number): object => ({
    command: shell(`echo app > /dev/shm/index.html; httpd -p 80 -h /dev/shm; exec sleep ${mark}`),
  })

  before(async () => {
    cluster = await TestCluster.up('--peers', '2')
  })
  after(async () => {
    if (servers.length > 0) await onNode('peer-1', `kill ${servers.join(' ')} || true`)
    await cluster?.purge()
  })

  it('serves published ports and node ports at 127.0.0.1 of every node, without route_localnet', async () => {
    await deploy('ports', { ...sleeping(70_001), ports: ['8080:80', '80', '7000:7000/udp'] })
    await startServer(udpServer(7000), 70_001)
    const path = 'jsonpath={.spec.ports[0].nodePort}'
    const nodePort = await cluster.kubectl.ok(['-n', 'ports', 'get', 'service/app-node-ports', '-o', path])
    // Larger than the MTU of the Pods' network.
    const echo = 'exec 3<> /dev/udp/127.0.0.1/7000; head -c 3000 /dev/zero >&3; timeout 2 head -c 3000 <&3 | wc -c'
    for (const name of cluster.names) {
      await eventually(`UDP on ${name}`, async () => (await onNode(name, echo)) === '3000', waitMs)
      const addresses = ['127.0.0.1:8080', `127.0.0.1:${nodePort}`, '127.0.0.53:8080']
      deepEqual(await Promise.all(addresses.map((address) => visit(name, address))), ['app', 'app', 'closed'])
      equal(await onNode(name, 'cat /proc/sys/net/ipv4/conf/*/route_localnet | sort -u'), '0')
    }
  })

  it('leaves 127.0.0.1 to a program that listens there', async () => {
    await startServer("require('node:http').createServer((_, answer) => answer.end('own')).listen(8080, '127.0.0.1')")
    await eventually('the program', async () => (await visit('peer-1', '127.0.0.1:8080')) === 'own', waitMs)
    equal(await visit('peer-1', `${cluster.address('peer-1')}:8080`), 'app')
  })

  it('warns of a taken port at a rollback', async () => {
    await startServer("require('node:http').createServer().listen(8092)")
    await deploy('taken', { ports: ['8092:80'] })
    await deploy('taken', { ports: ['8091:80'] })
    match(await shoal('rollback -p taken'), /warning: app: Port 8092\/tcp is not opened on peer-1: a program/)
  })

  it('postpones the settings for a service that an older version has deployed', async () => {
    await deploy('names', sleeping(70_002))
    await cluster.kubectl.ok(['-n', 'names', 'annotate', 'deployment/app', `${networkSettingsAnnotation}-`])
    const before = await podOf('names')
    const settings = { ...sleeping(70_002), dns: ['127.0.0.1'] }
    for (const _ of ['first', 'second']) match(await deploy('names', settings), /dns: takes effect once the service/)
    equal((await podOf('names'))?.metadata.uid, before?.metadata.uid)
    doesNotMatch(await deploy('names', { ...settings, ...sleeping(70_003) }), /takes effect/)
  })

  it("asks a container's DNS server from its own network, also after the resolver was killed", async () => {
    await startServer(udpServer(53), 70_003)
    const resolves = async (): Promise<boolean> =>
      (await inApp('names', 'nslookup -type=a example.test. || true')).includes('192.0.2.77')
    await eventually('the answer', resolves, waitMs)
    equal((await inApp('names', 'wget -qO- http://app.names/')).trim(), 'app')
    const [inPod] = await processes('70003')
    const network = (pid: string | undefined): Promise<string> => onNode('peer-1', `readlink /proc/${pid}/ns/net`)
    const own: string[] = []
    for (const pid of await processes('shoal-resolver'))
      if ((await network(pid)) === (await network(inPod))) own.push(pid)
    equal(own.length, 1)
    const memory = /^(?:VmRSS|RssAnon):.*/gm
    process.stdout.write(
      `        ${(await onNode('peer-1', `cat /proc/${own[0]}/status`)).match(memory)?.join(', ')}\n`,
    )
    await onNode('peer-1', `kill -KILL ${own[0]}`)
    await eventually('the answer of a new resolver', resolves, waitMs)
  })

  it('needs a grant for an unsafe sysctl in a confined project, and refuses one in a plain Pod', async () => {
    const sysctls = { 'net.ipv4.ip_forward': 1 }
    await deploy('limited', {})
    await cluster.kubectl.ok(['annotate', 'namespace', 'limited', 'shoal.dev/grants='])
    match(await deploy('limited', { sysctls }, 1), /no grant for sysctl=net\.ipv4\.ip_forward/)
    await shoal('grant limited sysctl=net.ipv4.ip_forward')
    await deploy('limited', { sysctls })
    const securityContext = { sysctls: [{ name: 'net.ipv4.ip_forward', value: '1' }] }
    const spec = { securityContext, containers: [{ name: 'main', image: 'busybox' }] }
    await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'plain' }, spec }))
    await eventually('the refusal', async () => (await podOf('default'))?.status?.reason === 'SysctlForbidden', waitMs)
  })

  it('restarts a container that stays unhealthy', async () => {
    const healthcheck = { test: 'test ! -e /ill', interval: '1s', retries: 2 }
    await deploy('ill', { healthcheck, 'x-shoal': { restart_unhealthy: '3s' } })
    await inApp('ill', 'touch /ill')
    const isHealed = async (): Promise<boolean> => {
      const [status] = (await podOf('ill'))?.status?.containerStatuses ?? []
      return status?.restartCount === 1 && status.ready
    }
    await eventually('the restart', isHealed, waitMs)
  })

  it('notices a mistyped device before the old container stops', async () => {
    await deploy('stick', { devices: ['/dev/fuse'] })
    const before = await podOf('stick')
    const said = await deploy('stick', { devices: ['/dev/fuze'] }, 1)
    match(said, /no device at \/dev\/fuze/)
    match(said, /nothing was stopped/)
    equal((await podOf('stick'))?.metadata.uid, before?.metadata.uid)
    await deploy('stick', { devices: ['/dev/fuse:/dev/stick'] })
    notEqual((await podOf('stick'))?.metadata.uid, before?.metadata.uid)
  })

  it('waits for a guessed port only at the first start', async () => {
    const settings = { expose: [9229] }
    match(await deploy('wizard', settings), /did not open port 9229/)
    doesNotMatch(await deploy('wizard', { ...settings, environment: { VERSION: '2' } }), /did not open/)
    const { conditions = [], containerStatuses = [] } = (await podOf('wizard'))?.status ?? {}
    const readyMs = Date.parse(conditions.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '')
    const tookMs = readyMs - Date.parse(containerStatuses[0]?.state?.running?.startedAt ?? '')
    process.stdout.write(`        ready after ${tookMs / 1000} s\n`)
    ok(tookMs < 60_000)
  })
})
