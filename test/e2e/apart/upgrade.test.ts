// A rolling restart between two builds, on real machines: a checkout of its own gets a higher feature level while its daemons
// run, and they are started anew one after the other. Writes go on, Pods run on, and the new level waits for the last of them.
import { deepEqual, equal } from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { highestLevel, levelSettleMs } from '../../../node/peer/limits.ts'
import { kubeconfigAccess } from '../../bench/kubeconfig-access.ts'
import { PeerApi } from '../../chaos/api.ts'
import { freshHome, report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { steadyPods } from '../../support/clusters/steady-pods.ts'

const root = join(import.meta.dirname, '../../..')
const newer = highestLevel + 1

describe('e2e / upgrade', function () {
  this.timeout(120_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-build-'))
  const limits = join(folder, 'node/peer/limits.ts')
  let cluster: TestCluster

  before(async function () {
    this.timeout(240_000)
    for (const name of ['shoal', 'package.json', 'package-lock.json', 'node', 'protocol']) cpSync(join(root, name), join(folder, name), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    cluster = await TestCluster.upFrom(folder, freshHome())
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  /** What the daemons know that start from now on. */
  const build = (level: number): void => writeFileSync(limits, readFileSync(limits, 'utf8').replace(/highestLevel = \d+/, `highestLevel = ${level}`))
  const levelAt = async (name: string): Promise<number> => (await cluster.local.status(name)).featureLevel
  /** As systemd restarts it: the daemon is told to end, and its supervisor starts the next. */
  const restart = async (name: string): Promise<void> => {
    const pid = await eventually(`the daemon of ${name}`, async () => (await cluster.local.pids()).get(name)?.pid)
    process.kill(pid, 'SIGTERM')
    await eventually(`another daemon on ${name}`, async () => ((await cluster.local.pids()).get(name)?.pid ?? pid) !== pid, 20_000)
  }

  /** Writes through a peer, one after another and none twice, while `work` runs; answers how many there were, and what failed. */
  async function writeThrough(name: string, work: Promise<void>): Promise<{ readonly written: number; readonly failures: readonly string[] }> {
    const peer = new PeerApi(cluster.local, name, kubeconfigAccess(cluster.kubeconfig))
    const failures: string[] = []
    let isOver = false
    void work.catch(() => undefined).then(() => { isOver = true })
    let written = 0
    for (; !isOver; written++) {
      const { status, body } = await peer.ask({ method: 'POST', path: '/api/v1/namespaces/default/configmaps', body: { metadata: { generateName: 'meanwhile-' } } }, 10_000)
      if (status !== 201) failures.push(`write ${written + 1} through ${name}: ${status} ${body}`)
    }
    peer.close()
    return { written, failures }
  }

  it('daemons of a newer build one after the other: no write fails, no container ends, and the level rises with the last', async () => {
    await cluster.apply(steadyPods)
    await cluster.kubectl.ok(['rollout', 'status', 'daemonset/steady', '--timeout=60s'])
    const containers = async (): Promise<readonly string[]> =>
      (await cluster.pods('app=steady')).map(({ status }) => status?.containerStatuses?.[0]?.containerID ?? '').sort()
    const before = await containers()
    equal(before.length, cluster.names.length)
    await eventually('the level of the build', async () => (await levelAt(cluster.names[0] ?? '')) === highestLevel, 20_000)
    build(newer)
    let total = 0
    for (const name of cluster.names) {
      equal(await levelAt(name), highestLevel)
      const startMs = performance.now()
      const back = restart(name).then(() => cluster.member(name))
      const writers = await Promise.all(cluster.others(name).map((other) => writeThrough(other, back)))
      await back
      deepEqual(writers.flatMap(({ failures }) => failures), [])
      const counts = writers.map(({ written }) => written)
      report(`${name} is a member again, after ${counts.join(' and ')} writes through the others`, startMs)
      total += counts.reduce((sum, count) => sum + count, 0)
    }
    for (const name of cluster.names) await eventually('the new level', async () => (await levelAt(name)) === newer, levelSettleMs + 20_000)
    deepEqual(await containers(), before)
    for (const name of cluster.names) equal((await cluster.kubectlOn(name, ['get', 'configmaps', '-o', 'name'])).stdout.match(/meanwhile-/g)?.length, total)
  })

  it('a daemon of the older build says what it is missing, and the cluster goes on without it', async () => {
    const [name = '', other = ''] = cluster.names
    build(highestLevel)
    await restart(name)
    const refusal = `uses feature level ${newer}, but this version of Shoal supports levels up to ${highestLevel}`
    await eventually('its refusal', () => cluster.log(name).includes(refusal), 30_000)
    equal((await cluster.kubectlOn(other, ['create', 'configmap', 'without-the-old'])).status, 0)
    build(newer)
    await cluster.member(name)
  })
})
