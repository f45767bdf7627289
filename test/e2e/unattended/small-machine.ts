// A cluster of three whose first machine is small: its memory and its processes are bounded by a control group, and it
// has a little disk of its own. So Pods can leak, fork and fill there without harm to the host. Meanwhile the other
// peers are asked what they think of it.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { machineLayout } from '../../../node/cli/machines/layout.ts'
import { machinePids } from '../../../node/cli/machines/pids.ts'
import { yardId } from '../../../node/cli/machines/yard-process.ts'
import { nodes, pods } from '../../../node/client/resource-types.ts'
import type { Container, Node, Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { hasUnifiedCgroups } from '../../../node/platform/cgroups.ts'
import { expecting } from '../../../node/platform/failures.ts'
import { GroupFiles } from '../../../node/platform/kernel/headroom.ts'
import { childrenOf } from '../../../node/platform/process-table.ts'
import { freshHome, shoal, TestCluster } from '../../support/clusters/cluster.ts'
import { failOnCrashes } from '../../support/clusters/crashes.ts'
import { eventually } from '../../support/eventually.ts'

export const mebi = 1024 ** 2
export const small = { name: 'peer-1', memory: 768 * mebi, pids: 1_000, diskMebi: 700, inodes: 30_000 } as const
export const patienceMs = 120_000

interface Identity {
  readonly term: number
  readonly leader: string | undefined
  readonly pid: number | undefined
}

const withDescendants = (pid: number): readonly number[] => [pid, ...childrenOf(pid).flatMap(withDescendants)]

/** Makes the group above the machine's Pods, bounds it, and answers the files that take processes into it. */
function makeGroup(group: string, isUnified: boolean): readonly string[] {
  const files = new GroupFiles(() => isUnified)
  const trees = isUnified ? ['/sys/fs/cgroup'] : ['/sys/fs/cgroup/memory', '/sys/fs/cgroup/pids']
  for (const tree of trees) mkdirSync(join(tree, group, 'system'), { recursive: true })
  for (const above of isUnified ? ['/', join(group, '..'), group] : [])
    writeFileSync(join('/sys/fs/cgroup', above, 'cgroup.subtree_control'), '+memory +pids')
  for (const what of ['memory', 'pids'] as const) writeFileSync(files.limitPath(group, what), String(small[what]))
  return trees.map((tree) => join(tree, group, 'system/cgroup.procs'))
}

function mountDisk(image: string, folder: string): void {
  mkdirSync(folder)
  execFileSync('mkfs.ext4', ['-q', '-m', '0', '-N', String(small.inodes), image, `${small.diskMebi}M`], {
    stdio: 'ignore',
  })
  execFileSync('mount', ['-o', 'loop', image, folder])
}

export class SmallMachine {
  readonly #home = freshHome()
  readonly #folder = machineLayout(this.#home, 0, 1).directory
  /** The control group of the whole machine. */
  readonly group = `/shoal-${yardId(this.#home)}/m1`
  #cluster: TestCluster | undefined
  #files = new GroupFiles(() => false)
  #before: Identity | undefined
  readonly #doubts: string[] = []
  #watching: Promise<void> | undefined
  #isWatched = false
  /** As the other peers report it. The daemon's own log is on that disk, and can lack the line. */
  #wasDiskFull = false

  get cluster(): TestCluster {
    if (this.#cluster === undefined) throw new Error('the cluster has not started')
    return this.#cluster
  }

  get files(): GroupFiles {
    return this.#files
  }

  async start(): Promise<void> {
    const isUnified = await hasUnifiedCgroups()
    this.#files = new GroupFiles(() => isUnified)
    mountDisk(`${this.#home}.disk`, this.#folder)
    // As early as can be: memory counts for the group in which it was first used.
    const confine = async (): Promise<void> => {
      const { machinePid } = await eventually(
        'the machine',
        async () => (await machinePids(this.#home)).get(small.name),
        patienceMs,
      )
      for (const file of makeGroup(this.group, isUnified)) {
        for (const pid of withDescendants(machinePid))
          await writeFile(file, String(pid)).catch(expecting(['ESRCH'], undefined))
      }
    }
    const [cluster] = await Promise.all([TestCluster.upIn(this.#home), confine()])
    this.#cluster = cluster
    await confine()
    equal((await this.node()).status?.capacity?.['memory'], `${small.memory / mebi}Mi`)
    await this.watch()
  }

  /**
   * From now on no peer may doubt the machine, its daemon may not end, and nobody may be elected but for a full disk.
   */
  async watch(): Promise<void> {
    await this.unwatch()
    this.#before = await this.#identity()
    this.#isWatched = true
    this.#watching = (async () => {
      while (this.#isWatched) {
        for (const name of this.cluster.others(small.name)) {
          const { peers } = await this.cluster.local.status(name)
          const seen = peers.find((peer) => peer.name === small.name)
          if (seen?.state !== 'alive') this.#doubts.push(`${name} took it for ${seen?.state}`)
          if (seen?.finding?.code === 'disk-full') this.#wasDiskFull = true
        }
        await setTimeout(200)
      }
    })()
  }

  async unwatch(): Promise<void> {
    this.#isWatched = false
    await this.#watching
  }

  async #identity(): Promise<Identity> {
    const { term, leader } = await this.cluster.local.status('peer-2')
    return { term, leader, pid: (await this.cluster.local.pids()).get(small.name)?.pid }
  }

  /** A leader whose disk is full hands its role over, which takes one term. */
  #hasHandedOver(now: Identity): boolean {
    const before = this.#before
    if (before?.leader !== small.name || now.leader === small.name || now.term !== before.term + 1) return false
    return now.pid === before.pid && this.#wasDiskFull
  }

  /** The peer has come to no harm, and takes writes. */
  async isUnharmed(): Promise<void> {
    deepEqual(this.#doubts, [])
    const now = await this.#identity()
    if (this.#hasHandedOver(now)) this.#before = now
    deepEqual(now, this.#before)
    await eventually(
      'a write through the peer',
      async () =>
        (
          await this.cluster.kubectlOn(small.name, [
            'annotate',
            '--overwrite',
            'namespace',
            'default',
            `probe=${performance.now()}`,
          ])
        ).status === 0,
      patienceMs,
    )
  }

  /** Starts a Pod with this script on the machine, after a look whether that is still bounded. */
  async run(
    name: string,
    script: string,
    container: Partial<Container> = {},
    spec: Partial<PodSpec> = {},
  ): Promise<void> {
    deepEqual(
      [this.#files.limit(this.group, 'memory'), this.#files.limit(this.group, 'pids')],
      [small.memory, small.pids],
    )
    const main = {
      name: 'main',
      image: 'busybox',
      imagePullPolicy: 'IfNotPresent',
      command: ['sh', '-c', script],
      ...container,
    }
    const placed = { nodeSelector: { 'kubernetes.io/hostname': small.name }, terminationGracePeriodSeconds: 1 }
    await this.cluster.local
      .client()
      .resource(pods)
      .create({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace: 'default' },
        spec: { ...placed, containers: [main], ...spec },
      })
  }

  pod(name: string): Promise<Pod> {
    return this.cluster.local.client().resource(pods).get(name, 'default')
  }

  node(): Promise<Node> {
    return this.cluster.local.client().resource(nodes).get(small.name)
  }

  until(what: string, name: string, holds: (pod: Pod) => boolean): Promise<Pod> {
    return eventually(
      `${name}: ${what}`,
      async () => {
        await setTimeout(100)
        const pod = await this.pod(name)
        return holds(pod) ? pod : undefined
      },
      patienceMs,
    )
  }

  /** Answers the message of its eviction. */
  async evicted(name: string): Promise<string> {
    const { status } = await this.until('its eviction', name, (pod) => pod.status?.phase === 'Failed')
    equal(status?.reason, 'Evicted')
    return status?.message ?? ''
  }

  /** The Pod runs, and has never been restarted. */
  async runsOn(name: string): Promise<void> {
    const pod = await this.pod(name)
    deepEqual([isPodReady(pod), pod.status?.containerStatuses?.[0]?.restartCount], [true, 0])
  }

  /** Waits until the disk is far from full. */
  async hasRoom(): Promise<void> {
    await eventually(
      'room on the disk',
      async () => {
        const { bavail, bsize, ffree } = await statfs(this.#folder)
        return bavail * bsize > 200 * mebi && ffree > small.inodes / 2
      },
      patienceMs,
    )
  }

  /** Waits until the Node has just these taints. */
  async tainted(...keys: readonly string[]): Promise<void> {
    const wanted = keys.map((key) => `node.kubernetes.io/${key}`).join()
    await eventually(
      `the taints [${wanted}]`,
      async () => {
        await setTimeout(100)
        return ((await this.node()).spec?.taints ?? []).map(({ key }) => key).join() === wanted
      },
      patienceMs,
    )
  }

  /** Removes the cluster and its disk, also if the watch has failed. */
  stop(): Promise<void> {
    return this.unwatch().finally(() => this.#remove())
  }

  async #remove(): Promise<void> {
    const crashes = this.#cluster?.crashes() ?? []
    await this.#cluster?.local.close()
    await shoal(this.#home, 'down')
    execFileSync('umount', ['--lazy', this.#folder])
    rmSync(`${this.#home}.disk`)
    await shoal(this.#home, 'down', '--purge')
    failOnCrashes(crashes)
  }
}
