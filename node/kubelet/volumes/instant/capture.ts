// The steps of one instant of one volume. After the hook, its Pods are frozen for a snapshot if it is a subvolume of
// btrfs, and otherwise for the last pass over a staging folder. Also a snapshot needs the freeze: btrfs writes dirty
// pages out file by file before it, and leaves out what is written to a file after its turn.
import { lstat, writeFile } from 'node:fs/promises'
import type { Clock } from '../../../base/clock.ts'
import { unlessAborted } from '../../../base/unless-aborted.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { syncFileSystem } from '../../../platform/files/sync.ts'
import { pathFailed } from '../../errors.ts'
import type { Source } from './confined-program.ts'
import type { Obstacle } from './errors.ts'
import type { Freezer, FrozenWork, RunningPod, Standstill } from './freezing/freezer.ts'
import { InstantGroup } from './group.ts'
import { settleMs } from './limits.ts'
import { type RoomDeps, withRoom } from './room.ts'
import { checkRsync, Staging } from './staging/staging.ts'
import { canSnapshot, lacksSubvolume, makeSnapshot } from './subvolumes.ts'
import { Tracking } from './tracking/tracking.ts'
import type { Instant, InstantWish } from './types.ts'
import { podsToFreeze, runVolumeHook, type UsersDeps } from './volume-users.ts'

export interface CaptureDeps extends UsersDeps, RoomDeps {
  readonly clock: Pick<Clock, 'wallMs' | 'bootMs'>
  readonly freezer: Freezer
  /** Removes the volume's staging folder or snapshot. */
  readonly clear: () => Promise<void>
}

/** A volume, with the places of its instant. */
export interface Places extends Source {
  readonly isHostPath: boolean
  readonly instant: string
  /** It is there as long as the staging folder is to be kept. */
  readonly notes: string
  readonly stamp: string
  readonly changes: string
}

/** Whether anything has this path. */
export const isThere = (path: string): Promise<boolean> => lstat(path).then(() => true, ifMissing(false))

/** Writes the dirty pages of the path's file system. Rejects with pathFailed. */
export const flush = (path: string): Promise<void> =>
  syncFileSystem(path, (reason) => pathFailed.make({ path, reason }))

/** It is used once, and then closed. */
export class Capture {
  readonly #deps: CaptureDeps
  readonly #places: Places
  readonly #wish: InstantWish
  readonly #signal: AbortSignal
  readonly #group: InstantGroup
  #tracking: Tracking | undefined
  #staging: Staging | undefined
  #hasBegun = false

  constructor(deps: CaptureDeps, places: Places, wish: InstantWish, signal: AbortSignal) {
    this.#deps = deps
    this.#places = places
    this.#wish = wish
    this.#signal = signal
    this.#group = wish.group ?? new InstantGroup([places.name])
  }

  /** Takes the instant of a folder that exists. */
  async take(): Promise<Instant> {
    const { name, folder, instant, changes, isHostPath } = this.#places
    const { hook } = this.#wish
    const signal = this.#signal
    const isSubvolume = !isHostPath && (await canSnapshot(folder))
    const isRead = !isSubvolume && (await this.#readAhead())
    this.#hasBegun = true
    await this.#group.reach('read', name, signal)
    if (hook !== undefined)
      await unlessAborted(runVolumeHook(this.#deps, this.#deps.freezer, this.#places, hook), signal)
    const standstill = await (isSubvolume ? this.#snapshot() : this.#stage())
    this.close()
    return { folder: instant, ...standstill, ...(isRead ? { changesFile: changes } : {}) }
  }

  /** Where the volume can be read as it changes after `take` has failed; undefined if that is no remedy. */
  async liveFolder(obstacle: Obstacle): Promise<string | undefined> {
    if (this.#wish.readAhead === undefined) return this.#places.folder
    if (!this.#hasBegun || obstacle === 'hook') return undefined
    // A freeze that ran out of time may have killed the first one.
    this.close()
    this.#tracking = new Tracking(this.#places)
    return (await this.#tracking.start([], this.#wish.exclude ?? [], this.#signal)).folder
  }

  close(): void {
    this.#tracking?.close()
    this.#staging?.close()
  }

  /** Answers whether the volume was read in place. */
  async #readAhead(): Promise<boolean> {
    const { readAhead, exclude = [] } = this.#wish
    if (readAhead === undefined) return false
    this.#tracking = new Tracking(this.#places)
    const live = await this.#tracking.start(await this.#pods(), exclude, this.#signal)
    if (live.changing.includes(this.#places.name)) return false
    // These files will have to be staged, so the stager can start while the others are read.
    if (live.changing.length > 0) this.#staging = new Staging(this.#places, true)
    await this.#tracking.scan(await readAhead(live), this.#signal)
    return true
  }

  async #snapshot(): Promise<Standstill> {
    const { name, folder, instant } = this.#places
    await this.#deps.clear()
    await this.#group.reach('staged', name, this.#signal)
    // What is on the disk already need not be written while the Pods stand still.
    await flush(folder)
    const standstill = await this.#whileFrozen((frozen) => makeSnapshot(folder, instant, frozen))
    if (await lacksSubvolume(instant))
      throw pathFailed.make({ path: folder, reason: 'a subvolume was created in it during the copy' })
    return standstill
  }

  async #stage(): Promise<Standstill> {
    const { name, notes } = this.#places
    const atMs = this.#deps.clock.wallMs()
    if (this.#group.size === 1 && (await this.#listChanges()) === false) {
      await this.#deps.clear()
      return { atMs, frozenMs: 0 }
    }
    await checkRsync(name)
    if (this.#wish.isRepeated === true) await writeFile(notes, '', { flag: 'a' })
    const staging = this.#staging ?? new Staging(this.#places, this.#tracking !== undefined)
    try {
      const standstill = await this.#passes(staging)
      if (await isThere(notes)) await staging.note(this.#signal)
      return standstill
    } finally {
      staging.close()
    }
  }

  async #passes(staging: Staging): Promise<Standstill> {
    const { clock } = this.#deps
    const isWhole = this.#tracking === undefined
    let atMs = 0
    const approach = (): Promise<boolean> =>
      staging.approach(async () => {
        atMs = clock.wallMs()
        await this.#listChanges()
      }, this.#signal)
    const wasEqual = await (this.#wish.acceptsLive === true ? approach() : withRoom(this.#deps, approach))
    if (wasEqual && isWhole && this.#group.size === 1) return { atMs, frozenMs: 0 }
    const stagedMs = clock.bootMs()
    await this.#group.reach('staged', this.#places.name, this.#signal)
    if (clock.bootMs() - stagedMs > settleMs) await approach()
    return this.#whileFrozen(async (frozen, pods) => {
      await this.#tracking?.list(pods, frozen)
      await staging.finish(frozen)
    })
  }

  /** Whether anything has changed; undefined if that is not tracked. */
  async #listChanges(): Promise<boolean | undefined> {
    return this.#tracking?.list(await this.#pods(), this.#signal)
  }

  async #pods(): Promise<readonly RunningPod[]> {
    const found = await unlessAborted(podsToFreeze(this.#deps, this.#places), this.#signal)
    this.#signal.throwIfAborted()
    return found ?? []
  }

  #whileFrozen(run: FrozenWork['run']): Promise<Standstill> {
    const work = { volume: this.#places.name, pods: () => this.#pods(), run, signal: this.#signal }
    return this.#group.whileFrozen(this.#deps.freezer, work)
  }
}
