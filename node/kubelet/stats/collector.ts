// Measures at a fixed pace what the containers and the machine use, and keeps the newest figures and those of the last hour for whoever asks. With
// control groups the kernel counts; without them (rootless) the processes are summed. It judges nothing and
// stores nothing: after a restart the first rates are there one pace later.
import { afterAbout, type Clock, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { isRuntimeNotFound } from '../errors.ts'
import type { Reading } from '../eviction/signals.ts'
import { statsEveryMs } from '../limits.ts'
import { containerNameLabel, podNameLabel, podNamespaceLabel, podUidLabel } from '../spec/configs.ts'
import type { Runtime, RuntimeContainer } from '../runtime/types.ts'
import type { KubeletOptions } from '../types.ts'
import type { GroupCounts } from './group-counts.ts'
import { UsagePast } from './past.ts'
import type { PastUse } from './past.ts'
import { readMachineUse, readProcesses } from './processes.ts'
import type { ContainerStats, MachineStats } from './summary.ts'
import { usageBetween } from './usage.ts'
import type { UsageSample } from './usage.ts'

export interface StatsDeps {
  readonly runtime: Pick<Runtime, 'listContainerStats' | 'containerPid'>
  readonly containers: () => Promise<readonly RuntimeContainer[]>
  /** The runtime is asked only for what is missing here. */
  readonly groupCounts?: GroupCounts
  readonly clock: Clock
  readonly logger: Logger
  /** What the machine has left. */
  readonly signals?: () => readonly Reading[]
}

/** The machine's own counts go under a key that no container has. */
const machineKey = ''

export class StatsCollector {
  readonly #deps: StatsDeps
  readonly #options: Pick<KubeletOptions, 'nodeName' | 'rootless'>
  readonly #past = new UsagePast()
  #before: ReadonlyMap<string, UsageSample> = new Map()
  #pids = new Map<string, number>()
  #latest: MachineStats
  #timer: Timer | undefined
  #running: Promise<void> = Promise.resolve()
  #stopped = true
  #failing = false

  constructor(deps: StatsDeps, options: Pick<KubeletOptions, 'nodeName' | 'rootless'>) {
    this.#deps = deps
    this.#options = options
    this.#latest = { nodeName: options.nodeName, node: undefined, containers: [] }
  }

  start(): void {
    if (!this.#stopped) return
    this.#stopped = false
    this.#next(0)
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    await this.#running
  }

  /** The figures of the last measure. */
  latest(): MachineStats {
    return this.#latest
  }

  /** What was used in the last hour. */
  past(): PastUse {
    return this.#past.read()
  }

  /** Measures once. Rejects when the runtime does. */
  async measure(): Promise<void> {
    const containers = (await this.#deps.containers()).filter((each) => each.state === 'running')
    const counted = await this.#count(containers)
    const signals = this.#deps.signals?.() ?? []
    const now = new Map([...counted, [machineKey, this.#machineUse(signals)]])
    const usageOf = (key: string): ReturnType<typeof usageBetween> => {
      const [before, after] = [this.#before.get(key), now.get(key)]
      return before === undefined || after === undefined ? undefined : usageBetween(before, after)
    }
    const stats = containers.flatMap((container): readonly ContainerStats[] => {
      const usage = usageOf(container.id)
      const { labels } = container
      if (usage === undefined) return []
      return [{
        namespace: labels[podNamespaceLabel] ?? '', pod: labels[podNameLabel] ?? '', podUid: labels[podUidLabel] ?? '', name: labels[containerNameLabel] ?? container.name,
        startedMs: container.createdMs, usage,
      }]
    })
    this.#latest = { nodeName: this.#options.nodeName, node: usageOf(machineKey), containers: stats, signals }
    this.#past.note(this.#latest, this.#deps.clock.wallMs())
    this.#before = now
  }

  /** A machine in a container with a limit has less memory than its kernel, and uses only what the container does. */
  #machineUse(signals: readonly Reading[]): UsageSample {
    const ofKernel = readMachineUse(this.#deps.clock.wallMs())
    const memory = signals.find(({ signal }) => signal === 'memory.available')
    return memory === undefined ? ofKernel : { ...ofKernel, memoryBytes: memory.capacity - memory.available }
  }

  #next(delayMs: number): void {
    this.#timer = afterAbout(this.#deps.clock, delayMs, () => {
      this.#running = this.measure().then(() => {
        this.#failing = false
      }, (error: unknown) => {
        if (!this.#failing) this.#deps.logger.warn('what containers use could not be measured', { error })
        this.#failing = true
      }).finally(() => {
        if (!this.#stopped) this.#next(statsEveryMs)
      })
    })
  }

  async #count(containers: readonly RuntimeContainer[]): Promise<ReadonlyMap<string, UsageSample>> {
    if (containers.length === 0) return new Map()
    if (this.#options.rootless) return readProcesses(await this.firstProcesses(containers), this.#deps.clock.wallMs())
    const read = (await this.#deps.groupCounts?.(containers)) ?? new Map<string, UsageSample>()
    if (read.size === containers.length) return read
    const counts = await this.#deps.runtime.listContainerStats()
    return new Map<string, UsageSample>([...counts.map((each) => [each.id, each] as const), ...read])
  }

  /** The process that each of these containers began with, by its id. */
  async firstProcesses(containers: readonly RuntimeContainer[]): Promise<ReadonlyMap<string, number>> {
    const pids = await Promise.all(containers.map(async ({ id }): Promise<readonly [string, number | undefined]> => [id, this.#pids.get(id) ?? await this.#askPid(id)]))
    this.#pids = new Map(pids.filter((pair): pair is readonly [string, number] => pair[1] !== undefined))
    return this.#pids
  }

  /** A container may be gone since it was listed. */
  async #askPid(id: string): Promise<number | undefined> {
    try {
      return await this.#deps.runtime.containerPid(id)
    } catch (error) {
      if (!isRuntimeNotFound(error)) throw error
      return undefined
    }
  }
}
