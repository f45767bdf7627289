// The two documents of a kubelet's measures.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readMachineUse } from '../../../../node/kubelet/stats/processes.ts'
import { resourceMetricsText, summaryOf } from '../../../../node/kubelet/stats/summary.ts'
import type { MachineStats } from '../../../../node/kubelet/stats/summary.ts'
import { parsePressure } from '../../../../node/platform/kernel/pressure.ts'

const usage = (cores: number, memoryBytes: number) => ({ atMs: 1_700_000_000_000, windowMs: 5_000, cpuNanos: cores * 10, cpuNanoCores: cores, memoryBytes })
const container = (name: string, cores: number) => ({ namespace: 'shop', pod: 'web', podUid: 'u1', name, startedMs: 1_699_999_000_000, usage: usage(cores, 100) })
const stats: MachineStats = { nodeName: 'n1', node: usage(9, 900), containers: [container('nginx', 3), container('side', 4)] }

describe('kubelet / stats / summary', () => {
  it('names Pods with their containers and the sum of them', () => {
    const time = '2023-11-14T22:13:20Z'
    const shown = (cores: number, memory: number) => ({ cpu: { time, usageNanoCores: cores, usageCoreNanoSeconds: cores * 10, windowMs: 5_000 }, memory: { time, workingSetBytes: memory } })
    deepEqual(summaryOf(stats), {
      node: { nodeName: 'n1', ...shown(9, 900) },
      pods: [{
        podRef: { name: 'web', namespace: 'shop', uid: 'u1' }, startTime: '2023-11-14T21:56:40Z',
        containers: [{ name: 'nginx', startTime: '2023-11-14T21:56:40Z', ...shown(3, 100) }, { name: 'side', startTime: '2023-11-14T21:56:40Z', ...shown(4, 100) }],
        ...shown(7, 200),
      }],
    })
    const room = { bytes: 100, freeBytes: 40, availableBytes: 30, inodes: 9, freeInodes: 4 }
    const { pods: [pod] } = summaryOf(stats, [{ podUid: 'u1', name: 'data', claim: { namespace: 'shop', name: 'books' }, room }, { podUid: 'u2', name: 'tmp', claim: undefined, room }]) as { readonly pods: readonly [{ readonly volume: unknown }] }
    deepEqual(pod.volume, [{ name: 'data', pvcRef: { name: 'books', namespace: 'shop' }, capacityBytes: 100, availableBytes: 30, usedBytes: 60, inodes: 9, inodesFree: 4, inodesUsed: 5 }])
    deepEqual(summaryOf({ nodeName: 'n1', node: undefined, containers: [] }), { node: { nodeName: 'n1' }, pods: [] })
  })

  it('says what the machine, Pods and containers have waited for', () => {
    const psi = parsePressure('some avg10=1.35 avg60=2.28 avg300=15.31 total=238\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=7\n')
    deepEqual(psi, { some: { avg10: 1.35, avg60: 2.28, avg300: 15.31, total: 238 }, full: { avg10: 0, avg60: 0, avg300: 0, total: 7 } })
    const pods = new Map([['u1', { whole: { memory: psi }, containers: new Map([['side', { io: psi }]]) }]])
    const { node, pods: [pod] } = JSON.parse(JSON.stringify(summaryOf(stats, [], { node: { cpu: psi }, pods })))
    deepEqual([node.cpu.psi, pod.memory.psi, pod.containers[1].io.psi, pod.containers[0].io], [psi, psi, psi, undefined])
  })

  it('writes metrics with the labels of the reference', () => {
    const text = resourceMetricsText(stats)
    match(text, /^container_cpu_usage_seconds_total\{container="nginx",namespace="shop",pod="web"\} 3e-8 1700000000000$/m)
    match(text, /^pod_memory_working_set_bytes\{namespace="shop",pod="web"\} 200 1700000000000$/m)
    match(text, /^node_memory_working_set_bytes 900 1700000000000$/m)
    equal(text.split('\n').filter((line) => line.startsWith('# TYPE')).length, 7)
  })
  it("has the machine's total and anonymous memory, which clients expect to be there", () => {
    const measured = { ...usage(9, 900), ...readMachineUse(1) }
    const { memory } = JSON.parse(JSON.stringify(summaryOf({ ...stats, node: measured }))).node
    ok(memory.rssBytes > 0 && memory.usageBytes > memory.rssBytes, JSON.stringify(memory))
  })
  it('tells what the machine has left where Kubernetes tells it', () => {
    const names = ['memory.available', 'allocatableMemory.available', 'nodefs.available', 'nodefs.inodesFree', 'pid.available'] as const
    const signals = names.map((signal, at) => ({ signal, capacity: 100, available: at + 1, threshold: 0 }))
    const { node } = JSON.parse(JSON.stringify(summaryOf({ ...stats, signals })))
    deepEqual([node.memory.availableBytes, node.systemContainers[0].memory.availableBytes, node.fs.availableBytes, node.runtime.imageFs.inodesFree, node.rlimit.curproc], [1, 2, 3, 4, 95])
  })
})
