// The commands `deploy` and `undeploy` as people type them, against the real API server and controllers.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { timestamp } from '../../../../node/base/clock.ts'
import { runCli } from '../../../../node/cli/program.ts'
import { events, ingresses, nodes, persistentVolumeClaims, services } from '../../../../node/client/resource-types.ts'
import { refusalAnnotations } from '../../../../node/objects/services/taken-ports.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { DeployBench } from '../../../support/projects/deploy-bench.ts'
import { onInternet } from '../../../support/volumes/volume-fixtures.ts'

const launcher = join(import.meta.dirname, '../../../../shoal')

describe('cli / deploying / deploy', function () {
  this.timeout(60_000)
  const command = new TestCommand()
  let bench: DeployBench
  // Nobody is to be asked, also where a person has started the tests.
  const { isTTY } = process.stdin
  before(() => {
    process.stdin.isTTY = false
  })
  after(() => {
    process.stdin.isTTY = isTTY
  })
  before(async () => {
    bench = await DeployBench.start()
  })
  beforeEach(() => bench.next())
  after(() => Promise.all([bench.stop(), command.end()]))

  /** With no builder on its path. */
  async function shoal(
    ...argv: readonly string[]
  ): Promise<{ readonly status: number; readonly out: string; readonly err: string }> {
    const [out, err]: [string[], string[]] = [[], []]
    const environment = {
      KUBECONFIG: join(bench.api.directory, 'config'),
      PATH: command.directory,
      FROM_SHELL: 'shell',
    }
    const status = await runCli(argv, {
      ...command.context,
      environment,
      out: (line) => void out.push(line),
      err: (line) => void err.push(line),
    })
    return { status, out: out.join('\n'), err: err.join('\n') }
  }

  it('deploys an image under a host, and ends with its URL', async () => {
    const { status, out, err } = await shoal(
      'deploy',
      `example.org/you/${bench.namespace}:1`,
      '--host',
      'app.example.test',
      '--port',
      '3000',
    )
    deepEqual([status, out], [0, 'http://app.example.test'], err)
    match(err, /deploying (shop\d+) to https:\/\/127.0.0.1:\d+\n[^]*\1: ready\n.*\1 is deployed\n[^]*--email/)
  })

  it('does not take a path that exists for an image', () => {
    for (const file of ['apps/shop/Dockerfile', 'blog/compose.yaml', 'nginx/nginx.conf']) bench.write(file, '')
    const deploy = (argument: string) =>
      spawnSync(launcher, ['deploy', argument, '--dry-run'], { cwd: bench.folder, encoding: 'utf8' })
    for (const path of ['apps/shop', 'blog']) {
      const { status, stderr } = deploy(path)
      equal(status, 2)
      ok(stderr.includes(`expected ./${path} for the path`), stderr)
    }
    for (const image of ['apps/shop:latest', 'nginx']) match(deploy(image).stdout, new RegExp(`image: .?${image}`))
  })

  it('keeps a host until it is told otherwise, and takes none from another project', async () => {
    const deploy = (...flags: readonly string[]) => shoal('deploy', bench.namespace, ...flags)
    await deploy('--host', 'kept.example.test', '--port', '3000')
    const again = await deploy()
    equal(again.out, 'http://kept.example.test')
    match(again.err, /with --host kept.example.test --port 3000, as last time[^]*is up to date/)
    match(
      (await shoal('deploy', 'rival', '--host', 'kept.example.test')).err,
      /would get no requests. The namespace shop\d+ has had the host/,
    )
    equal((await deploy('--no-host')).out, '')
    ok(!(await bench.keys()).some((key) => key.startsWith('ingress/')))
  })

  it('leaves a host with its service when the file gains one that --host would fit better', async () => {
    const deploy = (others: string, ...flags: readonly string[]) => {
      bench.write('compose.yaml', `services: { web: { image: one, expose: [3000] }, ${others} }`)
      return shoal('deploy', bench.folder, ...flags)
    }
    await deploy('', '--host', 'Stays.example.test')
    equal((await deploy('admin: { image: one, ports: ["8081:80"] }')).status, 0)
    deepEqual(
      (await bench.keys()).filter((key) => key.startsWith('ingress/')),
      ['ingress/web'],
    )
  })

  it('mounts an external volume that somebody has made, and never deletes it', async () => {
    await shoal('deploy', '-f', bench.write('compose.yaml', 'services: { db: { image: one } }'))
    const file = bench.write(
      'compose.yaml',
      'services: { db: { image: one, volumes: ["theirs:/data"] } }\nvolumes: { theirs: { external: true } }',
    )
    match((await shoal('deploy', '-f', file)).err, /has no PersistentVolumeClaim theirs/)
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    await bench.client
      .resource(persistentVolumeClaims)
      .create({ metadata: { namespace: bench.namespace, name: 'theirs' }, spec })
    const { status, err } = await shoal('deploy', '-f', file)
    equal(status, 0, err)
    await shoal('undeploy', bench.namespace, '--volumes', '--yes')
    deepEqual(await bench.keys(), ['persistentvolumeclaim/theirs'])
  })

  it('says that a volume does not leave the only public machine by itself, unless the file insists', async () => {
    const deploy = (more: string) =>
      shoal(
        'deploy',
        '-f',
        bench.write(
          'compose.yaml',
          `
      services: { db: { image: one, volumes: ["data:/data"] } }
      volumes: { data: { x-shoal: { copies: 1, come_back_after: 10m, ${more} } } }`,
        ),
      )
    await bench.client
      .resource(nodes)
      .create(onInternet({ metadata: { name: 'server' }, spec: { unschedulable: true } }))
    const warned = await deploy('')
    const insisted = await deploy('come_back_behind_one_line: true, fencing: true')
    await bench.client.resource(nodes).delete('server', undefined)
    match(warned.err, /warning: volume data: come_back_after has no effect for a volume on server/)
    ok(!insisted.err.includes('has no effect'), insisted.err)
    const { annotations } = (await bench.client.resource(persistentVolumeClaims).get('data', bench.namespace)).metadata
    deepEqual(
      [annotations?.['shoal.dev/come-back-behind-one-line'], annotations?.['shoal.dev/fencing']],
      ['true', 'true'],
    )
  })

  it('keeps the annotations of an Ingress, and moves no host away from them', async () => {
    const deploy = (service: string, image: string) => {
      bench.write(
        'compose.yaml',
        `services: { ${service}: { image: ${image}, x-shoal: { host: guarded.example.test, port: 80 } } }`,
      )
      return shoal('deploy', bench.folder, '--yes')
    }
    await deploy('web', 'one')
    const annotations = { 'nginx.ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24' }
    await bench.client.resource(ingresses).patch('web', bench.namespace, { metadata: { annotations } })
    equal((await deploy('web', 'two')).status, 0)
    match(
      (await deploy('app', 'two')).err,
      /would move from the Ingress shop\d+\/web to app, and lose annotations that may protect it: nginx.*source-range\n/,
    )
  })

  it('says which annotations go with an Ingress', async () => {
    const annotations = { 'nginx.ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24' }
    for (const removal of [
      ['deploy', bench.namespace, '--no-host'],
      ['undeploy', bench.namespace],
    ]) {
      await shoal('deploy', bench.namespace, '--host', 'gone.example.test', '--port', '3000')
      await bench.client.resource(ingresses).patch(bench.namespace, bench.namespace, { metadata: { annotations } })
      equal((await shoal('deploy', bench.namespace)).err.includes('annotations are gone'), false)
      match((await shoal(...removal)).err, /annotations are gone with the Ingress shop\d+; .*source-range/)
    }
  })

  it('reads a compose file from a pipe', async () => {
    const pipe = join(command.directory, 'pipe.yaml')
    execFileSync('mkfifo', [pipe])
    spawn('sh', ['-c', 'echo "services: { piped: { image: one } }" > "$0"', pipe])
    match((await shoal('deploy', '--dry-run', '-f', pipe)).out, /kind: Deployment\nmetadata:\n {2}name: piped/)
  })

  it('prints what a peer says of a port that it cannot open, in place of the address', async () => {
    const deploy = () =>
      shoal(
        'deploy',
        '-f',
        bench.write('compose.yaml', 'services: { git: { image: one, ports: ["22:22", "2222:22"] } }'),
      )
    equal((await deploy()).out, 'git: port 22\ngit: port 2222')
    const { name, namespace, uid } = (await bench.client.resource(services).get('git-published', bench.namespace))
      .metadata
    const message = 'Port 22/tcp is not opened on peer-1: a program has it.'
    const event = {
      metadata: { namespace, name: 'taken' },
      involvedObject: { kind: 'Service', name, namespace, uid },
      reason: 'PortTaken',
      message,
    }
    await bench.client.resource(events).create({ ...event, lastTimestamp: timestamp(Date.now()) })
    const { out, err } = await deploy()
    deepEqual([out, err.split('\n').at(-1)], ['git: port 2222', `warning: git: ${message}`])
    await bench.client.resource(events).patch('taken', namespace, {
      message: `Port 22/tcp is not opened on peer-1: the Service ${namespace}/renamed has it.`,
    })
    equal((await deploy()).out, 'git: port 22\ngit: port 2222')
    // With annotations, the wording does not matter.
    const annotations = refusalAnnotations({ message, port: '2222/tcp', service: '' })
    await bench.client.resource(events).patch('taken', namespace, { metadata: { annotations } })
    equal((await deploy()).out, 'git: port 22')
  })

  it('says why a service fails before it goes back', async () => {
    const { status, out, err } = await shoal(
      'deploy',
      '-f',
      bench.write('compose.yaml', 'services: { web: { image: crashing } }'),
    )
    deepEqual([status, out], [1, ''])
    match(err, /web-\w+-\w+:\n[^]*removing web[^]*shoal: web does not stay up; the project is not running\n/)
  })

  it('replaces all services of a project, and deletes volumes, only when told so', async () => {
    bench.write('compose.yaml', 'services: { db: { image: one, volumes: ["data:/data"] } }\nvolumes: { data: }')
    equal((await shoal('deploy', bench.folder)).status, 0)
    match(
      (await shoal('deploy', 'two', '-p', bench.namespace)).err,
      /other services, which would all be removed: db[^]*or --yes/,
    )
    match((await shoal('undeploy', bench.namespace, '--volumes')).err, /deleted with their data: data[^]*or --yes/)
    deepEqual(await bench.running(), ['db:one'])
    equal((await shoal('undeploy', bench.namespace, '--volumes', '--yes')).status, 0)
    deepEqual(await bench.keys(), [])
    match(
      (await shoal('undeploy', 'other')).err,
      new RegExp(`the cluster has no project other; it has .*${bench.namespace}`),
    )
  })

  it("does not take a service for removed that moves into a sidecar's network, or out of it", async () => {
    const alone = 'services: { app: { image: one } }'
    const behindSidecar = 'services: { app: { image: one, network_mode: "service:vpn" }, vpn: { image: two } }'
    const removals = []
    for (const text of [alone, behindSidecar, alone]) {
      const { status, err } = await shoal('deploy', '-f', bench.write('compose.yaml', text))
      equal(status, 0, err)
      removals.push(err.match(/removing .*/g))
    }
    deepEqual(removals, [null, null, ['removing vpn']])
  })

  it('prints YAML from repeated flags, of which kubectl reads every value as it was meant', async () => {
    const values = ['no', 'on', 'y', '010', '0o7', '1_000', '22:22', '1e3', '~', '2026-01-01', '<<', 'a\r\nb\n', ' #']
    const environment = Object.fromEntries(values.map((value, at) => [`V${String(at).padStart(2, '0')}`, value]))
    const first = bench.write('one.yaml', JSON.stringify({ services: { web: { image: 'one', environment } } }))
    const second = bench.write(
      'two.yaml',
      'services: { web: { image: two }, a: { image: a, profiles: [a] }, b: { build: ., profiles: [b] } }',
    )
    bench.write('Dockerfile', 'FROM scratch')
    const flags = [
      '-f',
      first,
      '-f',
      second,
      '--profile',
      'a',
      '--profile',
      'b',
      '-e',
      'FROM_SHELL',
      '-e',
      'Z=1=2',
      '--kubeconfig',
      '/nowhere',
    ]
    const { status, out, err } = await shoal('deploy', '--dry-run', ...flags)
    deepEqual([status, err], [0, 'nothing is built, so these have a placeholder for their image: b'])
    ok(out.includes(Buffer.from('1=2').toString('base64')) && out.includes(Buffer.from('shell').toString('base64')))
    await bench.api.kubectl.ok(['apply', '--server-side', '--validate=strict', '-f', '-'], out)
    const { items } = JSON.parse(
      await bench.api.kubectl.ok(['get', 'deployments', '-n', bench.namespace, '-o', 'json']),
    )
    const { image, env }: { image: string; env: { value?: string }[] } = items[2].spec.template.spec.containers[0]
    deepEqual([items.length, image, env.flatMap(({ value }) => value ?? [])], [3, 'two', values])
  })

  it('gives containers the variables of the shell, and not those that the launcher sets for Node', () => {
    bench.write(
      'compose.yaml',
      'services: { web: { image: one, command: ["<${NODE_OPTIONS:-none}>", "<$GLIBC_TUNABLES>"] } }',
    )
    const env = { PATH: '/usr/bin:/bin', HOME: command.directory, GLIBC_TUNABLES: 'mine' }
    match(
      execFileSync(launcher, ['deploy', '--dry-run'], { cwd: bench.folder, env, encoding: 'utf8' }),
      /<none>[^]*<mine>/,
    )
  })

  it('names what is wrong with the command line or the way to the cluster', async () => {
    const refusals: readonly (readonly [readonly string[], RegExp])[] = [
      [['compose.yaml'], /use -f for a compose file/],
      [['app', '--env-file', '.env'], /use -e to set variables for an image/],
      [['app', '--port', 'http'], /--port http: expected a whole number/],
      [['app', '-e', 'UNSET'], /--env UNSET: expected NAME=VALUE/],
      [['app', '--context', 'other'], /it has no context other/],
      [['app', '--server', 'peer-2'], /expected an address such as https/],
      [['app', '--server', `https://127.0.0.2:${bench.api.server.port}`], /cannot be reached: connect ECONNREFUSED/],
    ]
    for (const [args, message] of refusals) match((await shoal('deploy', ...args)).err, message)
  })
})
