// What this machine has: processors, memory, disk and kernel, read from /proc, /sys and /etc. Read only.
import { readFileSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { arch, cpus, release } from 'node:os'
import { cgroupAbilities } from '../platform/cgroups.ts'
import type { CgroupAbilities } from '../platform/cgroups.ts'
import { GroupFiles } from '../platform/kernel/headroom.ts'

export interface Machine {
  readonly processors: number
  /** Of a machine in a container that has a limit, this is the limit. */
  readonly memoryBytes: number
  /** The most processes and threads that it can have, likewise. */
  readonly processes: number
  readonly swapBytes: number
  readonly architecture: string
  readonly kernel: string
  readonly osImage: string
  readonly machineId: string
  readonly bootId: string
  readonly systemUuid: string
  readonly cgroups: CgroupAbilities
}

export interface MachineUse {
  readonly diskBytes: number
  readonly diskAvailableBytes: number
}

/** The kernel answers at once, and few lines. Read by other threads, each of these would wake this one four times. */
function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return ''
  }
}

function memoryFigure(name: string): number {
  const match = new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(readText('/proc/meminfo'))
  return Number(match?.[1] ?? 0) * 1024
}

/** The architecture as Kubernetes names it. */
export const architectureName = (name: string): string => (name === 'x64' ? 'amd64' : name)

/** What does not change while the daemon runs. `podsGroup` is the control group of its Pods: the groups above it may bound the machine. */
export async function readMachine(podsGroup = ''): Promise<Machine> {
  const cgroups = await cgroupAbilities()
  const files = new GroupFiles(() => cgroups.isUnified)
  const machineId = readText('/etc/machine-id')
  const systemUuid = readText('/sys/class/dmi/id/product_uuid')
  return {
    processors: cpus().length,
    memoryBytes: files.machineHeadroom(podsGroup, 'memory').capacity,
    processes: files.machineHeadroom(podsGroup, 'pids').capacity,
    swapBytes: memoryFigure('SwapTotal'),
    architecture: architectureName(arch()),
    kernel: release(),
    osImage: /^PRETTY_NAME="?([^"\n]*)"?$/m.exec(readText('/etc/os-release'))?.[1] ?? 'Linux',
    machineId,
    bootId: readText('/proc/sys/kernel/random/boot_id'),
    systemUuid: systemUuid === '' ? machineId : systemUuid,
    cgroups,
  }
}

/** How much of the disk of a folder is in use now. */
export async function readUse(folder: string): Promise<MachineUse> {
  const disk = await statfs(folder)
  return {
    diskBytes: disk.blocks * disk.bsize,
    diskAvailableBytes: disk.bavail * disk.bsize,
  }
}
