// Takes volumes as of one instant, one at a time for each volume, and looks after the folders that this needs.
// capture.ts has the steps of one instant. It moves nothing off the machine.
import { chmod, lstat, mkdir, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { Logger } from '../../../base/logger.ts'
import { type EventRecorder, referenceTo } from '../../../client/event-recorder.ts'
import { persistentVolumes } from '../../../client/resource-types.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { copyExactly } from '../../../platform/files/copy-exactly.ts'
import { pathFailed } from '../../errors.ts'
import { InOrder } from '../../in-order.ts'
import { isFolderLost, whyUnmounted } from '../kept/presence.ts'
import { Capture, flush, isThere, type Places } from './capture.ts'
import { noInstant } from './errors.ts'
import { Freezer } from './freezing/freezer.ts'
import { saidMostChars } from './limits.ts'
import type { RoomDeps } from './room.ts'
import { instantChanges, instantFolders, instantNotes, instantSources, instantStamps } from './staging/places.ts'
import { makeVolumeFolder, removeVolumeFolder } from './subvolumes.ts'
import type { Instant, InstantWish, VolumeInstants } from './types.ts'
import { awaitStops, type UsersDeps } from './volume-users.ts'

export interface InstantsDeps extends UsersDeps, RoomDeps {
  readonly clock: Pick<Clock, 'wallMs' | 'bootMs'>
  readonly logger: Logger
  readonly recorder: EventRecorder
}

export interface InstantsOptions {
  readonly volumesDirectory: string
  readonly wardenDirectory: string
}

/** Copies file by file, with owners, times and all attributes. Rejects with pathFailed. */
async function copyAsItIs(folder: string, target: string): Promise<void> {
  await makeVolumeFolder(target)
  const reason = await copyExactly(`${folder}/`, target)
  if (reason !== undefined)
    throw pathFailed.make({ path: folder, reason: `it cannot be copied: ${reason.slice(-saidMostChars)}` })
}

export class Instants implements VolumeInstants {
  /** For the parts of the kubelet that have to mind frozen Pods. */
  readonly freezer: Freezer
  readonly #deps: InstantsDeps
  readonly #volumesDirectory: string
  readonly #turns = new InOrder()
  readonly #stopping = new AbortController()
  #mayHaveFolders = true
  #isSweeping = false

  constructor(deps: InstantsDeps, { volumesDirectory, wardenDirectory }: InstantsOptions) {
    this.#deps = deps
    this.#volumesDirectory = volumesDirectory
    this.freezer = new Freezer(deps.clock, wardenDirectory)
  }

  async use<T>(volume: string, wish: InstantWish, read: (instant: Instant) => Promise<T>): Promise<T> {
    const places = this.#places(volume, wish.hostPath)
    const signal = AbortSignal.any([this.#stopping.signal, ...(wish.signal === undefined ? [] : [wish.signal])])
    const deps = { ...this.#deps, freezer: this.freezer, clear: () => this.#remove(places) }
    return this.#turns.run(volume, async () => {
      const capture = new Capture(deps, places, wish, signal)
      try {
        const instant = await this.#take(places, capture, signal)
          .finally(() => wish.group?.leave(volume))
          .catch((error: unknown) => this.#failed(places, wish, capture, error))
        return await read(instant)
      } finally {
        capture.close()
        await rm(places.changes, { force: true })
        if (await isThere(places.notes)) this.#mayHaveFolders = true
        else await this.#remove(places)
      }
    })
  }

  async copyTo(volume: string, target: string): Promise<void> {
    const places = this.#places(volume)
    try {
      await this.use(volume, {}, async ({ folder }) => {
        await rename(folder, target)
        await rm(places.notes, { force: true })
      })
    } catch (error) {
      if (!noInstant.is(error) || error.details.obstacle === 'room' || this.#stopping.signal.aborted) throw error
      this.#warnOfLive(error)
      await copyAsItIs(places.folder, target)
    }
    // Whoever is told that it is there may change the volume, and count on this after a loss of power.
    await flush(target)
  }

  async whenUnused(volume: string, signal: AbortSignal, hostPath?: string): Promise<void> {
    return awaitStops(this.#deps, this.#places(volume, hostPath), signal)
  }

  async forget(volume: string): Promise<void> {
    return this.#turns.run(volume, () => this.#remove(this.#places(volume)))
  }

  /**
   * Begins to remove what was kept for volumes that are gone, and what a daemon left that was killed. It costs nothing
   * while nothing is kept.
   */
  sweep(): void {
    if (!this.#mayHaveFolders || this.#isSweeping) return
    this.#isSweeping = true
    void this.#sweep()
      .catch((error: unknown) =>
        this.#deps.logger.warn('a staging folder that nobody needs could not be removed', { error }),
      )
      .finally(() => {
        this.#isSweeping = false
      })
  }

  /** Gives up the instants that are being taken, and resolves when no Pod is frozen. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.freezer.thawLeftovers()
  }

  async #sweep(): Promise<void> {
    this.#mayHaveFolders = false
    const namesIn = (folder: string): Promise<string[]> =>
      readdir(join(this.#volumesDirectory, folder)).catch(ifMissing([]))
    for (const volume of new Set([...(await namesIn(instantFolders)), ...(await namesIn(instantNotes))])) {
      this.#mayHaveFolders = true
      const places = this.#places(volume)
      const isNeeded = async (): Promise<boolean> => (await isThere(places.notes)) && (await isThere(places.folder))
      if (await isNeeded()) continue
      await this.#turns.run(volume, async () => {
        if (!(await isNeeded())) await this.#remove(places)
      })
    }
  }

  #places(name: string, hostPath?: string): Places {
    // Annotations name volumes too.
    if (!/^[a-z0-9][a-z0-9.-]*$/.test(name))
      throw noInstant.make({ volume: name, obstacle: 'other', reason: 'the volume name is invalid' })
    const within = (folder: string): string => join(this.#volumesDirectory, folder, name)
    return {
      name,
      volumesDirectory: this.#volumesDirectory,
      folder: hostPath ?? within(''),
      isHostPath: hostPath !== undefined,
      changes: within(instantChanges),
      instant: within(instantFolders),
      notes: within(instantNotes),
      stamp: within(instantStamps),
    }
  }

  async #remove({ instant, notes, stamp }: Places): Promise<void> {
    await rm(notes, { force: true })
    await removeVolumeFolder(instant)
    await rm(stamp, { force: true })
  }

  async #take(places: Places, capture: Capture, signal: AbortSignal): Promise<Instant> {
    signal.throwIfAborted()
    for (const folder of [instantFolders, instantNotes, instantStamps, instantChanges, instantSources])
      await mkdir(join(this.#volumesDirectory, folder), { recursive: true, mode: 0o700 })
    if (places.isHostPath) return capture.take()
    const atMs = this.#deps.clock.wallMs()
    const unmounted = await whyUnmounted(this.#volumesDirectory, places.folder)
    if (unmounted !== undefined) throw pathFailed.make({ path: places.folder, reason: unmounted })
    const found = await lstat(places.folder).catch(ifMissing(undefined))
    if (found === undefined) {
      if (await isFolderLost(this.#volumesDirectory, places.name, this.#deps.node()))
        throw pathFailed.make({ path: places.folder, reason: 'it is gone: check that its disk is mounted' })
      await this.#remove(places)
      await makeVolumeFolder(places.instant)
      await chmod(places.instant, 0o777)
      return { folder: places.instant, atMs, frozenMs: 0 }
    }
    if (!found.isDirectory())
      throw pathFailed.make({
        path: places.folder,
        reason: 'it is not a folder: mount the disk there instead of linking to it',
      })
    return capture.take()
  }

  /** Every failure is told as noInstant, or is got round by who accepts that. */
  async #failed(places: Places, wish: InstantWish, capture: Capture, error: unknown): Promise<Instant> {
    const refusal = noInstant.is(error)
      ? error
      : noInstant.make({ volume: places.name, obstacle: 'other', reason: messageOf(error) }, error)
    // A staging folder that cannot be completed only takes room that Pods need.
    if (refusal.details.obstacle === 'room') await this.#remove(places)
    if (wish.acceptsLive !== true || wish.signal?.aborted === true || this.#stopping.signal.aborted) throw refusal
    const folder = await capture.liveFolder(refusal.details.obstacle)
    if (folder === undefined) throw refusal
    this.#warnOfLive(refusal)
    return { folder, atMs: this.#deps.clock.wallMs(), frozenMs: 0, isLive: true }
  }

  #warnOfLive({ message, details }: ReturnType<typeof noInstant.make>): void {
    const volume = referenceTo(persistentVolumes, { metadata: { name: details.volume } })
    this.#deps.recorder.event(
      volume,
      'Warning',
      'NotOneInstant',
      `its files are read one after the other, while Pods may write, since ${message}`,
    )
  }
}
