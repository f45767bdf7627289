// A team on a real cluster of three peers, with kubectl and a real OpenID provider: what is set once holds on every
// peer, a kubeconfig is taken back with its open shell, and the audit log is read from all peers.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { yardHost } from '../../../node/cli/machines/networks.ts'
import { yardPid } from '../../../node/cli/machines/yard-process.ts'
import { objectIn, objectsIn } from '../../../node/objects/access.ts'
import { type CommandResult, rootless, run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { TestProvider } from '../../support/identity/oidc-provider.ts'
import { reservePort } from '../../support/network/ports.ts'

const root = join(import.meta.dirname, '../../..')

const shop = `
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: shop, namespace: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'oidc:shop'}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, '3600']}]
`

/** Runs in the machines' network, and leads their connections to a socket of this process. */
const passage = `
const net = require('node:net')
const [host, port, path] = process.argv.slice(1)
net.createServer((client) => require('node:stream').pipeline(client, net.connect(path), client, () => {})).listen(port, host, () => console.log('open'))
`

describe('e2e / kubernetes / team', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let provider: TestProvider
  let door: Server
  let loginPort: number
  const children: ChildProcess[] = []

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stderr)
    return stdout
  }

  /** Of a person who has the command on the PATH, and nothing but this kubeconfig. */
  const environmentOf = (kubeconfig: string): NodeJS.ProcessEnv => ({
    PATH: `${root}:${process.env['PATH']}`,
    HOME: cluster.home,
    KUBECONFIG: kubeconfig,
  })

  /** A program that goes on; `said` has all that it has printed. */
  function start(
    program: string,
    args: readonly string[],
    environment: NodeJS.ProcessEnv,
  ): { readonly ended: Promise<unknown>; readonly said: () => string } {
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', program, ...args], {
      env: environment,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const chunks: Buffer[] = []
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => chunks.push(chunk))
    children.push(child)
    return { ended: once(child, 'close'), said: () => Buffer.concat(chunks).toString() }
  }

  /** What each peer answers to a list of Pods with this token. */
  async function statusesOf(token: string, names = cluster.names): Promise<readonly string[]> {
    const curl = [
      'curl',
      '--silent',
      '--noproxy',
      '*',
      '--cacert',
      '/var/lib/shoal/certificates/authority.crt',
      '--output',
      '/dev/null',
      '--write-out',
      '%{http_code}',
      '--oauth2-bearer',
      token,
    ]
    return Promise.all(
      names.map((name) => cluster.inside(name, ...curl, 'https://127.0.0.1:6443/api/v1/namespaces/shop/pods')),
    )
  }

  before(async function () {
    this.timeout(240_000)
    cluster = await TestCluster.up()
    const inYard = cluster.address(cluster.names[0] ?? '').replace(/\d+$/, String(yardHost))
    loginPort = await reservePort()
    provider = await TestProvider.start([`http://localhost:${loginPort}`], [inYard])
    const { port } = new URL(provider.url)
    const socket = join(cluster.home, 'provider.sock')
    door = createServer((client) => {
      const server = connect(Number(port), '127.0.0.1')
      for (const [from, to] of [
        [client, server],
        [server, client],
      ] as const)
        from.on('error', () => to.destroy()).pipe(to)
    }).listen(socket)
    const enter = ['-t', String(yardPid(cluster.home)), ...(rootless ? ['-U', '--preserve-credentials'] : []), '-n']
    const leading = start('nsenter', [...enter, process.execPath, '-e', passage, inYard, port, socket], process.env)
    await eventually('the passage', () => leading.said().includes('open'), 30_000)
    const issuer = {
      ...objectIn(objectsIn(provider.configuration(), 'jwt')[0], 'issuer'),
      discoveryURL: `https://${inYard}:${port}/.well-known/openid-configuration`,
    }
    await shoal('audit', 'setup')
    await cluster.apply(shop)
    match(
      await shoal(
        'oidc',
        'setup',
        cluster.file('authentication.json', JSON.stringify(provider.configuration({ issuer }))),
      ),
      /shoal +1\n/,
    )
  })
  after(async function () {
    this.timeout(60_000)
    for (const child of children) child.kill('SIGKILL')
    door.close()
    await provider.stop()
    deepEqual(cluster.crashes(), [])
    await cluster.purge()
  })

  it("a person gets from the team's kubeconfig to kubectl get pods, and every peer knows her, also under a new key", async () => {
    const text = await shoal('oidc', 'kubeconfig', '-n', 'shop')
    const environment = environmentOf(cluster.file('team', text.replace(/( +- )token\n/, `$&$1--port=${loginPort}\n`)))
    await cluster.kubectl.ok(['-n', 'shop', 'rollout', 'status', 'deployment/web'])
    const first = start(cluster.kubectlPath, ['get', 'pods'], environment)
    await provider.signIn(
      await eventually('the address', () => /go to:\s+(\S+)\n/.exec(first.said())?.[1], 60_000),
      'ann',
    )
    await first.ended
    match(first.said(), /web-\S+ +1\/1 +Running/)
    match(
      (await run(cluster.kubectlPath, ['delete', 'deployment', 'web'], environment)).stderr,
      /User "oidc:ann@example.org" cannot delete/,
    )
    const why = await run(join(root, 'shoal'), ['why', 'deployment/web', '-n', 'shop'], environment)
    equal(why.status, 0, why.stderr)
    deepEqual(await statusesOf(await provider.token()), ['200', '200', '200'])
    provider.rotate('published')
    deepEqual(await statusesOf(await provider.token()), ['200', '200', '200'])
  })

  it('a personal kubeconfig is taken back on every peer with its shell and its watch, and neither undo nor a restore brings it back', async () => {
    const text = await shoal('user', 'add', 'bob', '--role', 'edit', '-n', 'shop')
    const [environment, token = ''] = [environmentOf(cluster.file('bob', text)), /token: (\S+)/.exec(text)?.[1]]
    deepEqual(await statusesOf(token), ['200', '200', '200'])
    const backup = join(cluster.home, 'before.backup')
    await shoal('backup', backup)
    const open = [
      ['exec', 'deployment/web', '--', 'sh', '-c', 'echo web; sleep 600'],
      ['get', 'pods', '--watch'],
    ].map((args) => start(cluster.kubectlPath, args, environment))
    await eventually('shell and watch', () => open.every(({ said }) => said().includes('web')), 60_000)
    await shoal('user', 'revoke', 'bob')
    deepEqual(await statusesOf(token), ['401', '401', '401'])
    await Promise.all(open.map(({ ended }) => ended))
    await shoal('undo', '--yes')
    await shoal('oidc', 'remove')
    await shoal('restore', backup)
    match(await cluster.kubectl.ok(['-n', 'shop', 'get', 'rolebindings']), /shoal:kubeconfig/)
    deepEqual(await statusesOf(token), ['401', '401', '401'])
    const ann = await provider.token()
    await eventually('the restored configuration', async () => (await statusesOf(ann)).join() === '200,200,200')
  })

  it('a provider that is silent stops nobody, also at a peer that starts then; the audit log names a peer that is away', async () => {
    const [, , last = ''] = cluster.names
    const read = (...flags: readonly string[]): Promise<CommandResult> =>
      cluster.shoal('audit', 'log', '--since', '1h', ...flags)
    provider.state = 'silent'
    const all = await read('--user', 'bob')
    equal(all.status, 0, all.stderr)
    for (const name of cluster.names) match(all.stdout, new RegExp(`${name} +bob +list +200 +pods in shop`))
    match(all.stdout, /bob +\w+ +101 started +pods\/web-\S+\/exec in shop: sh -c echo web; sleep 600/)
    await cluster.whileDown(last, async () => {
      const { status, stdout, stderr } = await read('--user', 'bob', '--kubeconfig', cluster.kubeconfig)
      notEqual(status, 0)
      match(stderr, new RegExp(`${last} did not answer`))
      doesNotMatch(stdout, new RegExp(last))
    })
    await cluster.member(last)
    equal((await cluster.kubectlOn(last, ['get', 'nodes'])).status, 0)
    const token = await provider.token({ jti: 'later' })
    deepEqual(await statusesOf(token), ['200', '200', '401'])
    provider.state = 'there'
    await eventually('the keys', async () => (await statusesOf(token, [last])).join() === '200', 60_000)
    match((await read('--user', 'bob')).stdout, new RegExp(`${last} +bob`))
  })

  it('kubectl signs in through the cluster if the client has a secret', async () => {
    provider.requireSecret('hunter2', 'client_secret_basic')
    await shoal('oidc', 'setup', '--client-secret-file', cluster.file('secret', 'hunter2\n'))
    const text = await shoal('oidc', 'kubeconfig')
    doesNotMatch(text, /hunter2/)
    const kubeconfig = cluster.file('confidential', text.replace(/( +- )token\n/, `$&$1--port=${loginPort}\n`))
    const whoami = start(cluster.kubectlPath, ['auth', 'whoami'], environmentOf(kubeconfig))
    const url = await eventually('the address', () => /go to:\s+(\S+)\n/.exec(whoami.said())?.[1], 60_000)
    await provider.signIn(url, 'ann')
    await whoami.ended
    match(whoami.said(), /Username +oidc:ann@example\.org/)
    await shoal('oidc', 'remove')
    await shoal('undo', '--yes')
    match(await shoal('oidc', 'status'), /with secret/)
  })
})
