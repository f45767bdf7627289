// A private registry, Debian's docker-registry, deletes the digest that a project runs. The service stays on that image.
import { equal, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { DockerRegistry, registryAuth } from '../../support/images/docker-registry.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
const peers = ['peer-1', 'peer-2', 'peer-3']
const waitMs = 120_000

describe('e2e / sites / digests', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let registry: DockerRegistry
  let folder: string
  let digest: string

  async function shoal(...args: readonly string[]): Promise<void> {
    const environment = { SHOAL_HOME: cluster.home, KUBECONFIG: cluster.kubeconfig, DOCKER_CONFIG: folder }
    const { status, stderr } = await run('env', ['-C', folder, launcher, ...args], environment, undefined, waitMs)
    equal(status, 0, stderr)
  }
  const push = (version: string): Promise<string> =>
    registry.push('app', '1', () => ({
      Env: ['PATH=/bin', `VERSION=${version}`],
      Cmd: ['sleep', '3600'],
      StopSignal: 'SIGKILL',
    }))
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['-n', 'shop', ...args])
  const version = async (): Promise<string> =>
    (await kubectl('exec', 'deployment/app', '--', 'sh', '-c', 'echo $VERSION')).trim()
  const images = (peer: string, ...args: readonly string[]): Promise<string> =>
    cluster.inside(peer, 'ctr', '-n', 'k8s.io', 'images', ...args)
  const namesOn = async (peer: string): Promise<readonly string[]> =>
    (await images(peer, 'list', '-q', `target.digest==${digest}`)).split('\n').filter((name) => name !== '')
  const removeFrom = async (peer: string): Promise<string> => images(peer, 'remove', '--sync', ...(await namesOn(peer)))

  async function expectRefusalWithoutLogin(name: string): Promise<void> {
    await cluster.kubectl.ok(['run', name, `--image=${registry.host}/app@${digest}`])
    const isRefused = async (): Promise<boolean> =>
      (await cluster.kubectl.ok(['get', 'pod', name])).includes('ImagePull')
    await eventually('the refusal', isRefused, waitMs)
  }

  before(async () => {
    registry = await DockerRegistry.start()
    cluster = await TestCluster.up('--peers', '3')
    const pids = await cluster.local.pids()
    for (const peer of peers) await registry.serve(registry.port, { pid: pids.get(peer)?.machinePid })
    folder = join(cluster.home, 'shop')
    mkdirSync(folder)
    writeFileSync(join(folder, 'config.json'), JSON.stringify({ auths: { [registry.host]: { auth: registryAuth } } }))
    writeFileSync(
      join(folder, 'compose.yaml'),
      JSON.stringify({ services: { app: { image: `${registry.host}/app:1` } } }),
    )
  })
  after(async () => {
    await registry.stop()
    await cluster.purge()
  })

  it('pulls the image on nodes that do not run the service', async () => {
    digest = await push('first')
    await kubectl('cordon', 'peer-1', 'peer-2')
    await shoal('deploy', '--with-registry-auth')
    for (const peer of peers)
      await eventually(`a copy on ${peer}`, async () => (await namesOn(peer)).length > 0, waitMs)
  })

  it('fails over to a node without the image, which gets it from a peer for Pods with the login only', async () => {
    await push('second')
    await registry.delete('app', digest)
    await removeFrom('peer-1')
    await kubectl('uncordon', 'peer-1')
    await kubectl('cordon', 'peer-3')
    await expectRefusalWithoutLogin('before')
    equal((await cluster.shoal('machine', 'kill', 'peer-3')).status, 0)
    await eventually(
      'the failover',
      async () => /1\/1 +Running.*peer-1/.test(await kubectl('get', 'pods', '-o', 'wide')),
      waitMs,
    )
    equal(await version(), 'first')
    await expectRefusalWithoutLogin('after')
  })

  it('deploys a change with the same image, and rolls back to it after --pull', async () => {
    await shoal('deploy', '-e', 'MODE=other')
    equal(await version(), 'first')
    await shoal('deploy', '-e', 'MODE=other', '--pull')
    equal(await version(), 'second')
    await removeFrom('peer-1')
    await shoal('rollback')
    equal(await version(), 'first')
  })

  it('names a remedy that works when no node has the image', async () => {
    for (const peer of ['peer-2', 'peer-1']) await removeFrom(peer)
    await kubectl('delete', 'pods', '--all', '--wait=false')
    await eventually('the failed pull', async () => (await kubectl('get', 'pods')).includes('ImagePull'), waitMs)
    match((await cluster.shoal('why', '-n', 'shop')).stdout, /does not have this digest[^]*--pull/)
    await shoal('deploy', 'app', '-e', 'MODE=other', '--pull')
    equal(await version(), 'second')
  })
})
