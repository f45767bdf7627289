// Keeps a machine alive whose Pods leak, fork or fill its disk: looks at the signals, the more often the less is left,
// holds the conditions of the Node, and has the evictors act. It decides nothing itself.
import { dirname, join } from 'node:path'
import { afterAbout, type Clock, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { lookedUp, type Metrics } from '../../base/metrics.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { GroupFiles } from '../../platform/kernel/headroom.ts'
import { diskSettleMs, evictionWaitMs, memorySettleMs, pressureChoresMs, pressureLookMostMs } from '../limits.ts'
import type { Machine } from '../machine.ts'
import { signalAvailable, signalThreshold } from '../metrics.ts'
import type { PodCgroups } from '../pod-cgroups.ts'
import type { Runtime } from '../runtime/types.ts'
import type { KubeletOptions } from '../types.ts'
import { identityOf } from '../view.ts'
import type { Eviction, Refusal } from '../view.ts'
import type { Volumes } from '../volumes/volumes.ts'
import type { ClaimFolder } from './disk-plan.ts'
import { DiskUsers } from './disk-users.ts'
import { Evictor, type RunningPods } from './evictor.ts'
import { KernelBounds } from './kernel-bounds.ts'
import { SignalObserver } from './observer.ts'
import { pressureRefusal } from './plan.ts'
import type { Use } from './plan.ts'
import { RuntimeReserve } from './runtime-reserve.ts'
import {
  conditionOf,
  conditionWords,
  isShort,
  nextPressures,
  pressureTypes,
  resourceOf,
  untilLookMs,
} from './signals.ts'
import type { Pressures, Reading, Resource } from './signals.ts'

export interface NodePressureDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly runtime: Pick<Runtime, 'imageFilesystem' | 'listContainers' | 'removeContainer' | 'writableLayers'>
  readonly cgroups: PodCgroups
  readonly volumes: Pick<Volumes, 'podDirectory' | 'ready'>
  /** By the uids of their Pods. */
  readonly workers: ReadonlyMap<string, { readonly pod: Pod; evict(eviction: Eviction): void }>
  /** Known from the start on. */
  readonly machine: () => Machine
  readonly logFolder: (pod: Pod) => string
  /** The working sets of the containers that run: by their control groups, or summed over their processes. */
  readonly containerUse: (byProcesses: boolean) => Promise<
    readonly {
      readonly namespace: string
      readonly pod: string
      readonly container: string
      readonly use: { readonly workingSetBytes: number }
    }[]
  >
  /**
   * Removes something that is kept for later, if the disk of the data directory is short or else that of images; true
   * if it is worth calling again.
   */
  readonly makeRoom: (isOwnDisk: boolean) => Promise<boolean>
  /** Records an event of the Node. */
  readonly tell: (reason: string, message: string, type: 'Normal' | 'Warning') => void
  /** A condition has changed. */
  readonly onChange: () => void
}

const isOfDisk = ({ signal }: Reading): boolean => conditionOf(signal) === 'DiskPressure'

export class NodePressure {
  readonly #deps: NodePressureDeps
  readonly #options: KubeletOptions
  readonly #running: RunningPods
  readonly #files: GroupFiles
  readonly #bounds: KernelBounds
  readonly #observer: SignalObserver
  readonly #diskUsers: DiskUsers
  readonly #reserve: RuntimeReserve
  readonly #ofDisks: Evictor
  readonly #ofKernel: Evictor
  #readings: readonly Reading[] = []
  #pressures: Pressures = new Map()
  /** What people were told to be short since a condition last changed. */
  readonly #attempts = new Set<Resource>()
  /** The parts that are at work. */
  readonly #busy = new Set<string>()
  #choresDueMs = -Infinity
  #evictedMs = -Infinity
  #timer: Timer | undefined
  /** No Pod was here when the timer was set. */
  #isIdle = true
  #stopped = true

  constructor(deps: NodePressureDeps, options: KubeletOptions) {
    const { clock, runtime, workers } = deps
    this.#deps = deps
    this.#options = options
    const running: RunningPods = {
      list: () => [...workers.values()].map(({ pod }) => pod).filter((pod) => !isPodTerminal(pod)),
      evict: (pod, eviction) => {
        this.#evictedMs = clock.bootMs()
        workers.get(identityOf(pod).uid)?.evict(eviction)
      },
    }
    this.#running = running
    this.#files = new GroupFiles(() => deps.machine().cgroups.isUnified)
    this.#bounds = new KernelBounds({ ...deps, files: this.#files, pods: () => running.list() }, options)
    this.#observer = new SignalObserver(
      {
        runtime,
        machineHeadroom: (what) => this.#files.machineHeadroom(options.cgroupParent, what),
        podsHeadroom: (what) => this.#bounds.headroom(what),
      },
      options.dataDirectory,
      options.evictionHard,
    )
    this.#diskUsers = new DiskUsers({
      ...deps,
      running,
      // Without control groups the runtime does not count at all.
      writableLayers: (unit) => (options.rootless ? Promise.resolve(new Map()) : runtime.writableLayers(unit)),
      ended: () => [...workers.values()].map(({ pod }) => pod).filter(isPodTerminal),
      removeContainer: (id) => runtime.removeContainer(id),
      containers: () => runtime.listContainers(),
      podDirectory: (uid) => deps.volumes.podDirectory(uid),
      claimFolders: () => this.#claimFolders(),
    })
    this.#reserve = new RuntimeReserve(clock, join(options.dataDirectory, 'runtime-reserve'))
    const common = {
      clock,
      running,
      read: () => this.#observer.read(),
      onAttempt: (resource: Resource) => this.#attempted(resource),
    }
    this.#ofDisks = new Evictor(
      {
        ...common,
        reclaim: (reading) => this.#makeRoom(reading),
        measure: (pods, reading) => this.#diskUsers.charges(pods, reading),
      },
      diskSettleMs,
    )
    this.#ofKernel = new Evictor(
      {
        ...common,
        reclaim: () => Promise.resolve('nothing'),
        measure: (pods, reading) => this.#measure(pods, reading),
      },
      memorySettleMs,
    )
  }

  /** Resolves after the first look. */
  async start(): Promise<void> {
    this.#stopped = false
    this.#deps.metrics.lookUp(() =>
      Promise.resolve([
        lookedUp(
          signalAvailable,
          this.#readings.map(({ signal, available }) => [{ eviction_signal: signal }, available]),
        ),
        lookedUp(
          signalThreshold,
          this.#readings.map(({ signal, threshold }) => [{ eviction_signal: signal }, threshold]),
        ),
      ]),
    )
    await this.#look()
  }

  /** A measure that is under way ends by itself. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    await this.#reserve.settled()
  }

  /** The signals at the last look. */
  get readings(): readonly Reading[] {
    return this.#readings
  }

  /** Whether the disk of the data directory was short at the last look. */
  get isOwnDiskShort(): boolean {
    return this.#ownDisk().some(isShort)
  }

  /** The conditions that hold. */
  get pressures(): Pressures {
    return this.#pressures
  }

  /** Why a new Pod is not taken now. */
  refusal(pod: Pod): Refusal | undefined {
    return pressureRefusal(pod, this.#pressures)
  }

  /**
   * Before a container starts: holds its Pod to the machine's bounds and to its own. Rejects with runtimeError or
   * limitsFailed.
   */
  readonly bound: PodCgroups['bound'] = async (pod, abilities, how) => {
    await this.#bounds.confine(pod)
    await this.#deps.cgroups.bound(pod, abilities, how)
    await this.#fillReserve()
    this.hurry()
  }

  /** Pods have come: the last look may have found none, and been in no hurry. */
  hurry(): void {
    if (this.#timer !== undefined && this.#isIdle) this.#schedule()
  }

  #schedule(): void {
    this.#timer?.cancel()
    if (this.#stopped) return
    this.#isIdle = this.#running.list().length === 0
    const delayMs = this.#isIdle ? pressureLookMostMs : untilLookMs(this.#readings)
    this.#timer = afterAbout(this.#deps.clock, delayMs, () => void this.#look())
  }

  async #look(): Promise<void> {
    this.#timer = undefined
    await this.#attempt('what is left', async () => this.#note(await this.#observer.read()))
    if (this.#stopped) return
    // No part waits for another, nor the next look for any: a measure of a disk may take a minute.
    void this.#attempt('memory and processes', () =>
      this.#ofKernel.look(this.#readings.filter((each) => !isOfDisk(each))),
    )
    void this.#attempt('disks', () => this.#ofDisks.look(this.#readings.filter(isOfDisk)))
    void this.#attempt('room for the runtime', () => this.#reserve.release(this.#ownDisk(), this.#isPodEnding()))
    if (this.#running.list().length > 0) this.#doChores()
    this.#schedule()
  }

  #doChores(): void {
    const nowMs = this.#deps.clock.bootMs()
    if (nowMs < this.#choresDueMs) return
    this.#choresDueMs = nowMs + pressureChoresMs
    void this.#attempt('the bounds of all Pods', () => this.#bounds.boundAll())
    void this.#fillReserve()
    void this.#attempt('the disk of images', () => this.#observer.findImages())
    void this.#attempt('what Pods write', () => this.#diskUsers.enforceLimits())
    void this.#attempt('the sizes of claims', () => this.#diskUsers.noteClaims(this.#readings.filter(isOfDisk)))
  }

  #ownDisk(): readonly Reading[] {
    return this.#readings.filter(({ folder }) => folder === this.#options.dataDirectory)
  }

  #fillReserve(): Promise<void> {
    return this.#attempt('the reserve of the runtime', () => this.#reserve.fill(this.#ownDisk()))
  }

  /** The containers of one that was evicted are removed after it has ended. */
  #isPodEnding(): boolean {
    const isDeleted = [...this.#deps.workers.values()].some(({ pod }) => pod.metadata.deletionTimestamp !== undefined)
    return isDeleted || this.#deps.clock.bootMs() - this.#evictedMs < 2 * evictionWaitMs
  }

  /**
   * Does a part unless it is still at work. What fails keeps no other part from its turn, and has its own again later.
   */
  async #attempt<T>(part: string, act: () => Promise<T>): Promise<T | undefined> {
    if (this.#busy.has(part)) return undefined
    this.#busy.add(part)
    try {
      return await act()
    } catch (error) {
      if (!this.#stopped)
        this.#deps.logger.warn('the kubelet could not look after what its machine has left, and will try again', {
          part,
          error,
        })
      return undefined
    } finally {
      this.#busy.delete(part)
    }
  }

  /** On a full disk even removing may fail; then it is all the more time for a Pod to go. */
  async #makeRoom(reading: Reading): Promise<'nothing' | 'freed' | 'freeing'> {
    const isOwnDisk = reading.folder === this.#options.dataDirectory
    if ((await this.#attempt('room without an eviction', () => this.#deps.makeRoom(isOwnDisk))) === true) return 'freed'
    const ended = (await this.#attempt('what ended Pods hold', () => this.#diskUsers.endedInTheWay(reading))) ?? []
    for (const pod of ended) {
      this.#evictedMs = this.#deps.clock.bootMs()
      this.#deps.logger.info('the disk is nearly full: the containers and logs of an ended Pod are removed', {
        pod: pod.metadata.name,
        namespace: pod.metadata.namespace,
      })
      await this.#attempt('the remains of an ended Pod', () => this.#diskUsers.removeRemains(pod))
    }
    return ended.length > 0 ? 'freeing' : 'nothing'
  }

  #note(readings: readonly Reading[]): void {
    const { clock, logger, onChange, tell } = this.#deps
    const before = this.#pressures
    this.#readings = readings
    this.#pressures = nextPressures(before, readings, clock.bootMs(), this.#options.evictionTransitionSeconds * 1000)
    for (const type of pressureTypes) {
      const cause = this.#pressures.get(type)?.cause
      if (cause === before.get(type)?.cause) continue
      onChange()
      if (cause === undefined) logger.info('the machine is no longer under pressure', { condition: type })
      else logger.warn('the machine is under pressure', { condition: type, cause })
      if (before.has(type) === this.#pressures.has(type)) continue
      const reason = `Node${conditionWords[type][cause === undefined ? 'well' : 'short'].state}`
      tell(reason, `Node ${this.#options.nodeName} status is now: ${reason}`, 'Normal')
      this.#attempts.clear()
    }
  }

  /** Once: a disk may stay short for months, and each event is a write on every peer. */
  #attempted(resource: Resource): void {
    if (!this.#attempts.has(resource))
      this.#deps.tell('EvictionThresholdMet', `Attempting to reclaim ${resource}`, 'Warning')
    this.#attempts.add(resource)
  }

  /** Only those that Shoal has made: others may lie on a server that is gone. */
  #claimFolders(): readonly ClaimFolder[] {
    const mounted = [...this.#deps.volumes.ready().byPod()].flatMap(([podUid, own]) =>
      [...own.values()].map((volume) => ({ podUid, ...volume })),
    )
    const local = mounted.filter(({ path }) => dirname(path) === this.#options.volumesDirectory)
    return local.flatMap(({ podUid, path, claim }) =>
      claim === undefined ? [] : [{ podUid, path, claim: claim.name }],
    )
  }

  /**
   * Memory or processes. The group of a Pod also has what no container has any more, such as the files of an emptyDir
   * in memory.
   */
  async #measure(pods: readonly Pod[], { signal }: Reading): Promise<readonly Use[]> {
    const isMemory = resourceOf(signal) === 'memory'
    // Raspberry Pi OS has groups that do not count memory.
    const byProcesses = this.#options.rootless || !this.#deps.machine().cgroups.controllers.has('memory')
    const readings = isMemory ? await this.#deps.containerUse(byProcesses) : []
    return Promise.all(
      pods.map(async (pod): Promise<Use> => {
        const group = await this.#deps.cgroups.groupOf(pod)
        if (!isMemory) return { pod, used: group === undefined ? 0 : this.#files.held(group, 'pids') }
        const { namespace, name } = identityOf(pod)
        const own = readings.filter((each) => each.namespace === namespace && each.pod === name)
        const containers = new Map(own.map(({ container, use }) => [container, use.workingSetBytes]))
        const summed = own.reduce((sum, { use }) => sum + use.workingSetBytes, 0)
        return { pod, containers, used: group === undefined || byProcesses ? summed : this.#files.workingSet(group) }
      }),
    )
  }
}
