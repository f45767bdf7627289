// A rolling upgrade from the released build, which speaks Kubernetes 1.32, to these sources, on real machines. The
// cluster speaks 1.32 until its last daemon is replaced, and neither that nor writing the same manifests again restarts
// a container or rolls anything out.
import { deepEqual, equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newestRelease } from '../../../node/base/releases.ts'
import { linkProgram } from '../../../node/cli/installing/linking.ts'
import type { Node, Pod } from '../../../node/objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../../node/objects/generated/meta-v1.ts'
import { isTied } from '../../../node/objects/pods/tie.ts'
import { levelSettleMs } from '../../../node/peer/limits.ts'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { kubernetes132Commit } from '../../runner/commits.ts'

const root = join(import.meta.dirname, '../../..')
const parts = ['shoal', 'package.json', 'package-lock.json', 'node', 'protocol']
const workloads = readFileSync(join(import.meta.dirname, 'upgrade-workloads.yaml'), 'utf8')
/** A Job's selector is made by the server, and its manifest alone is no whole Job. */
const replaceable = workloads
  .split('---\n')
  .filter((manifest) => !manifest.includes('kind: Job'))
  .join('---\n')
const podCount = 8

interface Owner {
  readonly kind: string
  readonly metadata: ObjectMeta
  readonly spec?: object
}

describe('kubernetes / upgrade from the released build', function () {
  this.timeout(300_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-released-'))
  let cluster: TestCluster
  let atFirst: unknown

  /** All that would show a restart or a rollout. */
  async function picture(): Promise<unknown> {
    const pods = await cluster.get<{ items: readonly Pod[] }>('pods')
    const owners = await cluster.get<{ items: readonly Owner[] }>(
      'deployments,statefulsets,daemonsets,jobs,replicasets,controllerrevisions',
    )
    const ofPod = ({ metadata, status }: Pod): unknown => {
      const { containerID, lastState } = status?.containerStatuses?.[0] ?? {}
      return [metadata.name, metadata.uid, metadata.deletionTimestamp, status?.phase, containerID, lastState]
    }
    // The generation of a Deployment counts changes of its annotations too, which kubectl makes.
    const ofOwner = ({ kind, metadata, spec }: Owner): unknown => [
      kind,
      metadata.name,
      kind === 'Deployment' ? 0 : metadata.generation,
      spec,
    ]
    return { pods: pods.items.map(ofPod), owners: owners.items.map(ofOwner) }
  }

  async function kubectlOn(name: string, args: readonly string[], input?: string): Promise<string> {
    const { status, stdout, stderr } = await cluster.kubectlOn(name, args, input)
    equal(status, 0, stderr)
    return stdout
  }

  const minorAt = async (name: string): Promise<string> =>
    JSON.parse(await kubectlOn(name, ['get', '--raw', '/version'])).minor

  /** In all the ways in which tools send a whole manifest. */
  async function writeAgain(name: string): Promise<void> {
    await kubectlOn(name, ['apply', '-f', '-'], workloads)
    await kubectlOn(
      name,
      ['apply', '--server-side', '--field-manager=tool', '--force-conflicts', '-f', '-'],
      replaceable,
    )
    await kubectlOn(name, ['replace', '--save-config', '-f', '-'], replaceable)
  }

  before(async () => {
    execFileSync('tar', ['-x', '-C', folder], {
      input: execFileSync('git', ['archive', kubernetes132Commit, ...parts], { cwd: root, maxBuffer: 1 << 28 }),
    })
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    // Or the launcher would install the packages of then, into those of now.
    for (const name of ['package.json', 'package-lock.json']) cpSync(join(root, name), join(folder, name))
    cluster = await TestCluster.upFrom(folder, freshHome())
    await cluster.apply(workloads)
    await eventually('all Pods to run', async () => (await cluster.readyPods('')).length === podCount, 120_000)
    await writeAgain(cluster.names[0] ?? '')
    atFirst = await picture()
  })

  after(async () => {
    await cluster?.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  it('speaks 1.32 while versions are mixed, and changes no workload', async () => {
    for (const name of ['node', 'protocol']) rmSync(join(folder, name), { recursive: true })
    for (const name of parts) cpSync(join(root, name), join(folder, name), { recursive: true })
    // As an installation does before it restarts the daemon.
    await eventually('the bundle', () => linkProgram(folder), 120_000)
    for (const name of cluster.names) {
      for (const each of cluster.names) equal(await minorAt(each), '32')
      equal((await cluster.pods('')).some(isTied), false)
      const pid = await eventually(`the daemon of ${name}`, async () => (await cluster.local.pids()).get(name)?.pid)
      process.kill(pid, 'SIGTERM')
      await eventually(
        `another daemon on ${name}`,
        async () => ((await cluster.local.pids()).get(name)?.pid ?? pid) !== pid,
        20_000,
      )
      await cluster.member(name)
      await writeAgain(name)
      deepEqual(await picture(), atFirst)
    }
  })

  it('speaks the newest release after the last one, with its kinds and roles, and changes no workload', async () => {
    const minor = newestRelease.split('.')[1]
    for (const name of cluster.names)
      await eventually(`1.${minor} at ${name}`, async () => (await minorAt(name)) === minor, levelSettleMs + 30_000)
    await eventually(
      `${newestRelease} in all Nodes`,
      async () => {
        const { items } = await cluster.get<{ items: readonly Node[] }>('nodes')
        return items.every(({ status }) => status?.nodeInfo?.kubeletVersion.startsWith(`v${newestRelease}.`))
      },
      60_000,
    )
    await eventually(
      'the new rules of view',
      async () => (await cluster.kubectl.ok(['get', 'clusterrole', 'view', '-o', 'json'])).includes('resourceclaims'),
      60_000,
    )
    match(await cluster.kubectl.ok(['get', '--raw', '/apis/resource.k8s.io/v1/deviceclasses']), /DeviceClassList/)
    match(await cluster.kubectl.ok(['get', 'componentstatus', 'scheduler']), /scheduler +Healthy/)
    await eventually('the Pod with a volume to be tied', async () => (await cluster.pods('')).some(isTied), 60_000)
    await writeAgain(cluster.names[0] ?? '')
    deepEqual(await picture(), atFirst)
  })

  it('makes further Pods of the old templates, under the same hashes', async () => {
    const hashes = async (): Promise<string> =>
      cluster.kubectl.ok(['get', 'replicasets,controllerrevisions', '-o', 'name'])
    const before = await hashes()
    await cluster.kubectl.ok(['delete', 'replicaset', '--selector', 'app=plain', '--wait=false'])
    await cluster.kubectl.ok(['delete', 'controllerrevision', '--selector', 'app=daemon'])
    await cluster.kubectl.ok(['label', 'daemonset', 'daemon', 'looked-at=again'])
    await cluster.kubectl.ok(['scale', 'deployment', 'plain', '--replicas', '3'])
    await cluster.kubectl.ok(['rollout', 'status', 'deployment/plain', '--timeout=120s'])
    await eventually('a revision again', async () => (await hashes()).includes('/daemon-'), 30_000)
    equal(await hashes(), before)
  })
})
