// The images of one project on a real peer: from a private registry, from one that only the node reaches, loaded, and
// built. The cluster is then lost, and a new one runs the project from a backup alone.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { buildahIn, writeWebProject } from '../../support/images/builds.ts'
import { DockerRegistry, registryAuth } from '../../support/images/docker-registry.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
/** Nothing listens there on the laptop. */
const nodeOnlyPort = 9
const nodeOnly = `127.0.0.1:${nodeOnlyPort}`

describe('e2e / sites / registry', function () {
  this.timeout(400_000)
  const laptop = mkdtempSync(join(tmpdir(), 'shoal-laptop-'))
  const folder = join(laptop, 'shop')
  const backups = join(laptop, 'backups')
  const sealed = ['--passphrase-file', join(laptop, 'words')]
  const builder = buildahIn(join(laptop, 'builder'))
  let cluster: TestCluster
  let registry: DockerRegistry

  /** With `typed`, it runs in a terminal. */
  async function shoal(args: readonly string[], expectedStatus = 0, typed?: string): Promise<string> {
    const own = { SHOAL_HOME: join(laptop, 'home'), KUBECONFIG: cluster.kubeconfig, DOCKER_CONFIG: laptop, CI: '' }
    const words = [launcher, ...args]
    const command = typed === undefined ? words : ['script', '-qec', `'${words.join("' '")}'`, '/dev/null']
    const result = await run('env', ['-C', folder, ...command], { ...builder, ...own }, typed, 380_000)
    const output = result.stderr + result.stdout
    process.stdout.write(output.replaceAll(/^(?=.)/gm, '        '))
    equal(result.status, expectedStatus)
    return output
  }

  async function startCluster(): Promise<void> {
    cluster = await TestCluster.up('--peers', '1')
    const pid = (await cluster.local.pids()).get('peer-1')?.machinePid
    for (const port of [registry.port, nodeOnlyPort]) await registry.serve(port, { pid })
  }

  const push = (version: string): Promise<string> =>
    registry.push('private/app', 'latest', () => ({
      Env: ['PATH=/bin', `VERSION=${version}`],
      Cmd: ['sleep', '3600'],
      Volumes: { '/data': {} },
      StopSignal: 'SIGKILL',
    }))
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['-n', 'shop', ...args])
  const imageOf = (service: string): Promise<string> =>
    kubectl('get', `deployment/${service}`, '-o', 'jsonpath={.spec.template.spec.containers[0].image}')
  const inside = async (service: string, script: string): Promise<string> =>
    (await kubectl('exec', `deployment/${service}`, '--', '/bin/busybox', 'sh', '-c', script)).trim()
  const versionAndKey = (): Promise<string> => inside('queue', 'echo $VERSION $(cat /data/key)')

  before(async () => {
    registry = await DockerRegistry.start()
    await startCluster()
    mkdirSync(backups)
    writeWebProject(join(folder, 'web'), 'built here')
    writeFileSync(join(laptop, 'words'), 'four words that nobody says')
    const auths = { [registry.host]: { auth: registryAuth }, [nodeOnly]: { auth: registryAuth } }
    writeFileSync(join(laptop, 'config.json'), JSON.stringify({ auths }))
    const services = {
      queue: { image: `${registry.host}/private/app` },
      inner: { image: `${nodeOnly}/private/app` },
      loaded: { image: `${nodeOnly}/loaded:1` },
      web: { build: 'web' },
    }
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services }))
    const archive = join(laptop, 'loaded.tar')
    const context = writeWebProject(join(laptop, 'loaded'), 'loaded by hand')
    const built = await run(
      'buildah',
      ['build', '-t', `docker-archive:${archive}:${services.loaded.image}`, context],
      builder,
    )
    equal(built.status, 0, built.stderr)
    await shoal(['image', 'load', archive])
  })
  after(async () => {
    await registry.stop()
    await cluster.purge()
    rmSync(laptop, { recursive: true, force: true })
  })

  it('pulls private images by the digest of their index, also where only the node reaches the registry', async () => {
    const digest = await push('1')
    match(await shoal(['deploy', 'queue'], 0, 'yes\n'), /Store yours \(ann\)[^]*stored the login of ann/)
    doesNotMatch(await shoal(['deploy', '--with-registry-auth']), /cannot read/)
    equal(await imageOf('queue'), `${registry.host}/private/app@${digest}`)
    equal(await imageOf('inner'), `${nodeOnly}/private/app@${digest}`)
    equal(await imageOf('loaded'), `${nodeOnly}/loaded:1`)
    match(await kubectl('get', 'pvc'), /inner-data[^]*queue-data/)
    await inside('queue', 'echo kept > /data/key')
  })

  it('takes a newer image only with --pull, goes back to the earlier one, and keeps the VOLUME', async () => {
    writeFileSync(join(laptop, 'config.json'), '{}')
    await push('2')
    match(await shoal(['deploy', 'queue', 'inner']), /is up to date/)
    await shoal(['deploy', 'queue', 'inner', '--pull'])
    equal(await versionAndKey(), '2 kept')
    equal(await inside('inner', 'echo $VERSION'), '2')
    await shoal(['rollback'])
    equal(await versionAndKey(), '1 kept')
  })

  it('saves built and loaded images with the volumes, each layer once', async () => {
    match(await shoal(['backup', join(laptop, 'objects.backup'), ...sealed]), /lacks 2 built or loaded images/)
    const blobs = (): readonly string[] =>
      readdirSync(join(backups, 'images'), { recursive: true, encoding: 'utf8' })
        .filter((name) => /[\da-f]{64}$/.test(name))
        .map((name) => `${name} ${statSync(join(backups, 'images', name)).mtimeMs}`)
        .toSorted()
    match(await shoal(['backup', backups, '--volumes', ...sealed]), /with 2 built or loaded images/)
    const first = blobs()
    // The schedule's first backup replaces that one, and is the one that is restored.
    await shoal(['backup', backups, '--volumes', '--every', '1d', '--keep', '1', '--on-peers', ...sealed])
    deepEqual(blobs(), first)
  })

  it('brings the application back in a new cluster', async () => {
    await cluster.purge()
    await startCluster()
    const lacking = await shoal(['restore', join(laptop, 'objects.backup'), '--dry-run', ...sealed], 1)
    match(lacking, /not restored: the image shoal.internal\/shop\/web.*without --volumes/)
    match(await shoal(['restore', backups, '--namespace', 'shop', '--yes', ...sealed]), /by digest.*--pull/)
    for (const service of ['queue', 'loaded', 'web']) await kubectl('rollout', 'status', `deployment/${service}`)
    equal(await inside('web', 'cat /www/index.html'), 'built here')
    equal(await inside('loaded', 'cat /www/index.html'), 'loaded by hand')
    equal(await versionAndKey(), '1 kept')
  })
})
