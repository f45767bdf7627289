// What a control group has used: processor, memory and disks, as the kernel counts it, for the group and all below it.
// Read when somebody asks, in either version. Source: Linux documentation, Control Group v2; cgroup-v1 memory, cpuacct,
// blkio; sched-bwc.
import { readFile, readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { expecting } from './failures.ts'
import { kernelTable } from './kernel/table.ts'

/** What went to and from one disk. */
export interface DiskTraffic {
  /** Major and minor number, as `8:0`. */
  readonly device: string
  readonly reads: number
  readonly writes: number
  readonly readBytes: number
  readonly writtenBytes: number
}

export interface CgroupUse {
  readonly cpuNanos: number
  /**
   * Periods in which the group could have used up its part of the processors, and those in which it had to wait; 0
   * without a limit.
   */
  readonly periods: number
  readonly throttledPeriods: number
  readonly throttledNanos: number
  readonly memoryBytes: number
  /** Without files that were not used for long: the kernel takes them back first. */
  readonly workingSetBytes: number
  /** Memory that belongs to no file. */
  readonly rssBytes: number
  readonly cacheBytes: number
  readonly swapBytes: number
  readonly disks: readonly DiskTraffic[]
}

/** The lines `name value` of a file of the kernel. */
function valuesOf(text: string): (name: string) => number {
  const values = new Map(
    text
      .split('\n')
      .map((line): readonly [string, number] => [
        line.slice(0, line.indexOf(' ')),
        Number(line.slice(line.indexOf(' ') + 1)),
      ]),
  )
  return (name) => values.get(name) ?? 0
}

const wholeOf = (text: string): number => Number(text.trim()) || 0

/** Files of a group in the one hierarchy of version 2, by name; '' for one that is missing. */
export function parseUnified(file: (name: string) => string): CgroupUse {
  const [cpu, memory, memoryBytes] = [
    valuesOf(file('cpu.stat')),
    valuesOf(file('memory.stat')),
    wholeOf(file('memory.current')),
  ]
  const disks = file('io.stat')
    .split('\n')
    .flatMap((line): readonly DiskTraffic[] => {
      const [device = '', ...fields] = line.trim().split(' ')
      const of = valuesOf(fields.map((field) => field.replace('=', ' ')).join('\n'))
      return fields.length === 0
        ? []
        : [{ device, reads: of('rios'), writes: of('wios'), readBytes: of('rbytes'), writtenBytes: of('wbytes') }]
    })
  return {
    cpuNanos: cpu('usage_usec') * 1000,
    periods: cpu('nr_periods'),
    throttledPeriods: cpu('nr_throttled'),
    throttledNanos: cpu('throttled_usec') * 1000,
    memoryBytes,
    workingSetBytes: Math.max(0, memoryBytes - memory('inactive_file')),
    rssBytes: memory('anon'),
    cacheBytes: memory('file'),
    swapBytes: wholeOf(file('memory.swap.current')),
    disks,
  }
}

/** Lines such as `8:0 Read 4096`, by device and word. */
function countsOf(text: string): ReadonlyMap<string, (word: string) => number> {
  const lines = text
    .split('\n')
    .map((line) => line.split(' '))
    .filter((parts) => parts.length === 3)
  return new Map(
    [...Map.groupBy(lines, ([device = '']) => device)].map(([device, own]) => [
      device,
      valuesOf(own.map(([, word, count]) => `${word} ${count}`).join('\n')),
    ]),
  )
}

/** The same for version 1, where each controller has files of its own. */
export function parseHierarchies(file: (name: string) => string): CgroupUse {
  const [cpu, memory, memoryBytes] = [
    valuesOf(file('cpu/cpu.stat')),
    valuesOf(file('memory/memory.stat')),
    wholeOf(file('memory/memory.usage_in_bytes')),
  ]
  const [bytes, counts] = [
    countsOf(file('blkio/blkio.throttle.io_service_bytes_recursive')),
    countsOf(file('blkio/blkio.throttle.io_serviced_recursive')),
  ]
  const disks = [...bytes].map(([device, of]) => ({
    device,
    reads: counts.get(device)?.('Read') ?? 0,
    writes: counts.get(device)?.('Write') ?? 0,
    readBytes: of('Read'),
    writtenBytes: of('Write'),
  }))
  return {
    cpuNanos: wholeOf(file('cpuacct/cpuacct.usage')),
    periods: cpu('nr_periods'),
    throttledPeriods: cpu('nr_throttled'),
    throttledNanos: cpu('throttled_time'),
    memoryBytes,
    workingSetBytes: Math.max(0, memoryBytes - memory('total_inactive_file')),
    rssBytes: memory('total_rss'),
    cacheBytes: memory('total_cache'),
    swapBytes: memory('total_swap'),
    disks,
  }
}

const unifiedFiles = ['cpu.stat', 'memory.stat', 'memory.current', 'memory.swap.current', 'io.stat']
const hierarchyFiles = [
  'cpuacct/cpuacct.usage',
  'cpu/cpu.stat',
  'memory/memory.stat',
  'memory/memory.usage_in_bytes',
  'blkio/blkio.throttle.io_service_bytes_recursive',
  'blkio/blkio.throttle.io_serviced_recursive',
]

/** A group goes while it is read, and parts may be left out of a kernel. */
const orNothing = expecting(['ENOENT', 'ENODEV', 'EOPNOTSUPP'], '')

/** Each controller of version 1 has a tree of its own, which `file` then begins with. */
const fileOf = (root: string, group: string, file: string): string => join(root, dirname(file), group, basename(file))

/**
 * The CPU time and the working set of a group; undefined if it is gone. It is for those who ask often, and reads in
 * this thread: handing the files to another one costs more than reading them.
 */
export function readCgroupCounters(
  group: string,
  isUnified: boolean,
  root = '/sys/fs/cgroup',
): { readonly cpuNanos: number; readonly memoryBytes: number } | undefined {
  const read = (file: string): string => {
    try {
      return kernelTable(fileOf(root, group, file)) ?? ''
    } catch (error) {
      return orNothing(error)
    }
  }
  const [total, inactive] = isUnified
    ? [read('memory.current'), /^inactive_file (\d+)/m.exec(read('memory.stat'))]
    : [read('memory/memory.usage_in_bytes'), /^total_inactive_file (\d+)/m.exec(read('memory/memory.stat'))]
  // Last, so that it tells of a group that went meanwhile.
  const cpu = read(isUnified ? 'cpu.stat' : 'cpuacct/cpuacct.usage')
  if (cpu === '') return undefined
  return {
    cpuNanos: isUnified ? valuesOf(cpu)('usage_usec') * 1000 : wholeOf(cpu),
    memoryBytes: Math.max(0, wholeOf(total) - Number(inactive?.[1] ?? 0)),
  }
}

/** A group with what it has used, and one of its processes. */
export interface CgroupReading extends CgroupUse {
  readonly path: string
  readonly process: number | undefined
}

/**
 * Reads the groups directly below `parent` (`/kubepods/podX`), by their last names. Empty if there is no such group.
 */
export async function readCgroupsBelow(
  parent: string,
  isUnified: boolean,
  root = '/sys/fs/cgroup',
): Promise<ReadonlyMap<string, CgroupReading>> {
  const pathOf = (group: string, file: string): string => fileOf(root, group, file)
  const [files, processes] = isUnified ? [unifiedFiles, 'cgroup.procs'] : [hierarchyFiles, 'memory/cgroup.procs']
  const entries = await readdir(dirname(pathOf(parent, processes)), { withFileTypes: true }).catch(
    expecting(['ENOENT'], []),
  )
  const read = await Promise.all(
    entries
      .filter((entry) => entry.isDirectory())
      .map(async ({ name }): Promise<readonly [string, CgroupReading]> => {
        const path = join(parent, name)
        const texts = new Map(
          await Promise.all(
            [...files, processes].map(async (file): Promise<readonly [string, string]> => [
              file,
              await readFile(pathOf(path, file), 'utf8').catch(orNothing),
            ]),
          ),
        )
        const textOf = (file: string): string => texts.get(file) ?? ''
        const process = Number.parseInt(textOf(processes), 10)
        return [
          name,
          {
            ...(isUnified ? parseUnified(textOf) : parseHierarchies(textOf)),
            path,
            process: process > 0 ? process : undefined,
          },
        ]
      }),
  )
  return new Map(read)
}
