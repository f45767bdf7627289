// A cluster in a company: the outside is reached only through tinyproxy, and has certificates of the company's own
// authority. NO_PROXY is empty, and Node is told to use the proxy for everything.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { createServer, type Server } from 'node:tls'
import { ingresses } from '../../../node/client/resource-types.ts'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, servingRequest } from '../../../node/identity/certificates.ts'
import { ingressOf } from '../../node/acme/model/fixtures.ts'
import { type CommandResult, freshHome, run, TestCluster } from '../../support/clusters/cluster.ts'
import { testImage } from '../../support/kubelet/containerd.ts'
import { eventually } from '../../support/eventually.ts'
import { clientId, TestProvider } from '../../support/identity/oidc-provider.ts'
import { Pebble } from '../../support/ingress/pebble.ts'
import { reservePort } from '../../support/network/ports.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { Tinyproxy } from '../../support/network/tinyproxy.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
const proxyAddress = '203.0.113.1'
const outside = '203.0.113.2'
/** Of a Service, and in no list of private addresses. */
const balancerAddress = '198.51.100.7'

const firewall = `table inet company {
  chain input { type filter hook input priority 0; iifname != lo ip daddr ${outside} meta l4proto tcp reject with tcp reset; }
}`

const application = (image: string): string => `
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  nodeName: peer-2
  imagePullSecrets: [{name: registry}]
  terminationGracePeriodSeconds: 1
  containers:
  - name: web
    image: ${image}
    command: [sh, -c, 'env; mkdir /w; echo hello > /w/index.html; exec httpd -f -p 8080 -h /w']
    readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, externalIPs: [${balancerAddress}], ports: [{port: 80, targetPort: 8080}]}
`

describe('unattended / proxy', function () {
  this.timeout(240_000)
  const home = freshHome()
  const authorities = join(home, 'company.pem')
  const proxy = new Tinyproxy()
  const seaweed = new Seaweed()
  const fronts: Server[] = []
  let cluster: TestCluster
  let pebble: Pebble
  let provider: TestProvider
  let registry: ChildProcess
  let hosts: { readonly registry: string; readonly bucket: string }

  /** Puts HTTPS at the outside address in front of a port of the loopback. */
  async function front(port: number, keys: { readonly cert: string; readonly key: string }): Promise<string> {
    const own = await reservePort()
    const server = createServer(keys, (socket) =>
      pipeline(socket, connect(port, '127.0.0.1'), socket, () => socket.destroy()),
    )
    fronts.push(server)
    await once(server.listen(own, outside), 'listening')
    return `${outside}:${own}`
  }

  async function startOutside(): Promise<void> {
    const [authority, key] = [await createAuthority('company', Date.now()), createPrivateKeyPem()]
    const cert = await issueCertificate(
      authority,
      servingRequest('outside', [outside], await createCsr(key)),
      Date.now(),
    )
    const port = await reservePort()
    registry = spawn(
      process.execPath,
      ['test/support/images/registry.ts', await testImage('busybox'), String(port), 'jo', 'word'],
      { stdio: 'ignore' },
    )
    provider = await TestProvider.start(undefined, [], outside)
    pebble = await Pebble.at({ address: outside, enter: [] }, { delaySeconds: 1 })
    await seaweed.start()
    hosts = {
      registry: await front(port, { cert, key }),
      bucket: await front(Number(new URL(seaweed.endpoint).port), { cert, key }),
    }
    writeFileSync(authorities, [authority.certificate, provider.ca, readFileSync(pebble.caFile, 'utf8')].join('\n'))
  }

  before(async () => {
    deepEqual(execFileSync('ip', ['route'], { encoding: 'utf8' }), '', 'this test needs a network namespace of its own')
    for (const address of [proxyAddress, outside]) execFileSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
    execFileSync('nft', ['-f', '-'], { input: firewall })
    await Promise.all([proxy.start(proxyAddress), startOutside()])
    const company = {
      HTTP_PROXY: proxy.url,
      HTTPS_PROXY: proxy.url,
      NO_PROXY: '',
      no_proxy: '',
      NODE_USE_ENV_PROXY: '1',
      SSL_CERT_FILE: authorities,
    }
    const own = process.env
    process.env = { ...own, ...company }
    cluster = await TestCluster.upIn(home, '--peers', '2').finally(() => (process.env = own))
  })
  after(async () => {
    registry?.kill()
    for (const server of fronts) server.close()
    await Promise.all([cluster?.purge(), pebble?.stop(), provider?.stop(), seaweed.stop(), proxy.stop()])
  })

  const timesAsked = (host: string): number => proxy.asked().filter((one) => one === host).length

  async function must(ran: Promise<CommandResult>): Promise<string> {
    const { status, stdout, stderr } = await ran
    equal(status, 0, stdout + stderr)
    return stdout
  }

  /** The command with these variables. */
  function shoalWith(
    variables: { readonly [name: string]: string },
    ...args: readonly string[]
  ): Promise<CommandResult> {
    return run(launcher, args, {
      PATH: process.env['PATH'],
      SHOAL_HOME: home,
      SSL_CERT_FILE: authorities,
      ...seaweed.environment,
      ...variables,
    })
  }

  const bucket = (prefix: string): string => `s3://backups/${prefix}?endpoint=https://${hosts.bucket}`

  it('images are pulled through it, and Pods get none of its variables', async () => {
    await cluster.kubectl.ok([
      'create',
      'secret',
      'docker-registry',
      'registry',
      `--docker-server=${hosts.registry}`,
      '--docker-username=jo',
      '--docker-password=word',
    ])
    await cluster.apply(application(`${hosts.registry}/web:1`))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/web', '--timeout=90s'])
    ok(timesAsked(hosts.registry) > 0)
    const environment = await cluster.kubectl.ok(['logs', 'web'])
    match(environment, /HOSTNAME=web/)
    ok(!/proxy/i.test(environment), environment)
  })

  it('a certificate is ordered through it', async () => {
    await pebble.point('web.example.test', cluster.address('peer-1'))
    const authority = [
      '--directory',
      pebble.directory,
      '--dns-server',
      pebble.dnsServer,
      '--kubeconfig',
      cluster.kubeconfig,
    ]
    await must(
      shoalWith(
        { HTTPS_PROXY: proxy.url },
        'acme',
        'setup',
        '--email',
        'me@example.test',
        '--agree-terms',
        ...authority,
      ),
    )
    await cluster.local
      .client()
      .resource(ingresses)
      .create(ingressOf('web', ['web.example.test']))
    await eventually('a certificate', () => pebble.counts.certificates > 0, 90_000)
  })

  it("an OpenID provider's keys are fetched through it", async () => {
    await must(
      shoalWith(
        { HTTPS_PROXY: proxy.url },
        'oidc',
        'setup',
        '--issuer',
        provider.url,
        '--client-id',
        clientId,
        '--kubeconfig',
        cluster.kubeconfig,
      ),
    )
    const config = cluster.file(
      'ann',
      readFileSync(cluster.kubeconfig, 'utf8').replaceAll(/^ *client-(certificate|key)-data:.*\n/gm, ''),
    )
    const args = ['auth', 'whoami', '--kubeconfig', config, '--token', await provider.token()]
    await eventually(
      'Ann to be known',
      async () => (await cluster.kubectl.ok(args).catch(String)).includes('oidc:ann'),
      60_000,
    )
  })

  it('a scheduled backup reaches its bucket through it', async () => {
    await must(shoalWith({ HTTPS_PROXY: proxy.url }, 'backup', bucket('scheduled'), '--every', '1h'))
    const listed = async (): Promise<string> =>
      (await seaweed.ask('GET', '/backups?list-type=2&prefix=scheduled/')).text()
    await eventually('a backup', async () => (await listed()).includes('.backup'), 60_000)
  })

  it('commands take what `use-proxy` has kept, also under sudo', async () => {
    // With another spelling of the root, the command restarts no service of this machine.
    const script = `mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/upper,workdir=$1/work" /etc
      HTTPS_PROXY=$2 "$0" use-proxy --ca "$3" --root /./ && "$0" backup "$4"`
    for (const folder of ['upper', 'work']) mkdirSync(join(home, folder))
    const asked = timesAsked(hosts.bucket)
    const environment = { PATH: process.env['PATH'], SHOAL_HOME: home, ...seaweed.environment }
    await must(
      run(
        'unshare',
        ['--mount', 'sh', '-ec', script, launcher, home, proxy.url, authorities, bucket('once')],
        environment,
      ),
    )
    ok(timesAsked(hosts.bucket) > asked)
  })

  it('a wrong password and a proxy that is away are named, and no password is shown', async () => {
    const wrong = await shoalWith({ HTTPS_PROXY: proxy.url.replace('secret', 'mistyped') }, 'backup', bucket('never'))
    match(wrong.stderr, /to 203\.0\.113\.2:\d+ through the proxy 203\.0\.113\.1:\d+: 40[17]/)
    const away = await shoalWith({ HTTPS_PROXY: `ann:mistyped@${proxyAddress}:1` }, 'backup', bucket('never'))
    match(away.stderr, /through the proxy 203\.0\.113\.1:1: .*ECONNREFUSED/)
    ok(!`${wrong.stderr}${away.stderr}`.includes('mistyped'))
  })

  it('is never asked for a peer, a Pod or a Service', async () => {
    equal(
      (await cluster.kubectl.ok(['exec', 'web', '--', 'wget', '-qO-', 'http://web.default.svc.cluster.local'])).trim(),
      'hello',
    )
    match(await cluster.kubectl.ok(['get', '--raw', '/api/v1/namespaces/default/services/web:80/proxy/']), /hello/)
    await cluster.kubectl.ok(['run', 'inside', '--image=10.96.0.1/none:1'])
    await eventually(
      'the pull to fail',
      async () => /ErrImagePull|ImagePullBackOff/.test(await cluster.kubectl.ok(['get', 'pod', 'inside'])),
      60_000,
    )
    const inside = [
      '--directory',
      `https://${balancerAddress}:80/dir`,
      '--agree-terms',
      '--kubeconfig',
      cluster.kubeconfig,
    ]
    match((await cluster.shoal('acme', 'setup', ...inside)).stderr, /certificate authority is not available/)
    deepEqual(
      proxy.asked().filter((host) => !host.startsWith(`${outside}:`)),
      [],
    )
  })
})
