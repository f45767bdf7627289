// What Pods and the machine used in the last hour, a point a minute, in memory only: a daemon that starts anew begins
// anew. Pure but for what it keeps.
import { pastPodsMost, pastSpanMs, pastStepMs } from '../limits.ts'
import type { MachineStats } from './summary.ts'
import type { Usage } from './usage.ts'

/** When the minute began in ms, the processors that were used on average, and the most memory in bytes. */
export type PastPoint = readonly [atMs: number, cores: number, bytes: number]

/** The points, the oldest first; those of Pods by their uid. */
export interface PastUse {
  readonly spanMs: number
  readonly node: readonly PastPoint[]
  readonly pods: { readonly [uid: string]: readonly PastPoint[] }
}

/** What has been measured since the minute began. */
interface Minute {
  count: number
  cores: number
  bytes: number
}

const machine = ''

export class UsagePast {
  readonly #points = new Map<string, PastPoint[]>()
  #minute = new Map<string, Minute>()
  #beganMs = 0

  /** Takes in one measure of everything. */
  note({ node, containers }: MachineStats, atMs: number): void {
    const beganMs = atMs - (atMs % pastStepMs)
    if (beganMs !== this.#beganMs) this.#turn(beganMs)
    const use = new Map<string, { cores: number; bytes: number }>()
    const add = (key: string, { cpuNanoCores, memoryBytes }: Usage): void => {
      const sum = use.get(key) ?? { cores: 0, bytes: 0 }
      use.set(key, { cores: sum.cores + cpuNanoCores / 1e9, bytes: sum.bytes + memoryBytes })
    }
    if (node !== undefined) add(machine, node)
    for (const { podUid, usage } of containers) add(podUid, usage)
    for (const [key, { cores, bytes }] of use) {
      const { count, cores: before, bytes: most } = this.#minute.get(key) ?? { count: 0, cores: 0, bytes: 0 }
      this.#minute.set(key, { count: count + 1, cores: before + cores, bytes: Math.max(most, bytes) })
    }
  }

  /** The last hour up to now. */
  read(): PastUse {
    const keys = new Set([...this.#points.keys(), ...this.#minute.keys()])
    const all = [...keys].map((key): readonly [string, readonly PastPoint[]] => [
      key,
      [...(this.#points.get(key) ?? []), ...this.#present(key)],
    ])
    return {
      spanMs: pastSpanMs,
      node: all.find(([key]) => key === machine)?.[1] ?? [],
      pods: Object.fromEntries(all.filter(([key]) => key !== machine)),
    }
  }

  #present(key: string): readonly PastPoint[] {
    const now = this.#minute.get(key)
    return now === undefined ? [] : [[this.#beganMs, Number((now.cores / now.count).toFixed(4)), now.bytes]]
  }

  /** Ends a minute. */
  #turn(beganMs: number): void {
    for (const key of this.#minute.keys()) {
      const points = this.#points.get(key) ?? []
      points.push(...this.#present(key))
      this.#points.set(key, points)
    }
    for (const [key, points] of this.#points) {
      while (points[0] !== undefined && points[0][0] <= beganMs - pastSpanMs) points.shift()
      if (points.length === 0) this.#points.delete(key)
    }
    // Jobs may come and go by the hundred: those that were seen first are forgotten first.
    for (const key of this.#points.keys()) {
      if (this.#points.size <= pastPodsMost) break
      if (key !== machine) this.#points.delete(key)
    }
    this.#minute = new Map()
    this.#beganMs = beganMs
  }
}
