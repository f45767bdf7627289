// How much memory and how many process ids are left: of the whole kernel, and of a control group in either version. It
// is asked every second, so the few lines are read at once: through other threads each file would wake this one four
// times.
// Source: proc(5); Linux documentation, Control Group v2, cgroup-v1 memory and pids.
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expecting } from '../failures.ts'

/** What control groups bound here. Threads count as processes. */
export type Bounded = 'memory' | 'pids'

/** How much there is of something, and how much of that is taken. */
export interface Headroom {
  readonly capacity: number
  readonly used: number
}

/** Answers the text of a file of the kernel; '' if there is none. */
export type KernelFiles = (path: string) => string

/** A group may go while it is read, and a kernel may lack a part or keep it from us. */
export const kernelFiles: KernelFiles = (path) => {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    return expecting(['ENOENT', 'ENOTDIR', 'ENODEV', 'EACCES'], '')(error)
  }
}

const figureOf = (text: string, name: string): number =>
  Number(new RegExp(`^${name}:? +(\\d+)`, 'm').exec(text)?.[1] ?? 0)

/** Version 2 says `max` where there is no bound, and version 1 the largest number that it has. */
function limitOf(text: string): number {
  const value = Number.parseInt(text, 10)
  return Number.isSafeInteger(value) ? value : Infinity
}

/** Of the whole kernel. Caches of files, which it gives back when asked, do not count as used. */
export function kernelHeadroom(what: Bounded, read = kernelFiles): Headroom {
  if (what === 'pids') {
    const capacity = Math.min(limitOf(read('/proc/sys/kernel/pid_max')), limitOf(read('/proc/sys/kernel/threads-max')))
    return { capacity, used: Number(/\/(\d+) /.exec(read('/proc/loadavg'))?.[1] ?? 0) }
  }
  const text = read('/proc/meminfo')
  const capacity = figureOf(text, 'MemTotal') * 1024
  return { capacity, used: capacity - figureOf(text, 'MemAvailable') * 1024 }
}

/** The control groups of a machine. */
export class GroupFiles {
  readonly #isUnified: () => boolean
  readonly #read: KernelFiles

  constructor(isUnified: () => boolean, read = kernelFiles) {
    this.#isUnified = isUnified
    this.#read = read
  }

  /** The file with the bound of a group. */
  limitPath(group: string, what: Bounded): string {
    return this.#path(group, what === 'memory' && !this.#isUnified() ? 'memory.limit_in_bytes' : `${what}.max`)
  }

  /**
   * The bound of a group; Infinity if it has none, and undefined if there is no such group or the kernel cannot bound
   * that.
   */
  limit(group: string, what: Bounded): number | undefined {
    const text = this.#read(this.limitPath(group, what))
    return text === '' ? undefined : limitOf(text)
  }

  /** What a group and those below it hold, without the caches that the kernel takes back before it refuses anything. */
  held(group: string, what: Bounded): number {
    if (what === 'pids') return Number(this.#text(group, 'pids.current'))
    const stat = this.#text(group, 'memory.stat')
    const sum = (...names: readonly string[]): number => names.reduce((total, name) => total + figureOf(stat, name), 0)
    // Version 1 does not tell which of the kernel's own memory is a cache.
    if (!this.#isUnified()) return sum('total_active_anon', 'total_inactive_anon', 'total_unevictable')
    return Math.max(
      0,
      Number(this.#text(group, 'memory.current')) - sum('active_file', 'inactive_file', 'slab_reclaimable'),
    )
  }

  /** The memory of a group without files that were not used for long: the figure by which Kubernetes compares Pods. */
  workingSet(group: string): number {
    const [usage, inactive] = this.#isUnified()
      ? ['memory.current', 'inactive_file']
      : ['memory.usage_in_bytes', 'total_inactive_file']
    return Math.max(0, Number(this.#text(group, usage)) - figureOf(this.#text(group, 'memory.stat'), inactive))
  }

  /** Undefined unless the group has a bound. */
  headroom(group: string, what: Bounded): Headroom | undefined {
    const capacity = this.limit(group, what) ?? Infinity
    return capacity === Infinity ? undefined : { capacity, used: this.held(group, what) }
  }

  /**
   * Of the machine in which `group` lies: the kernel's, or that of a group above with a tighter bound, as a container
   * has.
   */
  machineHeadroom(group: string, what: Bounded): Headroom {
    const rooms = [
      kernelHeadroom(what, this.#read),
      ...groupsAbove(group).flatMap((each) => this.headroom(each, what) ?? []),
    ]
    const capacity = Math.min(...rooms.map((each) => each.capacity))
    const available = Math.min(...rooms.map((each) => each.capacity - each.used))
    return { capacity, used: capacity - available }
  }

  #text(group: string, file: string): string {
    return this.#read(this.#path(group, file))
  }

  /** Each controller of version 1 has a tree of its own. */
  #path(group: string, file: string): string {
    return join('/sys/fs/cgroup', this.#isUnified() ? '' : file.slice(0, file.indexOf('.')), group, file)
  }
}

function groupsAbove(group: string): readonly string[] {
  const parent = dirname(join('/', group))
  return parent === '/' ? [parent] : [parent, ...groupsAbove(parent)]
}
