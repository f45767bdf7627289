// The part of `bench size` about Nodes and Pods, in a process of its own: what the main thread of a daemon has
// to do for so many of them, as any peer and as the one that holds controllers and scheduler. It prints one JSON
// object.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { nodes as nodeType, pods as podType } from '../../../node/client/resource-types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { decide } from '../../../node/scheduler/cycle.ts'
import { plugins } from '../../../node/scheduler/plugins/registry.ts'
import { Snapshot } from '../../../node/scheduler/snapshot.ts'
import { openStore } from '../../../node/store/level-store.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { noVolumes } from '../../support/volumes/volume-fixtures.ts'
import { median } from '../figures.ts'
import { LargeCluster, podsPerApp } from './large-cluster.ts'

/** Numbers of Pods, one after the other. The Nodes grow with them. */
export type SizeOrder = readonly number[]

/** Times are those of the processor, in milliseconds, unless their name says otherwise. */
export interface SizeSample {
  readonly pods: number
  /** Of the main thread, after the collector. */
  readonly memoryMiB: number
  readonly memoryWithWorksMiB: number
  /** A peer takes over controllers and scheduler. */
  readonly takeoverMs: number
  /** The state is as the controllers want it, so they have nothing to write. */
  readonly takeoverWrites: number
  /** Nothing else gets its turn meanwhile, by the clock. */
  readonly longestTurnMs: number
  /** For a new Pod, from its Deployment to its endpoints, on the peer that holds the works. */
  readonly podMs: number
  readonly decisionMs: number
}

export interface SizeAnswer {
  readonly samples: readonly SizeSample[]
  /** Of the largest state. */
  readonly snapshotMiB: number
  readonly snapshotMs: number
  readonly openMs: number
}

const clock = systemClock()
const mebibyte = 2 ** 20
const podsPerNode = 30
/**
 * Applications that are made at once to measure a Pod, and how often. The median counts: the first round builds the
 * scheduler's indexes, and some have a full garbage collection.
 */
const newApps = 10
const rounds = 7
const decisions = 100
const eventShare = 0.2
const rowsTogether = 500

const busyMs = (): number => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

async function costOf(act: () => Promise<unknown>): Promise<number> {
  const before = busyMs()
  await act()
  return busyMs() - before
}

function usedMiB(): number {
  globalThis.gc?.()
  const { heapUsed, external } = process.memoryUsage()
  return (heapUsed + external) / mebibyte
}

/** How long the scheduler thinks about one Pod, with all others in its picture. */
function decisionMs(cluster: LargeCluster): number {
  const snapshot = new Snapshot()
  for (const node of cluster.informers.of(nodeType).cache.list()) snapshot.setNode(node)
  const pods = cluster.informers.of(podType).cache.list()
  for (const pod of pods) snapshot.setPod(pod)
  const random = seededRandom(3)
  const surroundings = { namespaceLabels: () => ({}), suspects: new Set<string>(), volumes: noVolumes }
  const before = busyMs()
  for (let number = 0; number < decisions; number++) {
    const like = pods[number]
    const pod: Pod = {
      ...like,
      metadata: { ...like?.metadata, uid: `new-${number}` },
      spec: { ...like?.spec, containers: like?.spec?.containers ?? [], nodeName: undefined },
    }
    const decision = decide(pod, snapshot.cluster(surroundings), plugins, random)
    if (decision.kind !== 'node') throw new Error(decision.message)
    snapshot.assume(pod, decision.name)
  }
  return (busyMs() - before) / decisions
}

async function costOfPod(cluster: LargeCluster, prefix: string): Promise<number> {
  const costs: number[] = []
  for (let round = 0; round < rounds; round++) {
    const names = Array.from({ length: newApps }, (_, number) => `${prefix}-${round}-${number}`)
    costs.push((await costOf(() => cluster.deploy(names))) / newApps / podsPerApp)
  }
  return median(costs)
}

async function sample(cluster: LargeCluster, pods: number): Promise<SizeSample> {
  await cluster.grow(Math.ceil(pods / podsPerNode))
  await cluster.fill(pods, eventShare)
  const memoryMiB = usedMiB()
  const turns = monitorEventLoopDelay({ resolution: 5 })
  turns.enable()
  // It measures from one of its ticks to the next, so it sees nothing before the first.
  await new Promise((resolve) => setTimeout(resolve, 20))
  const commitsBefore = cluster.api.agreed.commits
  const takeoverMs = await costOf(async () => {
    await cluster.startWorks()
    await cluster.whenQuiet()
  })
  turns.disable()
  const takeoverWrites = cluster.api.agreed.commits - commitsBefore
  const memoryWithWorksMiB = usedMiB()
  const podMs = await costOfPod(cluster, `new-${pods}`)
  await cluster.stopWorks()
  return {
    pods,
    memoryMiB,
    memoryWithWorksMiB,
    takeoverMs,
    takeoverWrites,
    longestTurnMs: turns.max / 1e6,
    podMs,
    decisionMs: decisionMs(cluster),
  }
}

/** The whole state as a newcomer gets it, and as a peer finds it on its disk. */
async function stateOnItsWay(
  cluster: LargeCluster,
): Promise<Pick<SizeAnswer, 'snapshotMiB' | 'snapshotMs' | 'openMs'>> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-size-'))
  const deps = { clock, logger: silentLogger, metrics: noMetrics }
  try {
    const first = await openStore(deps, { directory })
    const rows = cluster.api.agreed.store.range('').items
    for (let at = 0; at < rows.length; at += rowsTogether) {
      first.apply([
        cluster.entryOf(
          1 + at / rowsTogether,
          rows.slice(at, at + rowsTogether).map(({ key, value }) => ({ kind: 'put', key, value, terminating: false })),
        ),
      ])
    }
    const packedMs = busyMs()
    const source = await first.snapshot()
    let bytes = 0
    for (let number = 0; number < source.chunks; number++) bytes += (await source.chunk(number)).length
    source.close()
    const snapshotMs = busyMs() - packedMs
    await first.flush()
    await first.close()
    const openedMs = busyMs()
    const again = await openStore(deps, { directory })
    const openMs = busyMs() - openedMs
    await again.close()
    return { snapshotMiB: bytes / mebibyte, snapshotMs, openMs }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

// The other half of this benchmark wrote it.
const order = JSON.parse(process.argv[2] ?? '') as SizeOrder
const cluster = await LargeCluster.start(Math.ceil(Math.min(...order) / podsPerNode))
// Code that runs for the first time is slow, which would make the smallest cluster look costly, and the growth small.
await cluster.startWorks()
await costOfPod(cluster, 'warm')
await cluster.stopWorks()
const samples: SizeSample[] = []
for (const pods of order) samples.push(await sample(cluster, pods))
const result: SizeAnswer = { samples, ...(await stateOnItsWay(cluster)) }
await cluster.stop()
process.stdout.write(JSON.stringify(result), () => process.exit(0))
