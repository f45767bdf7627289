// How long processes had to wait for processors, memory and disks: on the whole machine, or in a control group of
// version 2.
// Source: Linux documentation, "PSI - Pressure Stall Information".
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expecting } from '../failures.ts'

/** The share of the time in percent, over the last 10, 60 and 300 seconds, and all of that time in microseconds. */
export interface Stall {
  readonly avg10: number
  readonly avg60: number
  readonly avg300: number
  readonly total: number
}

/** The time in which some of the processes waited, and that in which all did. */
export interface Pressure {
  readonly some: Stall
  readonly full: Stall
}

/** What can be waited for. */
export const pressedResources = ['cpu', 'memory', 'io'] as const

/** By resource; without those that the kernel does not count. */
export type Pressures = { readonly [resource in (typeof pressedResources)[number]]?: Pressure }

/** Reads one file of the kernel. Before Linux 5.13 that of processors has no line `full`. Pure. */
export function parsePressure(text: string): Pressure {
  const stall = (kind: keyof Pressure): Stall => {
    const line = new RegExp(`^${kind} avg10=(\\S+) avg60=(\\S+) avg300=(\\S+) total=(\\d+)`, 'm').exec(text)
    const [, avg10 = 0, avg60 = 0, avg300 = 0, total = 0] = line?.map(Number) ?? []
    return { avg10, avg60, avg300, total }
  }
  return { some: stall('some'), full: stall('full') }
}

/** A group goes while it is read, and a kernel may be built or started without these counts. */
const orNothing = expecting(['ENOENT', 'ENODEV', 'EOPNOTSUPP', 'ENOTSUP'], '')

/** Those of a group; without one, those of the machine. */
export async function readPressures(group?: string): Promise<Pressures> {
  const read = await Promise.all(
    pressedResources.map(async (resource) => {
      const path =
        group === undefined ? `/proc/pressure/${resource}` : join('/sys/fs/cgroup', group, `${resource}.pressure`)
      const text = await readFile(path, 'utf8').catch(orNothing)
      return text === '' ? [] : [[resource, parsePressure(text)]]
    }),
  )
  return Object.fromEntries(read.flat())
}
