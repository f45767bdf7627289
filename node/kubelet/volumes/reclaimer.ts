// Looks after the folders of volumes that Shoal made, on the peer that has them: fills those that begin as copies (copier.ts), and sets
// those that are being deleted aside for `shoal undo` (kept/) or removes them, after which it lets go of the volume. It follows the volumes in
// the local copy and acts only on those of this peer whose policy is Delete and that no claim has; whether a volume is to be deleted was
// decided elsewhere, by the log.
import { join } from 'node:path'
import { retryWaitMs, shortBackOff } from '../../base/back-off.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import { type Client, createClient } from '../../client/client.ts'
import { isConflict, isNotFound } from '../../client/errors.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { Informer } from '../../client/informer.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { Transport } from '../../client/types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { folderFinalizer } from '../../objects/volumes/annotations.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { failureCode } from '../../platform/failures.ts'
import { reclaimRetryMs } from '../limits.ts'
import { type CopierDeps, fillVolume, isToFill } from './copier.ts'
import { FolderKeeper, type UndoReach } from './kept/folder-keeper.ts'
import { ownFolder } from './local-path.ts'
import { removeUnmounted } from './mount-table.ts'
import type { ReadyVolumes } from './ready-volumes.ts'

export interface ReclaimerDeps extends Pick<CopierDeps, 'instants'> {
  /** Tells how long the folders of deleted volumes are needed. */
  readonly undoReach: UndoReach
  /** As somebody who may read all volumes and write their finalizers. */
  readonly transport: Transport
  readonly clock: Clock
  readonly logger: Logger
  readonly recorder: EventRecorder
  /** The volumes that Pods have now. */
  readonly ready: Pick<ReadyVolumes, 'list'>
}

export interface ReclaimerOptions {
  readonly nodeName: string
  readonly volumesDirectory: string
}

/** Whether the folder of the volume is to be removed on this peer now. */
export function isToReclaim(volume: PersistentVolume, nodeName: string): boolean {
  const { metadata, spec, status } = volume
  return metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(folderFinalizer) === true && isOwnVolume(volume)
    && homeOf(volume) === nodeName && spec?.persistentVolumeReclaimPolicy === 'Delete' && status?.phase !== 'Bound'
}

export class Reclaimer implements Startable {
  readonly #deps: ReclaimerDeps
  readonly #options: ReclaimerOptions
  readonly #client: Client
  readonly #volumes: Informer<PersistentVolume>
  readonly #keeper: FolderKeeper
  readonly #running = new Map<string, Promise<void>>()
  #retry: Timer | undefined
  #stopped = true

  constructor(deps: ReclaimerDeps, options: ReclaimerOptions) {
    this.#deps = deps
    this.#options = options
    this.#client = createClient(deps.transport)
    this.#volumes = new Informer({ ...deps, client: this.#client }, persistentVolumes, { fromLocalCopy: true })
    const isUsed = (volume: string): boolean => deps.ready.list().some(({ path }) => path === join(options.volumesDirectory, volume))
    const reach = deps.undoReach
    this.#keeper = new FolderKeeper({ ...deps, ...reach, client: this.#client, volumes: this.#volumes.cache, isUsed }, options)
  }

  start(): Promise<void> {
    this.#stopped = false
    this.#volumes.onChange(({ kind, object }) => {
      if (kind !== 'deleted') this.#consider(object)
    })
    this.#volumes.start()
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#retry?.cancel()
    await this.#volumes.stop()
    await Promise.all([this.#keeper.stop(), ...this.#running.values()])
  }

  /** Looks after sizes and kept folders, in the background. */
  look(): void {
    if (!this.#stopped && this.#volumes.hasSynced()) this.#keeper.look()
  }

  /**
   * Removes the oldest folders of deleted volumes while their disk is short, and at least one if the caller knows that the disk
   * under `folder` is, and that is the same. Answers whether it removed any.
   */
  async makeRoom(isKnownShort = false, folder = this.#options.volumesDirectory): Promise<boolean> {
    return !this.#stopped && this.#volumes.hasSynced() && await this.#keeper.makeRoom(isKnownShort ? folder : undefined)
  }

  #consider(volume: PersistentVolume): void {
    const name = volume.metadata.name ?? ''
    const { nodeName, volumesDirectory } = this.#options
    if (this.#stopped || this.#running.has(name) || !(isToReclaim(volume, nodeName) || isToFill(volume, nodeName))) return
    const act = isToFill(volume, nodeName) ? fillVolume({ ...this.#deps, client: this.#client }, volume, volumesDirectory) : this.#reclaim(volume)
    const work = act.catch((error: unknown) => this.#failed(volume, error)).finally(() => {
      this.#running.delete(name)
      // The controller lets go of the volume at the same time: what came meanwhile was not looked at.
      const latest = this.#volumes.cache.get(name)
      if (latest !== undefined && latest !== volume) this.#consider(latest)
    })
    this.#running.set(name, work)
  }

  async #reclaim(volume: PersistentVolume): Promise<void> {
    const { name = '', uid, resourceVersion } = volume.metadata
    const isKept = await this.#keeper.keep(volume)
    if (!isKept) await removeUnmounted(ownFolder(this.#options.volumesDirectory, volume))
    const finalizers = (volume.metadata.finalizers ?? []).filter((one) => one !== folderFinalizer)
    try {
      await this.#client.resource(persistentVolumes).patch(name, undefined, { metadata: { uid, resourceVersion, finalizers } })
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
    this.#deps.logger.info('a volume was deleted', { volume: name, isKept })
  }

  /** A newer version of the volume, or the next round, brings it back here. */
  #failed(volume: PersistentVolume, error: unknown): void {
    if (isConflict(error)) return
    this.#deps.logger.debug('the folder of a volume could not be made or removed yet', { volume: volume.metadata.name, error })
    if (failureCode(error) !== undefined) this.#deps.recorder.event(referenceTo(persistentVolumes, volume), 'Warning', isToFill(volume, this.#options.nodeName) ? 'ProvisioningFailed' : 'VolumeFailedDelete', String(error))
    if (this.#stopped || this.#retry !== undefined) return
    const delayMs = retryWaitMs(this.#deps.clock, shortBackOff(reclaimRetryMs), 1, error)
    this.#retry = this.#deps.clock.after(delayMs, () => {
      this.#retry = undefined
      for (const one of this.#volumes.cache.list()) this.#consider(one)
    })
  }
}
