// Looks at the disk under the store now and then, and before writes. Once it is full, the peer draws on its reserve,
// tells the others, and leaves leading and the works to those with room. Once there is room, the reserve is made again.
// What is refused meanwhile is decided in peer/writes/full-disks.ts.
import { fullDiskLevel } from '../../protocol/base/levels.ts'
import { type Clock, every, type Timer } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Peer } from './peer.ts'
import { agreedLevel } from './writes/feature-levels.ts'
import { diskNews, type FullDisk } from './writes/full-disks.ts'
import { diskLookMs, diskNewsMs, reserveRetryMs } from '../store/limits.ts'
import { type Lack, lackOf, type Reserve } from '../store/reserve.ts'
import type { StateReader } from '../store/types.ts'

export interface DiskWatchDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly store: StateReader
  readonly peer: Pick<Peer, 'agreed' | 'peerId' | 'peers' | 'ask'>
  readonly reserve: Pick<Reserve, 'room' | 'release' | 'replenish'>
}

export class DiskWatch implements Startable {
  readonly #deps: DiskWatchDeps
  readonly #directory: string
  #lack: Lack | undefined
  #disk: FullDisk | undefined
  #lookedMs = -Infinity
  /** When the reserve is looked after next. */
  #replenishMs = 0
  #replenishing: Promise<void> | undefined
  #timer: Timer | undefined

  /** `directory` is what people are told; `lack` is what the disk lacked when the daemon started. */
  constructor(deps: DiskWatchDeps, directory: string, lack: Lack | undefined) {
    this.#deps = deps
    this.#directory = directory
    this.#lack = lack
  }

  start(): Promise<void> {
    const { clock, peer, reserve } = this.#deps
    peer.agreed.watchDisk({
      look: () => {
        if (clock.bootMs() - this.#lookedMs >= diskLookMs) this.#look()
      },
      ranOut: () => {
        reserve.release('urgent')
        this.#look()
      },
    })
    this.#look()
    this.#timer = every(clock, diskNewsMs, () => this.#tick())
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#timer?.cancel()
    this.#deps.peer.agreed.watchDisk(undefined)
    await this.#replenishing
  }

  #tick(): void {
    this.#look()
    if (this.#disk !== undefined) this.#tell()
    else if (this.#deps.clock.bootMs() >= this.#replenishMs) this.#replenishing ??= this.#replenish()
  }

  #look(): void {
    const {
      clock,
      logger,
      peer: { agreed },
      reserve,
    } = this.#deps
    this.#lookedMs = clock.bootMs()
    const lack = this.#measure()
    if (lack !== undefined && this.#lack === undefined) reserve.release('short')
    this.#lack = lack
    const isStuck = agreed.diskFull
    const disk =
      lack === undefined && !isStuck ? undefined : { directory: this.#directory, lacks: lack ?? 'bytes', isStuck }
    if (disk?.lacks !== this.#disk?.lacks || disk?.isStuck !== this.#disk?.isStuck) {
      if (disk === undefined) logger.info('the disk under the store has room again', { directory: this.#directory })
      else logger.error('the disk under the store is full', disk)
      this.#disk = disk
      this.#replenishMs = 0
      agreed.measuredDisk(disk)
      this.#tell()
    }
    // Where a majority is full, somebody of it has to lead and to collect garbage.
    agreed.standAside('disk', disk !== undefined && agreed.disks.hindering() === undefined)
  }

  /** A disk that cannot be asked is as it was; the log tells of one that fails. */
  #measure(): Lack | undefined {
    try {
      return lackOf(this.#deps.reserve.room(), this.#lack !== undefined)
    } catch (error) {
      this.#deps.logger.debug('the disk under the store could not be measured', { error })
      return this.#lack
    }
  }

  /** Whoever misses it hears it the next time, or forgets what it has heard. */
  #tell(): void {
    const { peer, store } = this.#deps
    if (agreedLevel(store) < fullDiskLevel) return
    const others = peer.peers().filter((other) => other.role !== 'guest' && other.peer !== peer.peerId)
    for (const other of others) void peer.ask(other.peer, diskNews(this.#disk))
  }

  async #replenish(): Promise<void> {
    const { clock, logger, reserve } = this.#deps
    this.#replenishMs = clock.bootMs() + reserveRetryMs
    await reserve
      .replenish()
      .catch((error: unknown) => logger.warn('the reserve for a full disk is not whole; trying again', { error }))
    this.#replenishing = undefined
  }
}
