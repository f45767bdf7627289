// A single node starts its Pods again without help after a power cut, and after damage to the files of its real
// containerd. It has the only copy of each image: one was uploaded, and the registry of the other is gone.
import { deepEqual, doesNotMatch, equal, match, notEqual, ok } from 'node:assert/strict'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bucketAt, readBolt } from '../../../node/containerd/bolt.ts'
import { pathIn } from '../../../node/containerd/folders.ts'
import { childrenOf, commandLine } from '../../../node/platform/process-table.ts'
import { required } from '../../../protocol/base/assert.ts'
import { freshHome, run, TestCluster } from '../../support/clusters/cluster.ts'
import { Disks } from '../../support/clusters/disks.ts'
import { eventually } from '../../support/eventually.ts'
import { buildahIn, writeWebProject } from '../../support/images/builds.ts'
import { DockerRegistry } from '../../support/images/docker-registry.ts'

const node = 'peer-1'
const launcher = join(import.meta.dirname, '../../../shoal')
const descendants = (pid: number): readonly number[] => childrenOf(pid).flatMap((one) => [one, ...descendants(one)])
const zeroPages = (file: string): void => writeFileSync(file, readFileSync(file).fill(0, 8192))

describe('the repair of a node after a power cut', function () {
  this.timeout(300_000)
  let disks: Disks
  let cluster: TestCluster
  let root: string

  const machinePid = async () => required((await cluster.local.pids()).get(node)?.machinePid, 'the machine')
  const processes = async (word: string) =>
    descendants(await machinePid()).filter((pid) => commandLine(pid).includes(word))
  /** httpd forks for each connection, such as a probe's, and those children are not servers. */
  async function webServers(): Promise<readonly number[]> {
    const found = await processes('httpd')
    const forks = new Set(found.flatMap((pid) => childrenOf(pid)))
    return found.filter((pid) => !forks.has(pid))
  }
  const ctr = (...args: readonly string[]) => cluster.inside(node, 'ctr', '-n', 'k8s.io', ...args)
  const files = (pattern: string) => globSync(join(disks.path(node), pattern))
  const runtimeLog = () => readFileSync(join(cluster.local.machine(node).log, 'containerd.log'), 'utf8')

  async function reads(target: string, file: string, text: string): Promise<void> {
    const read = () => cluster.kubectl.run(['exec', '-n', 'shop', target, '--', '/bin/busybox', 'cat', file])
    await eventually(`${target} to run`, async () => (await read()).stdout.includes(text), 90_000)
  }

  async function isBack(): Promise<void> {
    const visit = () => cluster.local.fetch(cluster.address(node), 80, '/', 1_000, 'shop.example.test')
    await eventually('the site', async () => (await visit()).body.includes('the only copy'), 90_000)
    await reads('pulled', '/etc/hostname', 'pulled')
  }

  async function cutPower(damage?: () => void): Promise<void> {
    await disks.cutPower(cluster, node)
    damage?.()
    await cluster.local.startMachine(node)
    await isBack()
  }

  before(async () => {
    const home = freshHome()
    disks = new Disks(home)
    await disks.add(node, 8192)
    cluster = await TestCluster.upIn(home, '--peers', '1')
    root = join(disks.path(node), 'containerd')
  })

  after(() => disks.purge(cluster))

  it('uploaded and pulled images are on disk when their Pods have started', async () => {
    const { home, kubeconfig } = cluster
    const project = writeWebProject(join(home, 'shop'), 'the only copy')
    cluster.file('shop/compose.yaml', 'services: {site: {build: ., x-shoal: {host: shop.example.test, port: 8080}}}')
    const environment = { ...buildahIn(join(home, 'builder')), SHOAL_HOME: home, KUBECONFIG: kubeconfig }
    const deployed = await run(launcher, ['deploy', project], environment)
    equal(deployed.status, 0, deployed.stderr)
    const registry = await DockerRegistry.start()
    try {
      await registry.push('app', '1', () => ({ Cmd: ['/bin/sleep', '9999'] }))
      await registry.serve(5000, { pid: await machinePid(), auth: {} })
      await cluster.kubectl.ok(['run', 'pulled', '-n', 'shop', '--image=127.0.0.1:5000/app:1'])
      await isBack()
    } finally {
      await registry.stop()
    }
    await cutPower()
    doesNotMatch(runtimeLog(), /^shoal: /m)
  })

  it('unpacks again the layers of an import that was not synced', async () => {
    const { home } = cluster
    const project = writeWebProject(join(home, 'late'), 'imported late')
    const archive = join(home, 'late.tar')
    const built = await run(
      'buildah',
      ['bud', '-t', `docker-archive:${archive}:late:1`, project],
      buildahIn(join(home, 'builder')),
    )
    equal(built.status, 0, built.stderr)
    const pages = () => files('containerd/*overlayfs/snapshots/*/fs/www/index.html')
    const earlier = pages()
    await ctr('images', 'import', archive)
    // Its blobs are to survive. Which unpacked files a cut would lose depends on the kernel, so the test chooses.
    await cluster.inside(node, 'sync', '-f', '/var/lib')
    await cutPower(() =>
      writeFileSync(
        required(
          pages().find((page) => !earlier.includes(page)),
          'the new page',
        ),
        '',
      ),
    )
    await cluster.kubectl.ok(['run', 'late', '-n', 'shop', '--image=late:1', '--image-pull-policy=Never'])
    await reads('late', '/www/index.html', 'imported late')
    await cluster.kubectl.ok(['delete', 'pod', 'late', '-n', 'shop'])
  })

  it('starts Pods despite empty status and network files, and a snapshot that was not committed', async () => {
    await cluster.inside(node, 'sync', '-f', '/var/lib')
    await cutPower(() => {
      const patterns = [
        'containerd/*.cri/containers/*/status',
        'containerd/*.cri/sandboxes/*/*',
        'cni/results/*',
        'shoal/ipam/shoal/*',
        'shoal/cni/*',
      ]
      for (const found of patterns.map(files)) {
        notEqual(found.length, 0)
        for (const file of found) writeFileSync(file, '')
      }
      const last = readBolt(pathIn(root, 'snapshotDatabase'), (all) => bucketAt(all, 'v1', 'snapshots').sequence)
      mkdirSync(join(pathIn(root, 'snapshots'), `${last + 1}/fs`), { recursive: true })
    })
    ok(files('shoal/ipam/shoal/10.*').every((file) => statSync(file).size > 0))
  })

  it('starts Pods whose containers have lost their folders', async () => {
    await cutPower(() => rmSync(pathIn(root, 'cri'), { recursive: true }))
    await cutPower()
  })

  for (const database of ['database', 'snapshotDatabase'] as const) {
    it(`rebuilds ${pathIn('', database)} with every image`, async () => {
      const images = await ctr('images', 'list', '--quiet')
      await cutPower(() => zeroPages(pathIn(root, database)))
      equal(await ctr('images', 'list', '--quiet'), images)
      ok(!existsSync(pathIn(root, 'saved')))
    })
  }

  it('never runs a container twice when the database is lost while it runs', async () => {
    const [server] = await webServers()
    const addresses = files('shoal/ipam/shoal/10.*')
    const shims = await processes('-namespace')
    const runtime = required((await processes('containerd'))[0], 'containerd')
    rmSync(pathIn(root, 'database'))
    process.kill(runtime, 'SIGKILL')
    const restarted = async () => {
      const servers = await webServers()
      return servers.some((pid) => pid !== server) ? servers : undefined
    }
    equal((await eventually('a new server', restarted, 90_000)).length, 1)
    await isBack()
    match(runtimeLog(), /meta\.db is damaged: records are missing; rebuilding it/)
    deepEqual(files('shoal/ipam/shoal/10.*'), addresses)
    equal((await processes('-namespace')).length, shims.length)
  })
})
