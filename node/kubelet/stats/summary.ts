// What this machine and its containers use, in the two forms in which kubelets say it: the JSON of /stats/summary and the
// metrics of /metrics/resource. Of disks only the whole and the volumes are measured, and networks are not. Pure.
// Source: Kubernetes, stats/v1alpha1 Summary; Kubernetes metrics reference (resource metrics).
import { timestamp } from '../../base/clock.ts'
import { expositionText } from '../../base/exposition.ts'
import type { LabelSet, Sample } from '../../base/exposition.ts'
import type { Pressure, Pressures } from '../../platform/kernel/pressure.ts'
import type { Reading } from '../eviction/signals.ts'
import type { Signal } from '../view.ts'
import type { Room } from '../volumes/guarded-paths.ts'
import type { Usage } from './usage.ts'

/** A container of a Pod with its use. */
export interface ContainerStats {
  readonly namespace: string
  readonly pod: string
  readonly podUid: string
  readonly name: string
  readonly startedMs: number
  readonly usage: Usage
}

/** The newest measures; the machine's are missing until there are two. */
export interface MachineStats {
  readonly nodeName: string
  readonly node: Usage | undefined
  readonly containers: readonly ContainerStats[]
  /** What the machine has left. */
  readonly signals?: readonly Reading[]
}

/** A volume of a Pod with its room. */
export interface VolumeStats {
  readonly podUid: string
  readonly name: string
  readonly claim: { readonly namespace: string; readonly name: string } | undefined
  readonly room: Room
}

/** What the machine has waited for, and by uid each Pod, with its containers by name. */
export interface MachinePressures {
  readonly node: Pressures
  readonly pods: ReadonlyMap<string, { readonly whole: Pressures; readonly containers: ReadonlyMap<string, Pressures> }>
}

const psi = (pressure: Pressure | undefined): object => (pressure === undefined ? {} : { psi: pressure })

function figures(usage: Usage, { cpu, memory, io }: Pressures = {}, availableBytes?: number): object {
  const time = timestamp(usage.atMs)
  return {
    // The reference's summary does not say over which time a rate was taken; readers of the reference skip what they don't know.
    cpu: { time, usageNanoCores: usage.cpuNanoCores, usageCoreNanoSeconds: usage.cpuNanos, windowMs: usage.windowMs, ...psi(cpu) },
    memory: { time, ...(availableBytes === undefined ? {} : { availableBytes }), workingSetBytes: usage.memoryBytes, ...usage.memoryDetails, ...psi(memory) },
    ...(io === undefined ? {} : { io: { time, psi: io } }),
  }
}

function sum(usages: readonly Usage[]): Usage {
  const add = (of: (usage: Usage) => number): number => usages.reduce((total, usage) => total + of(usage), 0)
  return {
    atMs: Math.min(...usages.map((usage) => usage.atMs)), windowMs: Math.max(...usages.map((usage) => usage.windowMs)),
    cpuNanos: add((usage) => usage.cpuNanos), cpuNanoCores: add((usage) => usage.cpuNanoCores), memoryBytes: add((usage) => usage.memoryBytes),
  }
}

const podsOf = (stats: MachineStats): readonly (readonly ContainerStats[])[] => [...Map.groupBy(stats.containers, (each) => each.podUid).values()]

const volumeFigures = ({ name, claim, room }: VolumeStats): object => ({
  name, ...(claim === undefined ? {} : { pvcRef: { name: claim.name, namespace: claim.namespace } }),
  capacityBytes: room.bytes, availableBytes: room.availableBytes, usedBytes: room.bytes - room.freeBytes,
  inodes: room.inodes, inodesFree: room.freeInodes, inodesUsed: room.inodes - room.freeInodes,
})

function diskFigures(time: string, bytes: Reading, inodes: Reading | undefined): object {
  const ofInodes = inodes === undefined ? {} : { inodes: inodes.capacity, inodesFree: inodes.available, inodesUsed: inodes.capacity - inodes.available }
  return { time, capacityBytes: bytes.capacity, availableBytes: bytes.available, usedBytes: bytes.capacity - bytes.available, ...ofInodes }
}

/** The machine, with the figures from which Kubernetes takes its signals of eviction. */
function nodeFigures(usage: Usage, signals: readonly Reading[], pressures: Pressures | undefined): object {
  const time = timestamp(usage.atMs)
  const find = (wanted: Signal): Reading | undefined => signals.find(({ signal }) => signal === wanted)
  const [disk, images, pods, pids] = [find('nodefs.available'), find('imagefs.available'), find('allocatableMemory.available'), find('pid.available')]
  const fs = disk === undefined ? undefined : diskFigures(time, disk, find('nodefs.inodesFree'))
  const imageFs = images === undefined ? fs : diskFigures(time, images, find('imagefs.inodesFree'))
  const podsMemory = pods === undefined ? undefined : { time, availableBytes: pods.available, workingSetBytes: pods.capacity - pods.available }
  return {
    ...figures(usage, pressures, find('memory.available')?.available),
    ...(podsMemory === undefined ? {} : { systemContainers: [{ name: 'pods', memory: podsMemory }] }),
    ...(fs === undefined ? {} : { fs, runtime: { imageFs } }),
    ...(pids === undefined ? {} : { rlimit: { time, maxpid: pids.capacity, curproc: pids.capacity - pids.available } }),
  }
}

/** The document of /stats/summary. */
export function summaryOf(stats: MachineStats, volumes: readonly VolumeStats[] = [], pressures?: MachinePressures): unknown {
  const pods = podsOf(stats).flatMap((containers) => {
    const [first] = containers
    if (first === undefined) return []
    const waited = pressures?.pods.get(first.podUid)
    return [{
      podRef: { name: first.pod, namespace: first.namespace, uid: first.podUid },
      startTime: timestamp(Math.min(...containers.map((each) => each.startedMs))),
      containers: containers.map((each) => ({ name: each.name, startTime: timestamp(each.startedMs), ...figures(each.usage, waited?.containers.get(each.name)) })),
      ...figures(sum(containers.map((each) => each.usage)), waited?.whole),
      ...(volumes.some(({ podUid }) => podUid === first.podUid) ? { volume: volumes.filter(({ podUid }) => podUid === first.podUid).map(volumeFigures) } : {}),
    }]
  })
  return { node: { nodeName: stats.nodeName, ...(stats.node === undefined ? {} : nodeFigures(stats.node, stats.signals ?? [], pressures?.node)) }, pods }
}

/** The text of /metrics/resource. */
export function resourceMetricsText(stats: MachineStats): string {
  const containers = stats.containers.map(({ name, namespace, pod, startedMs, usage }) => ({ labels: { container: name, namespace, pod }, startedMs, usage }))
  const pods = podsOf(stats).flatMap((group) => (group[0] === undefined ? [] : [{ labels: { namespace: group[0].namespace, pod: group[0].pod }, usage: sum(group.map((each) => each.usage)) }]))
  const node = stats.node === undefined ? [] : [{ labels: {}, usage: stats.node }]
  type Row = { readonly labels: LabelSet; readonly usage: Usage }
  const cpu = ({ labels, usage }: Row): Sample => ({ labels, value: usage.cpuNanos / 1e9, atMs: usage.atMs })
  const memory = ({ labels, usage }: Row): Sample => ({ labels, value: usage.memoryBytes, atMs: usage.atMs })
  return expositionText([
    { name: 'container_cpu_usage_seconds_total', type: 'counter', help: '[STABLE] Cumulative cpu time consumed by the container in core-seconds', samples: containers.map(cpu) },
    { name: 'container_memory_working_set_bytes', type: 'gauge', help: '[STABLE] Current working set of the container in bytes', samples: containers.map(memory) },
    { name: 'container_start_time_seconds', type: 'gauge', help: '[STABLE] Start time of the container since unix epoch in seconds', samples: containers.map(({ labels, startedMs }) => ({ labels, value: startedMs / 1000 })) },
    { name: 'node_cpu_usage_seconds_total', type: 'counter', help: '[STABLE] Cumulative cpu time consumed by the node in core-seconds', samples: node.map(cpu) },
    { name: 'node_memory_working_set_bytes', type: 'gauge', help: '[STABLE] Current working set of the node in bytes', samples: node.map(memory) },
    { name: 'pod_cpu_usage_seconds_total', type: 'counter', help: '[STABLE] Cumulative cpu time consumed by the pod in core-seconds', samples: pods.map(cpu) },
    { name: 'pod_memory_working_set_bytes', type: 'gauge', help: '[STABLE] Current working set of the pod in bytes', samples: pods.map(memory) },
  ])
}
