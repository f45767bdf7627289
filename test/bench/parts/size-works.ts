// The part of `bench size` about Nodes and Pods, in a process of its own: what the main thread of a daemon has
// to do for so many of them, as any peer and as the one that holds controllers and scheduler. It prints one JSON object.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import type { MembershipView } from '../../../node/base/views.ts'
import { nodes as nodeType, pods as podType } from '../../../node/client/resource-types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { FlowsDriver } from '../../../node/network/proxy/flows-driver.ts'
import { Frontends } from '../../../node/network/proxy/frontends.ts'
import type { Rule } from '../../../node/network/proxy/model.ts'
import { NftDriver } from '../../../node/network/proxy/nft-driver.ts'
import { Proxy } from '../../../node/network/proxy/proxy.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { decide } from '../../../node/scheduler/cycle.ts'
import { plugins } from '../../../node/scheduler/plugins/registry.ts'
import { Snapshot } from '../../../node/scheduler/snapshot.ts'
import { openStore } from '../../../node/store/level-store.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { noVolumes } from '../../support/volume-fixtures.ts'
import { LargeCluster, podsPerApp } from './large-cluster.ts'

export interface SizeOrder {
  readonly nodes: number
  /** Numbers of Pods, one after the other. */
  readonly pods: readonly number[]
}

/** Times are those of the processor, in milliseconds, unless their name says otherwise. */
export interface SizeSample {
  readonly pods: number
  /** Of the main thread, after the collector. */
  readonly memoryMiB: number
  readonly memoryWithWorksMiB: number
  /** All Pods, as the API server finds them. */
  readonly listMs: number
  /** A peer takes over controllers and scheduler. */
  readonly takeoverMs: number
  /** Nothing else gets its turn meanwhile, by the clock. */
  readonly longestTurnMs: number
  /** For a new Pod, from its Deployment to its endpoints, on the peer that holds the works. */
  readonly podMs: number
  readonly decisionMs: number
  /** For one change on any peer: state, history, watches, copies of objects and rules of Services. */
  readonly changeMs: number
}

export interface SizeAnswer {
  readonly samples: readonly SizeSample[]
  readonly changesPerPod: number
  readonly bytesPerChange: number
  /** Of the largest state. */
  readonly snapshotMiB: number
  readonly snapshotMs: number
  readonly openMs: number
}

const clock = systemClock()
const self = 'node-000'
const mebibyte = 2 ** 20
/** Applications that are made, and followed, to measure a Pod and a change. */
const newApps = 10
const decisions = 100
const eventShare = 0.2
const rowsTogether = 500
/** Turns of the loop after a change, so that each is followed by itself, as when others make them one at a time. */
const turnsBetween = 5

/** Finds out what of the rules is to be changed, and tells no kernel: `bench proxy` measures that. */
class ThinkingDriver extends NftDriver {
  readonly #known = new Frontends([])

  override apply(rules: readonly Rule[]): Promise<void> {
    this.#known.replace(rules)
    return Promise.resolve()
  }
}

/** No connection is tracked here. */
class NoFlows extends FlowsDriver {
  override targets(): Promise<readonly never[]> {
    return Promise.resolve([])
  }

  override purge(): void {}
}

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
    const pod: Pod = { ...like, metadata: { ...like?.metadata, uid: `new-${number}` }, spec: { ...like?.spec, containers: like?.spec?.containers ?? [], nodeName: undefined } }
    const decision = decide(pod, snapshot.cluster(surroundings), plugins, random)
    if (decision.kind !== 'node') throw new Error(decision.message)
    snapshot.assume(pod, decision.name)
  }
  return (busyMs() - before) / decisions
}

/** What others change, one change after the other, with the rules of Services kept up to date. */
async function changeMs(cluster: LargeCluster): Promise<number> {
  const membership: MembershipView = { members: () => cluster.nodeNames.map((name) => ({ name, peerId: name, state: 'alive', sinceMs: 0 })), onChange: () => () => undefined }
  const [driver, flows] = [new ThinkingDriver([], silentLogger), new NoFlows([], silentLogger)]
  const proxy = new Proxy({ informers: cluster.informers, membership, driver, flows, clock, logger: silentLogger, metrics: noMetrics }, self)
  await proxy.start()
  const changes = Array.from({ length: newApps }, () => cluster.next()).flat()
  const spent = await costOf(async () => {
    for (const writes of changes) {
      await cluster.api.agreed.commit({ conditions: [], writes })
      for (let turn = 0; turn < turnsBetween; turn++) await new Promise((resolve) => setImmediate(resolve))
    }
  })
  await proxy.stop()
  return spent / changes.length
}

async function sample(cluster: LargeCluster, pods: number): Promise<SizeSample> {
  await cluster.fill(pods, eventShare)
  const memoryMiB = usedMiB()
  const listMs = await costOf(() => Promise.resolve(cluster.api.agreed.store.range('/registry/core/pods/').items.length))
  const turns = monitorEventLoopDelay({ resolution: 5 })
  turns.enable()
  // It measures from one of its ticks to the next, so it sees nothing before the first.
  await new Promise((resolve) => setTimeout(resolve, 20))
  const takeoverMs = await costOf(async () => {
    await cluster.startWorks()
    await cluster.whenQuiet()
  })
  turns.disable()
  const memoryWithWorksMiB = usedMiB()
  const names = Array.from({ length: newApps }, (_, number) => `new-${pods}-${number}`)
  const podMs = await costOf(() => cluster.deploy(names)) / newApps / podsPerApp
  await cluster.stopWorks()
  return { pods, memoryMiB, memoryWithWorksMiB, listMs, takeoverMs, longestTurnMs: turns.max / 1e6, podMs, decisionMs: decisionMs(cluster), changeMs: await changeMs(cluster) }
}

/** The whole state as a newcomer gets it, and as a peer finds it on its disk. */
async function stateOnItsWay(cluster: LargeCluster): Promise<Pick<SizeAnswer, 'snapshotMiB' | 'snapshotMs' | 'openMs'>> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-size-'))
  const deps = { clock, logger: silentLogger, metrics: noMetrics }
  try {
    const first = await openStore(deps, { directory })
    const rows = cluster.api.agreed.store.range('').items
    for (let at = 0; at < rows.length; at += rowsTogether) {
      first.apply([cluster.entryOf(1 + at / rowsTogether, rows.slice(at, at + rowsTogether).map(({ key, value }) => ({ kind: 'put', key, value, terminating: false })))])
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
const cluster = await LargeCluster.start(order.nodes)
const samples: SizeSample[] = []
for (const pods of order.pods) samples.push(await sample(cluster, pods))
const result: SizeAnswer = { samples, changesPerPod: cluster.changesPerApp / podsPerApp, bytesPerChange: cluster.bytesPerChange, ...await stateOnItsWay(cluster) }
await cluster.stop()
process.stdout.write(JSON.stringify(result), () => process.exit(0))
