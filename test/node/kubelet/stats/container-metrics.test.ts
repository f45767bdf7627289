// The text of /metrics/cadvisor: names and labels that rules for Kubernetes join on, and no figure that nobody has
// counted.
import { deepEqual } from 'node:assert/strict'
import { containerMetricsText, parseInterfaces } from '../../../../node/kubelet/stats/container-metrics.ts'
import type { ContainerUse, Readings } from '../../../../node/kubelet/stats/container-metrics.ts'

const linesOf = (readings: Partial<Readings>): readonly string[] =>
  containerMetricsText({ processors: 2, memoryBytes: 1024, containers: [], pods: [], disks: new Map(), ...readings })
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
const container = (use: ContainerUse) => ({
  namespace: 'shop',
  pod: 'web-1',
  container: 'nginx',
  name: 'abc',
  image: 'nginx:1',
  group: '/kubepods/pod1/abc',
  startedMs: 5_000,
  use,
})
const labels = 'container="nginx",id="/kubepods/pod1/abc",image="nginx:1",name="abc",namespace="shop",pod="web-1"'

describe('kubelet / stats / container metrics', () => {
  it('says what control groups count', () => {
    const use: ContainerUse = {
      cpuNanos: 2e9,
      periods: 4,
      throttledPeriods: 1,
      throttledNanos: 5e8,
      memoryBytes: 100,
      workingSetBytes: 90,
      rssBytes: 60,
      cacheBytes: 40,
      swapBytes: 0,
      disks: [
        { device: '8:0', reads: 1, writes: 2, readBytes: 3, writtenBytes: 4 },
        { device: '0:40', reads: 9, writes: 9, readBytes: 9, writtenBytes: 9 },
      ],
    }
    deepEqual(linesOf({ containers: [container(use)], disks: new Map([['8:0', 'sda']]) }), [
      'machine_cpu_cores 2',
      'machine_memory_bytes 1024',
      ...[
        'container_cpu_usage_seconds_total 2',
        'container_cpu_cfs_periods_total 4',
        'container_cpu_cfs_throttled_periods_total 1',
        'container_cpu_cfs_throttled_seconds_total 0.5',
        'container_memory_usage_bytes 100',
        'container_memory_working_set_bytes 90',
        'container_memory_rss 60',
        'container_memory_cache 40',
        'container_memory_swap 0',
        'container_start_time_seconds 5',
      ].map((line) => line.replace(' ', `{${labels}} `)),
      ...[
        'container_fs_reads_total 1',
        'container_fs_reads_bytes_total 3',
        'container_fs_writes_total 2',
        'container_fs_writes_bytes_total 4',
      ].map((line) => line.replace(' ', `{${labels},device="/dev/sda"} `)),
    ])
  })
  it('leaves out what the sum of processes does not tell', () => {
    deepEqual(
      linesOf({ containers: [container({ cpuNanos: 1e9, workingSetBytes: 9, rssBytes: 9 })] })
        .slice(2)
        .map((line) => line.slice(0, line.indexOf('{'))),
      [
        'container_cpu_usage_seconds_total',
        'container_memory_working_set_bytes',
        'container_memory_rss',
        'container_start_time_seconds',
      ],
    )
  })
  it('says what goes through the interfaces of a Pod', () => {
    const interfaces = parseInterfaces(
      [
        'Inter-|   Receive                                                |  Transmit',
        ' face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed',
        '    lo:     100       1    0    0    0     0          0         0      100       1    0    0    0     0       0          0',
        '  eth0: 1000       10    1    2    0     0          0         0     2000      20    3    4    0     0       0          0',
        '',
      ].join('\n'),
    )
    deepEqual(
      linesOf({ pods: [{ namespace: 'shop', pod: 'web-1', interfaces }] }).slice(2),
      [
        'receive_bytes_total 1000',
        'receive_packets_total 10',
        'receive_packets_dropped_total 2',
        'receive_errors_total 1',
        'transmit_bytes_total 2000',
        'transmit_packets_total 20',
        'transmit_packets_dropped_total 4',
        'transmit_errors_total 3',
      ].map((line) => `container_network_${line.replace(' ', '{interface="eth0",namespace="shop",pod="web-1"} ')}`),
    )
  })
})
