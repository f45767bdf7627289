// The control groups of Pods: named as the container runtime wants them, weighed, bounded and removed by the kubelet.
// The runtime makes them, and removes only those of its containers. Nothing of this is there without root.
import { rm, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { isEqual } from '../objects/access.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import {
  type CgroupAbilities,
  type CgroupBounds,
  cpuPeriodMicros,
  readCgroupBounds,
  removeCgroup,
  setCgroupBounds,
  setCpuShares,
} from '../platform/cgroups.ts'
import { failureCode } from '../platform/failures.ts'
import type { Bounded, GroupFiles } from '../platform/kernel/headroom.ts'
import { runCommand } from '../platform/processes.ts'
import { limitsFailed } from './errors.ts'
import { cgroupSeconds } from './metrics.ts'
import type { CgroupDriver, Runtime } from './runtime/types.ts'
import { cgroupPath } from './spec/cgroup-names.ts'
import { podBounds, qosClass } from './spec/resources.ts'
import type { KubeletDeps } from './types.ts'
import { identityOf, specOf } from './view.ts'

const qualities = ['guaranteed', 'burstable', 'besteffort'] as const

const systemctlMs = 10_000
/** Where systemd keeps what was set of a unit until the next boot. */
const unitSettings = '/run/systemd/system.control'

/** Systemd would undo what others write into its groups. */
async function setSlice(group: string, properties: readonly string[]): Promise<void> {
  const { status, stderr } = await runCommand(
    'systemctl',
    ['set-property', '--runtime', basename(group), ...properties],
    { timeoutMs: systemctlMs },
  )
  if (status !== 0) throw limitsFailed.make({ reason: `systemd could not set the Pod's limits: ${stderr.trim()}` })
}

const sliceAmount = (amount: number): string => (amount === Infinity ? 'infinity' : String(amount))

/** Runtimes round the quotas of containers up to whole percents for systemd, and a Pod needs no less. */
function sliceBounds({ cpuQuota, memoryBytes }: CgroupBounds): readonly string[] {
  const cpu = cpuQuota === Infinity ? '' : `${Math.ceil((100 * cpuQuota) / cpuPeriodMicros)}%`
  return [`CPUQuota=${cpu}`, `MemoryMax=${sliceAmount(memoryBytes)}`]
}

/** A refusal of the kernel as limitsFailed; other errors as they are. */
function asLimitsFailed(error: unknown): unknown {
  const code = limitsFailed.is(error) ? undefined : failureCode(error)
  return code === undefined
    ? error
    : limitsFailed.make({ reason: `the kernel rejected the Pod's limits: ${code}` }, error)
}

export class PodCgroups {
  readonly #runtime: Pick<Runtime, 'cgroupDriver'>
  /** Undefined without control groups. */
  readonly #root: string | undefined
  #driver: CgroupDriver | undefined
  /** The processor shares that groups were given, by their paths. */
  readonly #shares = new Map<string, number>()

  constructor(runtime: Pick<Runtime, 'cgroupDriver'>, root: string | undefined) {
    this.#runtime = runtime
    this.#root = root
  }

  /**
   * The group for the containers of a Pod. The runtime is asked each time: it may have been set up anew, and knows
   * when. Rejects with runtimeError.
   */
  async parentOf(pod: Pod): Promise<string | undefined> {
    if (this.#root === undefined) return undefined
    this.#driver = await this.#runtime.cgroupDriver()
    return this.groupOf(pod)
  }

  /** The same for a Pod that runs: who made its group is known. */
  async groupOf(pod: Pod): Promise<string | undefined> {
    return this.#root === undefined
      ? undefined
      : cgroupPath(await this.#known(), this.#root, [qosClass(pod).toLowerCase(), `pod${identityOf(pod).uid}`])
  }

  /**
   * Sets the processor shares of a group, given by its path below that of all Pods; false while there is no such group.
   */
  async weigh(group: string, shares: number): Promise<boolean> {
    if (this.#root === undefined) return true
    const path = cgroupPath(await this.#known(), this.#root, group.split('/'))
    this.#shares.set(path, shares)
    return setCpuShares(path, shares)
  }

  /**
   * Holds a Pod whose sandbox runs to the limits of the whole Pod. While its containers change theirs, it is
   * `atLeast` as wide as before: in version 1 no container may have more than its Pod. Rejects with limitsFailed.
   */
  async bound(pod: Pod, abilities: CgroupAbilities, how: 'exactly' | 'atLeast'): Promise<void> {
    const wanted = podBounds(pod)
    // A resize cannot remove a limit, so there is none to lift.
    if (wanted.cpuQuota === Infinity && wanted.memoryBytes === Infinity) return
    const group = await this.groupOf(pod)
    if (group === undefined) return
    try {
      const now = await readCgroupBounds(group, abilities)
      const widest = {
        cpuQuota: Math.max(now.cpuQuota, wanted.cpuQuota),
        memoryBytes: Math.max(now.memoryBytes, wanted.memoryBytes),
      }
      const next = how === 'exactly' ? wanted : widest
      if (isEqual(now, next)) return
      await (this.#driver === 'systemd'
        ? this.#boundSlice(group, sliceBounds(next))
        : setCgroupBounds(group, next, abilities))
    } catch (error) {
      // A runtime may make no group for the Pod. The containers' own limits hold without one.
      if (failureCode(error) === 'ENOENT' && specOf(pod).resources?.limits === undefined) return
      throw asLimitsFailed(error)
    }
  }

  /** The group of all Pods. The root of all groups is the machine's, and not ours to bound. */
  async groupOfAll(): Promise<string | undefined> {
    return this.#root === undefined || basename(this.#root) === ''
      ? undefined
      : cgroupPath(await this.#known(), this.#root, [])
  }

  /** Bounds the memory or the processes of a group; only the latter may be Infinity. Rejects with limitsFailed. */
  async limit(group: string, what: Bounded, amount: number, files: GroupFiles): Promise<void> {
    try {
      if (this.#driver === 'systemd')
        await this.#boundSlice(group, [`${what === 'memory' ? 'MemoryMax' : 'TasksMax'}=${sliceAmount(amount)}`])
      else await writeFile(files.limitPath(group, what), amount === Infinity ? 'max' : String(amount), { flag: 'r+' })
    } catch (error) {
      throw asLimitsFailed(error)
    }
  }

  /** Removes the groups of a Pod that is gone; answers those that stay, because a process still sits in them. */
  async remove(podUid: string): Promise<readonly string[]> {
    const root = this.#root
    if (root === undefined) return []
    const driver = await this.#known()
    const paths = qualities.map((quality) => cgroupPath(driver, root, [quality, `pod${podUid}`]))
    for (const path of paths) this.#shares.delete(path)
    // Systemd would go on to list a slice whose group somebody else removed. It knows one of the three; what is left is
    // seen below.
    if (driver === 'systemd') {
      const slices = paths.map((path) => basename(path))
      await runCommand('systemctl', ['stop', ...slices], { timeoutMs: systemctlMs })
      await Promise.all(slices.map((slice) => rm(`${unitSettings}/${slice}.d`, { recursive: true, force: true })))
    }
    const gone = await Promise.all(paths.map(removeCgroup))
    return paths.filter((_, index) => gone[index] !== true)
  }

  /** With any property systemd writes all that it knows of a group, and so its usual weight in the place of ours. */
  async #boundSlice(group: string, properties: readonly string[]): Promise<void> {
    await setSlice(group, properties)
    const shares = this.#shares.get(group)
    if (shares !== undefined) await setCpuShares(group, shares)
  }

  async #known(): Promise<CgroupDriver> {
    this.#driver ??= await this.#runtime.cgroupDriver()
    return this.#driver
  }
}

/** Has the metrics tell how long some work on control groups took. */
export async function timed<T>(
  { clock, metrics }: Pick<KubeletDeps, 'clock' | 'metrics'>,
  operation: 'update' | 'destroy',
  work: Promise<T>,
): Promise<T> {
  const startMs = clock.bootMs()
  const result = await work
  metrics.histogram(cgroupSeconds).observe({ operation_type: operation }, (clock.bootMs() - startMs) / 1000)
  return result
}

/** Removes the groups of a Pod that is gone, and logs what stays. Nobody waits for it. */
export function removeGroups(
  deps: Pick<KubeletDeps, 'clock' | 'metrics' | 'logger'>,
  cgroups: PodCgroups,
  podUid: string,
): void {
  timed(deps, 'destroy', cgroups.remove(podUid)).then(
    (groups) => {
      if (groups.length > 0) deps.logger.debug('processes of a Pod that is gone are still on their way out', { groups })
    },
    (error: unknown) => deps.logger.warn('the control group of a Pod that is gone stays', { podUid, error }),
  )
}
