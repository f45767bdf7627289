// The row of `bench size` about the memory of a machine that does not hold the state: a whole daemon that follows in
// the hollow cluster, beside what the peers of that cluster took while they were three and idle.
import { readFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { required } from '../../../../protocol/base/assert.ts'
import { type BenchCluster, secondsUntil } from '../../cluster.ts'
import { count, type Figure, median, ratio, shown } from '../../figures.ts'

const bound = 1.25
/** As in `bench idle`: a daemon has given back by then what starting has used. */
const settleMs = { full: 45_000, quick: 3_000 } as const
const startMostSeconds = 300

async function residentMiB({ local }: BenchCluster, name: string): Promise<number> {
  const pid = required((await local.pids()).get(name)?.pid, `the daemon of ${name}`)
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024
}

export class FollowerMemory {
  /** The names of the three that hold the state. */
  readonly holders: readonly string[]
  readonly #cluster: BenchCluster
  readonly #follower: string
  readonly #settleMs: number
  #idleMiB = Number.NaN

  private constructor(cluster: BenchCluster, follower: string, quick: boolean) {
    this.holders = cluster.others(follower)
    this.#cluster = cluster
    this.#follower = follower
    this.#settleMs = quick ? settleMs.quick : settleMs.full
  }

  /** In a fresh cluster of three holders and a follower: switches the follower off, and measures the others. */
  static async begin(cluster: BenchCluster, quick: boolean): Promise<FollowerMemory> {
    const follower = required(
      (await cluster.local.status()).peers.find(({ role }) => role === 'follower'),
      'a follower',
    ).name
    const memory = new FollowerMemory(cluster, follower, quick)
    await cluster.local.killMachine(follower)
    await wait(memory.#settleMs)
    memory.#idleMiB = median(await Promise.all(memory.holders.map((name) => residentMiB(cluster, name))))
    return memory
  }

  /** Switches the follower on in the cluster as it is now, which `what` describes. */
  async figures(what: string): Promise<readonly Figure[]> {
    const { local } = this.#cluster
    await local.startMachine(this.#follower)
    const serves = async (): Promise<boolean> => (await local.daemonState(this.#follower)).state === 'member'
    const seconds = await secondsUntil(performance.now(), startMostSeconds, serves, 1_000)
    // A miss and no error: the other rows of this cluster have taken long.
    if (Number.isNaN(seconds)) return [count(`${what}: followers that do not come up`, 1, '', { atMost: 0 })]
    await wait(this.#settleMs)
    const followerMiB = await residentMiB(this.#cluster, this.#follower)
    return [
      ratio(`${what}: memory of a follower, to an idle peer of three`, followerMiB / this.#idleMiB, { atMost: bound }),
      shown(`${what}: memory of a follower`, followerMiB, 'MiB'),
      shown('memory of an idle peer of three', this.#idleMiB, 'MiB'),
    ]
  }
}
