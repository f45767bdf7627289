// Looks up what the containers of this machine use and what goes through the networks of their Pods, whenever somebody
// asks for it: nothing is read in between. With control groups the kernel has counted; without them (rootless) the
// processes are summed.
import { readFile } from 'node:fs/promises'
import type { Clock } from '../../base/clock.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { readCgroupsBelow } from '../../platform/cgroup-use.ts'
import type { CgroupReading } from '../../platform/cgroup-use.ts'
import { expecting } from '../../platform/failures.ts'
import { readPressures } from '../../platform/kernel/pressure.ts'
import type { Machine } from '../machine.ts'
import type { Runtime, RuntimeContainer } from '../runtime/types.ts'
import { containerNameLabel, podUidLabel } from '../spec/configs.ts'
import { containersOf, identityOf, specOf } from '../view.ts'
import type { StatsCollector } from './collector.ts'
import { parseInterfaces } from './container-metrics.ts'
import type { ContainerReading, PodTraffic, Readings } from './container-metrics.ts'
import { readProcesses } from './processes.ts'
import type { MachinePressures } from './summary.ts'

export interface ContainerReaderDeps {
  readonly runtime: Pick<Runtime, 'listContainers'>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly pods: () => readonly Pod[]
  /** The control group of a Pod; undefined where there are none. */
  readonly groupOf: (pod: Pod) => Promise<string | undefined>
  readonly isRootless: boolean
  readonly firstProcesses: StatsCollector['firstProcesses']
  readonly machine: () => Machine
}

/** A running container with one of its processes, through which its network is seen. */
interface Found {
  readonly reading: ContainerReading
  readonly process: number | undefined
}

/** Reads everything once. Rejects when the runtime does. */
export async function readContainers(deps: ContainerReaderDeps): Promise<Readings> {
  const machine = deps.machine()
  const running = (await deps.runtime.listContainers()).filter((each) => each.state === 'running')
  const summed = deps.isRootless ? await sumProcesses(deps, running) : undefined
  const found = await Promise.all(
    deps.pods().map(async (pod) => {
      const containers = running.filter((each) => each.labels[podUidLabel] === identityOf(pod).uid)
      const own =
        containers.length === 0
          ? []
          : (summed?.(pod, containers) ??
            byGroups(
              pod,
              containers,
              await readCgroupsBelow((await deps.groupOf(pod)) ?? '', machine.cgroups.isUnified),
            ))
      const hasPressure = machine.cgroups.isUnified && !deps.isRootless
      const readings = own.map(async ({ reading }) =>
        hasPressure ? { ...reading, pressures: await readPressures(reading.group) } : reading,
      )
      return { containers: await Promise.all(readings), traffic: await readTraffic(pod, own) }
    }),
  )
  return {
    processors: machine.processors,
    memoryBytes: machine.memoryBytes,
    containers: found.flatMap((each) => each.containers),
    pods: found.flatMap((each) => each.traffic),
    disks: await diskNames(),
  }
}

/** What the machine, its Pods and their containers have waited for. Groups of version 1 do not count that. */
export async function readMachinePressures(deps: ContainerReaderDeps): Promise<MachinePressures> {
  const node = await readPressures()
  if (deps.isRootless || !deps.machine().cgroups.isUnified) return { node, pods: new Map() }
  const { containers } = await readContainers(deps)
  const pods = await Promise.all(
    deps.pods().map(async (pod) => {
      const { namespace, name, uid } = identityOf(pod)
      const own = containers.filter((each) => each.namespace === namespace && each.pod === name)
      const whole = await readPressures(await deps.groupOf(pod))
      return [
        uid,
        { whole, containers: new Map(own.map(({ container, pressures = {} }) => [container, pressures])) },
      ] as const
    }),
  )
  return { node, pods: new Map(pods) }
}

/** The names of this machine's disks by their numbers. */
async function diskNames(): Promise<ReadonlyMap<string, string>> {
  const text = await readFile('/proc/partitions', 'utf8').catch(expecting(['ENOENT'], ''))
  return new Map(
    [...text.matchAll(/^ *(\d+) +(\d+) +\d+ (\S+)$/gm)].map(([, major, minor, name = '']) => [
      `${major}:${minor}`,
      name,
    ]),
  )
}

function describe(
  pod: Pod,
  { id, createdMs, labels, name }: RuntimeContainer,
): Omit<ContainerReading, 'use' | 'group'> {
  const { namespace, name: podName } = identityOf(pod)
  const container = labels[containerNameLabel] ?? name
  // The runtime may only know the image by its digest; people look for the name that they have written.
  const image = containersOf(pod).find((each) => each.container.name === container)?.container.image ?? ''
  return { namespace, pod: podName, container, name: id, image, startedMs: createdMs }
}

function byGroups(
  pod: Pod,
  containers: readonly RuntimeContainer[],
  groups: ReadonlyMap<string, CgroupReading>,
): readonly Found[] {
  return containers.flatMap((container) => {
    // Runtimes that have systemd make the group put the id into a longer name.
    const use = [...groups].find(([name]) => name.includes(container.id))?.[1]
    return use === undefined
      ? []
      : [{ reading: { ...describe(pod, container), group: use.path, use }, process: use.process }]
  })
}

async function sumProcesses(
  deps: ContainerReaderDeps,
  all: readonly RuntimeContainer[],
): Promise<(pod: Pod, containers: readonly RuntimeContainer[]) => readonly Found[]> {
  const firsts = await deps.firstProcesses(all)
  const uses = await readProcesses(firsts, deps.clock.wallMs())
  return (pod, containers) =>
    containers.flatMap((container) => {
      const use = uses.get(container.id)
      return use === undefined
        ? []
        : [
            {
              reading: {
                ...describe(pod, container),
                group: '',
                use: { cpuNanos: use.cpuNanos, workingSetBytes: use.memoryBytes, rssBytes: use.memoryBytes },
              },
              process: firsts.get(container.id),
            },
          ]
    })
}

/** What went through the network of a Pod; nothing for one in the machine's own, whose traffic is not the Pod's. */
async function readTraffic(pod: Pod, containers: readonly Found[]): Promise<readonly PodTraffic[]> {
  const process = containers.find((each) => each.process !== undefined)?.process
  if (specOf(pod).hostNetwork === true || process === undefined) return []
  // The process may have ended since.
  const text = await readFile(`/proc/${process}/net/dev`, 'utf8').catch(
    expecting(['ENOENT', 'ESRCH', 'EINVAL', 'EACCES'], ''),
  )
  const { namespace, name } = identityOf(pod)
  return text === '' ? [] : [{ namespace, pod: name, interfaces: parseInterfaces(text) }]
}
