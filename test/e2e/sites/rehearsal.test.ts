// Three clusters of one node each: production, a rehearsal of its backup that is promoted once production is lost, and
// a replacement for that one. BIND and a web server that logs its callers stand for the outside.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { cpSync, globSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { yardOf } from '../../support/ingress/pebble.ts'
import { NameServer, zone } from '../../support/public-dns/name-server.ts'

const [production, rehearsal, replacement] = ['peer-1', 'peer-2', 'peer-3']
const command = join(import.meta.dirname, '../../../shoal')
const host = `shop.${zone}`
const waitMs = 120_000

const composeFile = `
name: shop
services:
  web:
    image: busybox
    command: httpd -f -p 8080 -h /data
    expose: [8080]
    volumes: ['data:/data']
    stop_grace_period: 1s
volumes: { data: {} }
`

function manifests(outside: string, balanced: string): string {
  const caller = (name: string, then: string): string =>
    `containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'wget -qO- ${outside}/${name}; ${then}'] }]`
  const task = (name: string, then: string): string =>
    `template: { spec: { restartPolicy: Never, ${caller(name, then)} } }`
  return [
    `batch/v1, kind: CronJob, metadata: { name: invoices }, spec: { schedule: '* * * * *', jobTemplate: { spec: { ${task('invoices', 'true')} } } }`,
    `batch/v1, kind: Job, metadata: { name: mailing }, spec: { ${task('mailing', 'sleep 9999')} }`,
    `v1, kind: Pod, metadata: { name: agent }, spec: { hostNetwork: true, ${caller('agent', 'sleep 9999')} }`,
    `shoal.dev/v1alpha1, kind: AddressPool, metadata: { name: lan }, spec: { addresses: [${balanced}], autoAssign: false }`,
    `v1, kind: Service, metadata: { name: door }, spec: { type: LoadBalancer, loadBalancerIP: ${balanced}, ports: [{ port: 81 }] }`,
  ]
    .map((fields) => `apiVersion: v1\nkind: List\nitems: [{ apiVersion: ${fields} }]\n`)
    .join('---\n')
}

describe('rehearsal and replacement', function () {
  this.timeout(600_000)
  const cleanUp = new AsyncDisposableStack()
  let cluster: TestCluster
  let nameServer: NameServer
  let outside = ''
  let balanced = ''
  let calls = ''
  const path = (name: string): string => join(cluster.home, name)
  const sealed = (): string => `--passphrase-file=${path('phrase')}`
  const target = (node: string): string => `--kubeconfig=${path(`${node}.yaml`)}`
  const restore = (): readonly string[] => ['restore', path('copy'), sealed()]
  const callsOf = (node: string): readonly string[] => {
    const own = calls.split('\n').filter((line) => line.startsWith(`${cluster.address(node)} `))
    return [...new Set(own.map((line) => line.replace(/.* \//, '')))].toSorted()
  }
  const holdsAddress = async (node: string): Promise<boolean> =>
    (await cluster.inside(node, 'ip', 'address')).includes(`${balanced}/`)

  async function shoal(node: string, args: readonly string[], expected = 0): Promise<string> {
    const { status, stdout, stderr } = await run(command, [...args, target(node)], process.env, '', 400_000)
    equal(status, expected, stdout + stderr)
    return stdout + stderr
  }

  async function inTerminal(node: string, args: readonly string[], answer: string): Promise<string> {
    const line = [command, ...args, target(node)].join(' ')
    return (await run('script', ['-qec', line, '/dev/null'], process.env, `${answer}\n`, 400_000)).stdout
  }

  async function kubectl(node: string, words: string, ...more: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.kubectlOn(node, [...words.split(' '), ...more])
    equal(status, 0, stderr)
    return stdout
  }

  const inWeb = (node: string, script: string): Promise<string> =>
    kubectl(node, 'exec -n shop deployment/web -- sh -c', script)

  async function startOutside(): Promise<void> {
    const yard = yardOf(cluster)
    nameServer = cleanUp.adopt(await NameServer.bind(yard), (one) => one.stop())
    const script = `require('http').createServer((request, response) => {
      console.log(request.socket.remoteAddress, request.url)
      response.end('reached')
    }).listen(8099, '${yard.address}')`
    const [enter = '', ...args] = yard.enter
    const server = cleanUp.adopt(spawn(enter, [...args, process.execPath, '-e', script]), (one) => void one.kill())
    server.stdout.on('data', (chunk: Buffer) => (calls += chunk.toString()))
    outside = `http://${yard.address}:8099`
    balanced = yard.address.replace(/\d+$/, '190')
  }

  before(async () => {
    cluster = cleanUp.adopt(await TestCluster.up('--apart'), (one) => one.purge())
    await startOutside()
    for (const node of cluster.names) {
      const local = `--data-dir=${cluster.dataDirectory(node)}`
      equal((await cluster.shoal('init', local)).status, 0)
      cluster.file(`${node}.yaml`, (await cluster.shoal('kubeconfig', local)).stdout)
    }
    for (const folder of ['shop', 'backups']) mkdirSync(path(folder))
    cluster.file('phrase', 'four words that nobody says')
    cluster.file('shop/compose.yaml', composeFile)
    await shoal(production, ['dns', 'setup', ...nameServer.flags])
    await shoal(production, ['deploy', path('shop'), '--host', host])
    await inWeb(production, 'echo hello > /data/index.html')
    await kubectl(production, 'annotate -n shop pvc/data shoal.dev/copy-to-bucket=true')
    await kubectl(production, 'apply -f', cluster.file('more.yaml', manifests(outside, balanced)))
    await shoal(production, ['notify', 'add', `${outside}/ping`, '--every', '1m'])
    await shoal(production, ['user', 'add', 'ann', '--role', 'edit', '--namespace', 'shop'])
    await shoal(production, ['backup', path('backups'), '--every', '1d', '--volumes', '--on-peers', sealed()])
    cpSync(path('backups'), path('copy'), { recursive: true })
  })
  after(() => cleanUp.disposeAsync())

  it('a restore stops no service that could not start again', async () => {
    await kubectl(production, 'set env -n shop deployment/web EDITED=yes')
    await kubectl(production, 'rollout status -n shop deployment/web')
    await kubectl(production, `cordon ${production}`)
    const revert = [...restore(), '--namespace', 'shop', '--yes']
    match(await shoal(production, revert, 1), /nothing was stopped, because the new container of web could not start/)
    equal(await inWeb(production, 'echo $EDITED'), 'yes\n')
    await kubectl(production, `uncordon ${production}`)
    await shoal(production, revert)
    equal(await inWeb(production, 'echo $EDITED'), '\n')
  })

  it('while the original responds, a terminal asks and a script is warned', async () => {
    match(await inTerminal(rehearsal, restore(), 'no'), /seems to be running.*--rehearse.*Nothing was done/s)
    match(await shoal(rehearsal, [...restore(), '--selector', 'app=none']), /warning: the original cluster seems/)
    equal(await kubectl(rehearsal, 'get deployments -A -o name'), '')
  })

  it('a rehearsal serves the data, and leaves no trace outside', async () => {
    match(await shoal(production, [...restore(), '--rehearse'], 1), /cannot rehearse the restore: it made the backup/)
    const serial = await nameServer.values(zone, 'SOA')
    match(await shoal(rehearsal, [...restore(), '--rehearse']), /pod\/agent in default is not started/)
    const dueTime = sleep(65_000)
    match(await shoal(rehearsal, [...restore(), '--yes']), /This cluster is a rehearsal of/)
    match(await shoal(rehearsal, ['status']), /This cluster is a rehearsal of/)
    match(await shoal(rehearsal, ['backup', path('backups')], 1), /makes no backups/)
    const visit = ['curl', '-s', '--noproxy', '*', '-H', `Host: ${host}`, `http://${cluster.address(rehearsal)}`]
    await eventually('the site', async () => (await cluster.inside(production, ...visit)) === 'hello\n', waitMs)
    equal(await inWeb(rehearsal, 'wget -qO- web:8080'), 'hello\n')
    match(await inWeb(rehearsal, `wget -qO- ${outside}/web 2>&1 || true`), /refused/)
    await dueTime
    deepEqual(callsOf(production), ['agent', 'invoices', 'mailing', 'ping'])
    deepEqual(callsOf(rehearsal), [])
    equal(await kubectl(rehearsal, 'get pods -o name'), 'pod/agent\n')
    deepEqual([await holdsAddress(production), await holdsAddress(rehearsal)], [true, false])
    deepEqual(await nameServer.values(zone, 'SOA'), serial)
    for (const folder of ['', '/volumes'])
      deepEqual(readdirSync(path(`backups${folder}`)), readdirSync(path(`copy${folder}`)))
  })

  it('one command makes it the successor', async () => {
    await cluster.local.killMachine(production)
    match(await shoal(rehearsal, ['promote', '--yes']), /shoal user add ann --role edit --namespace shop/)
    deepEqual(await nameServer.values(host), [cluster.address(rehearsal)])
    await eventually('all callers', () => callsOf(rehearsal).join() === 'agent,invoices,mailing,ping', waitMs)
    await eventually('a backup', () => globSync(path('backups/*.backup')).length === 2, waitMs)
    equal(await inWeb(rehearsal, `wget -qO- ${outside}/web`), 'reached')
    ok(await holdsAddress(rehearsal))
  })

  it('a replacement succeeds only once DNS points to it', async () => {
    await cluster.local.killMachine(rehearsal)
    match(await shoal(replacement, restore(), 1), /ann needs a new kubeconfig.*`shoal dns adopt shop.example.org`/s)
    deepEqual(await nameServer.values(host), [cluster.address(rehearsal)])
    await shoal(replacement, [...restore(), '--replace', '--yes'])
    deepEqual(await nameServer.values(host), [cluster.address(replacement)])
    equal(await inWeb(replacement, 'cat /data/index.html'), 'hello\n')
    match(await shoal(replacement, [...restore(), '--rehearse'], 1), /it has workloads of its own/)
  })

  it('a restore names a workload that cannot run', async () => {
    await kubectl(replacement, `cordon ${replacement}`)
    await kubectl(replacement, 'delete -n shop deployment/web --cascade=foreground')
    const said = await shoal(replacement, [...restore(), '--namespace', 'shop', '--yes'], 1)
    match(said, /cannot run: deployment\/web in shop: .*kubectl uncordon/)
  })
})
