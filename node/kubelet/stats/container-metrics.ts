// The text of /metrics/cadvisor: what containers use and what goes through the networks of their Pods, under the names
// and labels that rules and dashboards for Kubernetes ask for. A figure that nobody has counted is left out. Pure.
// Source: cAdvisor documentation, "Monitoring cAdvisor with Prometheus".
import { expositionText } from '../../base/exposition.ts'
import type { Family, LabelSet, Sample } from '../../base/exposition.ts'
import type { CgroupUse, DiskTraffic } from '../../platform/cgroup-use.ts'
import { pressedResources, type Pressures } from '../../platform/kernel/pressure.ts'

/** What is known of a container: with control groups everything, and otherwise what its processes show. */
export type ContainerUse = Pick<CgroupUse, 'cpuNanos' | 'workingSetBytes' | 'rssBytes'> & Partial<CgroupUse>

export interface ContainerReading {
  readonly namespace: string
  readonly pod: string
  /** The container's name in its Pod. */
  readonly container: string
  /** As the runtime knows it. */
  readonly name: string
  readonly image: string
  /** Its control group; empty without one. */
  readonly group: string
  readonly startedMs: number
  readonly use: ContainerUse
  readonly pressures?: Pressures
}

/** What went through one interface of a Pod. */
export interface InterfaceTraffic {
  readonly interface: string
  readonly receivedBytes: number
  readonly receivedPackets: number
  readonly receiveErrors: number
  readonly receiveDrops: number
  readonly sentBytes: number
  readonly sentPackets: number
  readonly sendErrors: number
  readonly sendDrops: number
}

export interface PodTraffic {
  readonly namespace: string
  readonly pod: string
  readonly interfaces: readonly InterfaceTraffic[]
}

export interface Readings {
  readonly processors: number
  readonly memoryBytes: number
  readonly containers: readonly ContainerReading[]
  readonly pods: readonly PodTraffic[]
  /** Names of disks such as `sda`, by their numbers. */
  readonly disks: ReadonlyMap<string, string>
}

/** The interfaces in /proc/net/dev but the loopback. Source: proc(5). */
export function parseInterfaces(text: string): readonly InterfaceTraffic[] {
  return text
    .split('\n')
    .slice(2)
    .flatMap((line): readonly InterfaceTraffic[] => {
      const [name = '', counts] = line.split(':')
      if (counts === undefined || name.trim() === 'lo') return []
      const [
        receivedBytes = 0,
        receivedPackets = 0,
        receiveErrors = 0,
        receiveDrops = 0,
        ,
        ,
        ,
        ,
        sentBytes = 0,
        sentPackets = 0,
        sendErrors = 0,
        sendDrops = 0,
      ] = counts.trim().split(/\s+/).map(Number)
      return [
        {
          interface: name.trim(),
          receivedBytes,
          receivedPackets,
          receiveErrors,
          receiveDrops,
          sentBytes,
          sentPackets,
          sendErrors,
          sendDrops,
        },
      ]
    })
}

const labelsOf = ({ container, group, image, name, namespace, pod }: ContainerReading): LabelSet => ({
  container,
  id: group,
  image,
  name,
  namespace,
  pod,
})

/** Of containers: name, type, what it says, and the figure. */
const ofContainers: readonly (readonly [
  string,
  Family['type'],
  string,
  (each: ContainerReading) => number | undefined,
])[] = [
  [
    'container_cpu_usage_seconds_total',
    'counter',
    'Processor time that the container has used.',
    ({ use }) => use.cpuNanos / 1e9,
  ],
  [
    'container_cpu_cfs_periods_total',
    'counter',
    "Periods over which the container's processor limit was counted.",
    ({ use }) => use.periods || undefined,
  ],
  [
    'container_cpu_cfs_throttled_periods_total',
    'counter',
    'Those in which it had used up its limit.',
    ({ use }) => (use.periods ? use.throttledPeriods : undefined),
  ],
  [
    'container_cpu_cfs_throttled_seconds_total',
    'counter',
    'Time that it had to wait for that.',
    ({ use }) => (use.periods && use.throttledNanos !== undefined ? use.throttledNanos / 1e9 : undefined),
  ],
  [
    'container_memory_usage_bytes',
    'gauge',
    'Memory in use, with all files that the kernel keeps for it.',
    ({ use }) => use.memoryBytes,
  ],
  [
    'container_memory_working_set_bytes',
    'gauge',
    'Memory that cannot be taken back without loss.',
    ({ use }) => use.workingSetBytes,
  ],
  ['container_memory_rss', 'gauge', 'Memory that belongs to no file.', ({ use }) => use.rssBytes],
  ['container_memory_cache', 'gauge', 'Files that are kept in memory.', ({ use }) => use.cacheBytes],
  ['container_memory_swap', 'gauge', 'Memory that was moved to disk.', ({ use }) => use.swapBytes],
  [
    'container_start_time_seconds',
    'gauge',
    'When the container started, in seconds since 1970.',
    ({ startedMs }) => startedMs / 1000,
  ],
]

const ofPressure: typeof ofContainers = pressedResources.flatMap((resource) =>
  (
    [
      ['waiting', 'some'],
      ['stalled', 'full'],
    ] as const
  ).map(([word, kind]) => [
    `container_pressure_${resource}_${word}_seconds_total`,
    'counter',
    `Time in which ${kind === 'some' ? 'some' : 'all'} processes of the container waited for ${resource}.`,
    ({ pressures }) => (pressures?.[resource] === undefined ? undefined : pressures[resource][kind].total / 1e6),
  ]),
)

const ofDisks: readonly (readonly [string, string, (traffic: DiskTraffic) => number])[] = [
  ['container_fs_reads_total', 'Reads from a disk.', ({ reads }) => reads],
  ['container_fs_reads_bytes_total', 'Bytes read from a disk.', ({ readBytes }) => readBytes],
  ['container_fs_writes_total', 'Writes to a disk.', ({ writes }) => writes],
  ['container_fs_writes_bytes_total', 'Bytes written to a disk.', ({ writtenBytes }) => writtenBytes],
]

const ofInterfaces: readonly (readonly [string, string, (traffic: InterfaceTraffic) => number])[] = [
  ['container_network_receive_bytes_total', 'Bytes that a Pod has received.', ({ receivedBytes }) => receivedBytes],
  [
    'container_network_receive_packets_total',
    'Packets that a Pod has received.',
    ({ receivedPackets }) => receivedPackets,
  ],
  [
    'container_network_receive_packets_dropped_total',
    'Packets for a Pod that were dropped.',
    ({ receiveDrops }) => receiveDrops,
  ],
  [
    'container_network_receive_errors_total',
    'Packets for a Pod that were broken.',
    ({ receiveErrors }) => receiveErrors,
  ],
  ['container_network_transmit_bytes_total', 'Bytes that a Pod has sent.', ({ sentBytes }) => sentBytes],
  ['container_network_transmit_packets_total', 'Packets that a Pod has sent.', ({ sentPackets }) => sentPackets],
  [
    'container_network_transmit_packets_dropped_total',
    'Packets of a Pod that were dropped.',
    ({ sendDrops }) => sendDrops,
  ],
  [
    'container_network_transmit_errors_total',
    'Packets of a Pod that could not be sent.',
    ({ sendErrors }) => sendErrors,
  ],
]

/** The families of /metrics/cadvisor. */
export function containerFamilies({ processors, memoryBytes, containers, pods, disks }: Readings): readonly Family[] {
  const machine = (name: string, help: string, value: number): Family => ({
    name,
    type: 'gauge',
    help,
    samples: [{ labels: {}, value }],
  })
  return [
    machine('machine_cpu_cores', 'Processors of the machine.', processors),
    machine('machine_memory_bytes', 'Memory of the machine.', memoryBytes),
    ...[...ofContainers, ...ofPressure].map(([name, type, help, figure]): Family => ({
      name,
      type,
      help,
      samples: containers.flatMap((each): readonly Sample[] => {
        const value = figure(each)
        return value === undefined ? [] : [{ labels: labelsOf(each), value }]
      }),
    })),
    ...ofDisks.map(([name, help, figure]): Family => ({
      name,
      type: 'counter',
      help,
      samples: containers.flatMap((each) =>
        (each.use.disks ?? []).flatMap((traffic): readonly Sample[] => {
          const disk = disks.get(traffic.device)
          return disk === undefined
            ? []
            : [{ labels: { ...labelsOf(each), device: `/dev/${disk}` }, value: figure(traffic) }]
        }),
      ),
    })),
    ...ofInterfaces.map(([name, help, figure]): Family => ({
      name,
      type: 'counter',
      help,
      samples: pods.flatMap(({ namespace, pod, interfaces }) =>
        interfaces.map((traffic) => ({
          labels: { interface: traffic.interface, namespace, pod },
          value: figure(traffic),
        })),
      ),
    })),
  ]
}

/** The text of /metrics/cadvisor. */
export const containerMetricsText = (readings: Readings): string => expositionText(containerFamilies(readings))
