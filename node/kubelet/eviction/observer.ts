// Reads the signals: what is left of memory and process ids, for the machine and for its Pods together, and of the
// disks of Pods and images.
import { statfs } from 'node:fs/promises'
import { ifMissing } from '../../platform/failures.ts'
import type { Bounded, Headroom } from '../../platform/kernel/headroom.ts'
import { runtimeError } from '../errors.ts'
import type { Runtime } from '../runtime/types.ts'
import { deviceOf } from './disk-use.ts'
import { thresholdOf } from './signals.ts'
import type { Reading } from './signals.ts'

/** Who knows what there is. */
export interface ObserverDeps {
  readonly runtime: Pick<Runtime, 'imageFilesystem'>
  readonly machineHeadroom: (what: Bounded) => Headroom
  /** Of the group of all Pods; undefined while that has no bound. */
  readonly podsHeadroom: (what: Bounded) => Headroom | undefined
}

const availableOf = ({ capacity, used }: Headroom): number => Math.max(0, capacity - used)

/** The signals of one machine. */
export class SignalObserver {
  readonly #deps: ObserverDeps
  readonly #folder: string
  readonly #evictionHard: readonly string[]
  /** Where images lie, if that is on another disk. */
  #imageFolder: string | undefined
  #isKnown = false

  /** `folder` is where the folders of Pods lie. */
  constructor(deps: ObserverDeps, folder: string, evictionHard: readonly string[]) {
    this.#deps = deps
    this.#folder = folder
    this.#evictionHard = evictionHard
  }

  /** All signals that the machine has, those of memory first. */
  async read(): Promise<readonly Reading[]> {
    const images =
      this.#imageFolder === undefined ? [] : await this.#disk('imagefs', this.#imageFolder).catch(ifMissing([]))
    const disks = [...(await this.#disk('nodefs', this.#folder)), ...images]
    return [...this.#memory(), this.#processes(), ...disks]
  }

  /**
   * Asks the runtime where its images lie, until it has answered once. Signals do not wait for that: it may hang for
   * want of room.
   */
  async findImages(): Promise<void> {
    if (this.#isKnown) return
    try {
      const folder = (await this.#deps.runtime.imageFilesystem())?.mountpoint
      const isApart = folder !== undefined && (await deviceOf(folder)) !== (await deviceOf(this.#folder))
      this.#imageFolder = isApart ? folder : undefined
      this.#isKnown = true
    } catch (error) {
      // The Node says that the runtime is down.
      if (!runtimeError.is(error)) throw error
    }
  }

  #memory(): readonly Reading[] {
    const machine = this.#deps.machineHeadroom('memory')
    const pods = this.#deps.podsHeadroom('memory')
    const threshold = thresholdOf('memory.available', machine.capacity, this.#evictionHard)
    const ofMachine: Reading = {
      signal: 'memory.available',
      capacity: machine.capacity,
      available: availableOf(machine),
      threshold,
    }
    if (pods === undefined) return [ofMachine]
    return [
      { signal: 'allocatableMemory.available', capacity: pods.capacity, available: availableOf(pods), threshold },
      ofMachine,
    ]
  }

  #processes(): Reading {
    const machine = this.#deps.machineHeadroom('pids')
    const available = Math.min(availableOf(machine), availableOf(this.#deps.podsHeadroom('pids') ?? machine))
    return {
      signal: 'pid.available',
      capacity: machine.capacity,
      available,
      threshold: thresholdOf('pid.available', machine.capacity, this.#evictionHard),
    }
  }

  async #disk(name: 'nodefs' | 'imagefs', folder: string): Promise<readonly Reading[]> {
    const { blocks, bavail, bsize, files, ffree } = await statfs(folder)
    const amounts = [
      [`${name}.available`, blocks * bsize, bavail * bsize],
      [`${name}.inodesFree`, files, ffree],
    ] as const
    // Some file systems, such as btrfs, have no number of inodes.
    return amounts
      .filter(([, capacity]) => capacity > 0)
      .map(([signal, capacity, available]) => ({
        signal,
        capacity,
        available,
        folder,
        threshold: thresholdOf(signal, capacity, this.#evictionHard),
      }))
  }
}
