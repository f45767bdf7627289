// What the kernel holds Pods to, however fast they leak or fork: the memory and the processes of all Pods together, and
// the processes of each. Eviction comes first where there is time for it. Without root there is nothing of this.
import type { Pod } from '../../objects/generated/core-v1.ts'
import { podRequests } from '../../objects/pods/requests.ts'
import type { Bounded, GroupFiles, Headroom } from '../../platform/kernel/headroom.ts'
import type { Machine } from '../machine.ts'
import type { PodCgroups } from '../pod-cgroups.ts'
import { commonBound, podProcesses, podsMemoryBytes, podsProcesses } from './allocatable.ts'
import type { ReserveOptions } from './allocatable.ts'
import { thresholdOf } from './signals.ts'

export interface KernelBoundsDeps {
  readonly cgroups: Pick<PodCgroups, 'groupOfAll' | 'groupOf' | 'limit'>
  readonly files: GroupFiles
  readonly machine: () => Pick<Machine, 'memoryBytes' | 'processes'>
  /** The Pods that have been taken and have not ended. */
  readonly pods: () => readonly Pod[]
}

export class KernelBounds {
  readonly #deps: KernelBoundsDeps
  readonly #options: ReserveOptions
  /** Of all Pods, once the runtime has said how groups are named. */
  #group: string | undefined

  constructor(deps: KernelBoundsDeps, options: ReserveOptions) {
    this.#deps = deps
    this.#options = options
  }

  /** Of all Pods together; undefined while they have no bound. */
  headroom(what: Bounded): Headroom | undefined {
    return this.#group === undefined ? undefined : this.#deps.files.headroom(this.#group, what)
  }

  /** Bounds the group of all Pods, if the runtime has made it. Rejects with runtimeError or limitsFailed. */
  async boundAll(): Promise<void> {
    const { cgroups, pods } = this.#deps
    const machine = this.#deps.machine()
    const { evictionHard } = this.#options
    this.#group = await cgroups.groupOfAll()
    const requested = pods().reduce((sum, pod) => sum + (podRequests(pod).get('memory') ?? 0), 0)
    await this.#bound(
      'memory',
      podsMemoryBytes(machine.memoryBytes, this.#options),
      requested,
      thresholdOf('memory.available', machine.memoryBytes, evictionHard),
    )
    await this.#bound(
      'pids',
      podsProcesses(machine.processes, this.#options),
      0,
      thresholdOf('pid.available', machine.processes, evictionHard),
    )
  }

  /** Before a container of the Pod starts in its sandbox. Rejects like `boundAll`. */
  async confine(pod: Pod): Promise<void> {
    const { cgroups, files, machine } = this.#deps
    await this.boundAll()
    const group = await cgroups.groupOf(pod)
    if (group === undefined) return
    const [bound, wanted] = [files.limit(group, 'pids'), podProcesses(machine().processes, this.#options)]
    // One that had more before there was this limit could not start its container again.
    if (bound !== undefined && bound !== wanted && files.held(group, 'pids') < wanted)
      await cgroups.limit(group, 'pids', wanted, files)
  }

  async #bound(what: Bounded, wanted: number, requested: number, threshold: number): Promise<void> {
    const { cgroups, files } = this.#deps
    const group = this.#group
    const bound = group === undefined ? undefined : files.limit(group, what)
    if (group === undefined || bound === undefined || bound === wanted) return
    const next = commonBound(wanted, { bound, used: files.held(group, what), requested, threshold })
    if (next !== bound) await cgroups.limit(group, what, next, files)
  }
}
